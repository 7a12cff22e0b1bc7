using Google.Protobuf;

namespace ClusterMonitor.Simulation.Simulated;

internal enum DiskFailureMode
{
    None,

    /// <summary>Writes fail and reads succeed.</summary>
    Full,

    /// <summary>Another process holds the database lock. Behaves like <see cref="Full"/> with a different error message.</summary>
    Locked,

    /// <summary>Reads and writes fail, and a failed write may or may not have been persisted.</summary>
    Broken,
}

internal readonly record struct DiskRow(long SequenceNr, string Manifest, byte[] Payload)
{
    private static readonly MonitorSerializer Serializer = new(null!);

    public static DiskRow Serialize(long sequenceNr, object payload) =>
        new(sequenceNr, Serializer.Manifest(payload), Serializer.ToBinary(payload));

    public IMessage Deserialize() => (IMessage)Serializer.FromBinary(Payload, Manifest);
}

/// <summary>
/// Simulates the seed's database, which persists across process restarts and executes operations in order. Writes that arrive during a
/// commit are batched into the next one. If the process crashes, the in-flight commit is either fully persisted or lost at random, and
/// pending operations are lost.
/// </summary>
internal sealed class SimulatedDisk(SimulatedTime time, Random random)
{
    private readonly Dictionary<string, long> _deletedTo = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<DiskRow>> _events = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<DiskRow>> _snapshots = new(StringComparer.Ordinal);
    private List<Operation> _pending = [];
    private List<Operation>? _inFlight;

    /// <summary>The minimum commit latency, in milliseconds. The actual latency is up to twice this value.</summary>
    public double CommitMs { get; set; } = 1;

    public DiskFailureMode FailureMode { get; set; }

    /// <summary>Whether to inject a defect that acknowledges some writes without persisting them.</summary>
    public bool DropsWrites { get; init; }

    /// <summary>The contents of the seed's clock.json.</summary>
    public Seed.Common.Time.ClockState? ClockState { get; set; }

    /// <summary>The contents of the <see cref="SimulatedStateFile"/>.</summary>
    public byte[] UnwrittenState { get; set; } = [];

    /// <summary>Returns all events for a persistence ID in ascending order, including deleted events.</summary>
    public List<DiskRow> GetAllEvents(string persistenceId) => GetOrAddRows(_events, persistenceId);

    /// <summary>Returns the non-deleted events for a persistence ID in ascending order.</summary>
    public IEnumerable<DiskRow> GetEvents(string persistenceId) =>
        GetAllEvents(persistenceId).Where(row => row.SequenceNr > _deletedTo.GetValueOrDefault(persistenceId));

    public void Delete(string persistenceId, long toSequenceNr) =>
        _deletedTo[persistenceId] = Math.Max(toSequenceNr, _deletedTo.GetValueOrDefault(persistenceId));

    /// <summary>Returns the snapshots for a persistence ID in ascending order.</summary>
    public List<DiskRow> GetSnapshots(string persistenceId) => GetOrAddRows(_snapshots, persistenceId);

    /// <summary>Queues a write. The callback receives null once the write is durable, or the error if it fails.</summary>
    public void Write(Action write, Action<Exception?> onCompleted) => Schedule(new Operation(write, onCompleted));

    /// <summary>Queues a read behind all pending writes. The callback receives null on success, or the error if the read fails.</summary>
    public void Read(Action<Exception?> onCompleted) => Schedule(new Operation(null, onCompleted));

    public void Crash()
    {
        if (_inFlight is { } batch && NextBoolean())
        {
            foreach (var operation in batch)
            {
                Commit(operation);
            }
        }

        _inFlight = null;
        _pending.Clear();
    }

    private static List<DiskRow> GetOrAddRows(Dictionary<string, List<DiskRow>> rows, string id) =>
        rows.TryGetValue(id, out var list) ? list : rows[id] = [];

    private void Schedule(Operation operation)
    {
        _pending.Add(operation);
        Schedule();
    }

    private void Schedule()
    {
        if (_inFlight is null && _pending.Count > 0)
        {
            var batch = _inFlight = _pending;
            _pending = [];
            time.After(TimeSpan.FromMilliseconds(CommitMs * (1 + random.NextDouble())), () => CompleteBatch(batch));
        }
    }

    private void CompleteBatch(List<Operation> batch)
    {
        // The batch is stale if the process crashed during the commit.
        if (_inFlight == batch)
        {
            _inFlight = null;
            foreach (var operation in batch)
            {
                operation.OnCompleted(Commit(operation));
            }

            Schedule();
        }
    }

    private IOException? Commit(Operation operation)
    {
        if (DropsWrites && random.Next(10) == 0)
        {
            return null;
        }

        if (FailureMode == DiskFailureMode.None || (FailureMode == DiskFailureMode.Broken && operation.Write is not null && NextBoolean()))
        {
            operation.Write?.Invoke();
        }

        return FailureMode switch
        {
            DiskFailureMode.Full when operation.Write is not null => new IOException("the disk is full"),
            DiskFailureMode.Locked when operation.Write is not null => new IOException("the database is locked by another process"),
            DiskFailureMode.Broken => new IOException("disk I/O error"),
            _ => null,
        };
    }

    private bool NextBoolean() => random.Next(2) == 0;

    private readonly record struct Operation(Action? Write, Action<Exception?> OnCompleted);
}
