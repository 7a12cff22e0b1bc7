using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Changes;

/// <summary>Stores the recorded events as length-delimited <see cref="HostEventRecord"/> messages. Appending limits disk writes.</summary>
internal sealed class HostEventFile(string path, Action<string> logWarning)
{
    public const string FileName = "events";

    /// <summary>The file is rewritten after this many bytes have been appended.</summary>
    private const int MaxAppendedBytes = 1 << 20;

    /// <summary>Null until the file has been rewritten, because it may end with an incomplete record.</summary>
    private int? _appendedBytes;

    /// <summary>Gets whether the last attempt to save failed.</summary>
    public bool IsFailing { get; private set; }

    /// <summary>Returns the last state with the events of all records, or null if there is no readable record.</summary>
    public HostEventRecord? Load()
    {
        HostEventRecord? last = null;
        var events = new List<SequencedEvent>();
        try
        {
            using var stream = new MemoryStream(PathProbe.FileExists(path) ? File.ReadAllBytes(path) : []);
            while (stream.Position < stream.Length)
            {
                last = HostEventRecord.Parser.ParseDelimitedFrom(stream);
                events.AddRange(last.Events.Where(item => item.Event is not null));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logWarning($"Failed to read all events from {path}; those that no seed has stored are lost: {e.Message}");
        }

        last?.Events.Clear();
        last?.Events.Add(events);
        return last;
    }

    /// <param name="state">The current state, without events.</param>
    /// <param name="addedCount">The number of events at the end of <paramref name="events"/> that have not been saved.</param>
    public void Save(HostEventRecord state, IReadOnlyList<SequencedEvent> events, int addedCount)
    {
        try
        {
            if (_appendedBytes < MaxAppendedBytes)
            {
                var bytes = Serialize(state, events.TakeLast(addedCount));
                File.AppendAllBytes(path, bytes);
                _appendedBytes += bytes.Length;
            }
            else
            {
                FileModes.WriteAtomically(path, Serialize(state, events), FileModes.OwnerFile);
                _appendedBytes = 0;
            }

            IsFailing = false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!IsFailing)
            {
                logWarning($"Failed to save events; they are kept in memory: {DataFolder.CreateIOError(path, "write", e).Message}");
            }

            IsFailing = true;
            _appendedBytes = null;
        }
    }

    private static byte[] Serialize(HostEventRecord state, IEnumerable<SequencedEvent> events)
    {
        using var stream = new MemoryStream();
        new HostEventRecord(state) { Events = { events } }.WriteDelimitedTo(stream);
        return stream.ToArray();
    }
}
