namespace ClusterMonitor.NodeAgent.Changes;

/// <summary>
/// Holds the latest events of the host. Each seed reads them from its own position, so they are not removed when they are delivered. This
/// type is thread-safe.
/// </summary>
internal sealed class HostEventLog(IEnumerable<SequencedEvent> restored, TimeProvider time)
{
    public const int MaxEvents = 2_000;
    public const int MaxEventsPerResponse = 500;

    /// <summary>Keeps a crash loop from displacing all other events. A job that runs every minute stays below this limit.</summary>
    public const int MaxEventsPerSubject = 40;

    private const long RateWindowMs = 10 * 60_000;

    private readonly Lock _lock = new();
    private readonly List<SequencedEvent> _events = [.. restored.TakeLast(MaxEvents)];
    private int _unsavedCount;

    public long LastSequence
    {
        get
        {
            lock (_lock)
            {
                return _events.Count == 0 ? 0 : _events[^1].Sequence;
            }
        }
    }

    public bool HasUnsavedEvents => Volatile.Read(ref _unsavedCount) > 0;

    public void Add(ChangeEvent change)
    {
        lock (_lock)
        {
            var recentCount = _events.Count(
                item => Math.Abs(change.TimeMs - item.Event.TimeMs) < RateWindowMs && IsSameSource(item.Event, change));
            if (recentCount >= MaxEventsPerSubject)
            {
                return;
            }

            if (recentCount == MaxEventsPerSubject - 1)
            {
                change.Text += " (too frequent; further events are skipped)";
            }

            // Following the clock keeps the numbers increasing if the file is lost or the host is restored from a snapshot.
            var sequence = Math.Max(LastSequence + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
            _events.Add(new SequencedEvent { Sequence = sequence, Event = change });
            _unsavedCount++;
            if (_events.Count > MaxEvents)
            {
                _events.RemoveAt(0);
            }
        }
    }

    public HostEvents ReadAfter(long sequence)
    {
        lock (_lock)
        {
            var page = _events.Where(item => item.Sequence > sequence).Take(MaxEventsPerResponse).ToList();
            return new HostEvents
            {
                Events = { page.Select(item => item.Event) },
                LastSequence = page.Count > 0 ? page[^1].Sequence : LastSequence,
            };
        }
    }

    /// <summary>Returns all events, and how many of them were added since the last call.</summary>
    public (List<SequencedEvent> Events, int AddedCount) TakeForSaving()
    {
        lock (_lock)
        {
            return ([.. _events], Interlocked.Exchange(ref _unsavedCount, 0));
        }
    }

    /// <summary>Socket activation creates an instance of a template unit for each connection, so the instances share their limit.</summary>
    private static bool IsSameSource(ChangeEvent first, ChangeEvent second) => GetTemplate(first).SequenceEqual(GetTemplate(second));

    private static ReadOnlySpan<char> GetTemplate(ChangeEvent change) =>
        change.Subject.IndexOf('@', StringComparison.Ordinal) is > 0 and var length ? change.Subject.AsSpan(0, length + 1) : change.Subject;
}
