namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Tracks running units, jobs and containers, and turns their starts and stops into events. This type is thread-safe.</summary>
internal sealed class WorkloadTracker(TimeProvider time)
{
    public const string Stopped = "stopped";

    /// <summary>The outcome of a workload that was running when the previous agent process ended. Its stop time is unknown.</summary>
    public const string StoppedUnobserved = "stopped while the agent was not running";

    private const int MaxPendingEvents = 1_000;

    /// <summary>A stop is held back for this long, so that a start that follows it can be reported as a restart.</summary>
    private static readonly TimeSpan RestartWindow = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, WorkloadRun> _running = new(StringComparer.Ordinal);
    private readonly List<(ChangeEvent Event, long? HeldSince)> _pending = [];

    /// <summary>Gets the time up to which starts are already recorded or precede monitoring, in Unix milliseconds.</summary>
    public long KnownUntilMs { get; private set; } = time.GetUtcNow().ToUnixTimeMilliseconds();

    public bool HasPendingEvents
    {
        get
        {
            lock (_lock)
            {
                return _pending.Count > 0;
            }
        }
    }

    /// <summary>Gets whether a workload has started or stopped since the last call to <see cref="TakeEvents"/>.</summary>
    public bool HasChanged { get; private set; }

    /// <summary>Continues from the state of the previous agent process. Must be called before the first start is reported.</summary>
    public void Restore(IEnumerable<WorkloadRun> running, long knownUntilMs)
    {
        lock (_lock)
        {
            KnownUntilMs = Math.Min(KnownUntilMs, knownUntilMs);
            foreach (var run in running)
            {
                _running[run.Key] = run;
            }
        }
    }

    public WorkloadRun? Find(string key)
    {
        lock (_lock)
        {
            return _running.GetValueOrDefault(key);
        }
    }

    public List<WorkloadRun> List()
    {
        lock (_lock)
        {
            return [.. _running.Values];
        }
    }

    /// <summary>Records a start, or a restart if the workload is already running or has just stopped.</summary>
    /// <param name="isInitial">Whether the first scan found the workload, which may then have started long ago.</param>
    public void Start(WorkloadRun run, bool isInitial)
    {
        lock (_lock)
        {
            var wasRunning = _running.ContainsKey(run.Key);
            _running[run.Key] = run;
            HasChanged = true;
            if (isInitial && run.StartedMs < KnownUntilMs)
            {
                return;
            }

            var stop = _pending.FindLastIndex(
                item => item.HeldSince is not null && item.Event.Kind == run.Kind && item.Event.Subject == run.Name);
            if (stop >= 0)
            {
                _pending.RemoveAt(stop);
            }

            var isRestart = run.Kind != ChangeEventKind.Job && (wasRunning || stop >= 0);
            Enqueue(CreateEvent(run.Kind, run.Name, run.StartedMs, isRestart ? "restarted" : "started"), heldSince: null);
        }
    }

    /// <param name="outcome">The end of the event's text, such as <see cref="Stopped"/> or <c>failed with exit code 1</c>.</param>
    public void Stop(string key, long timeMs, string outcome)
    {
        lock (_lock)
        {
            if (_running.Remove(key, out var run))
            {
                HasChanged = true;
                Enqueue(CreateEvent(run.Kind, run.Name, timeMs, outcome), outcome == Stopped ? time.GetTimestamp() : null);
            }
        }
    }

    /// <param name="includeHeld">Whether to include the stops that may still become restarts.</param>
    public List<ChangeEvent> TakeEvents(bool includeHeld)
    {
        lock (_lock)
        {
            var isHeld = _pending.ToLookup(
                item => !includeHeld && item.HeldSince is { } since && time.GetElapsedTime(since) < RestartWindow);
            _pending.Clear();
            _pending.AddRange(isHeld[true]);
            HasChanged = false;
            return [.. isHeld[false].Select(item => item.Event)];
        }
    }

    public static ChangeEvent CreateEvent(ChangeEventKind kind, string name, long timeMs, string outcome)
    {
        var noun = kind switch
        {
            ChangeEventKind.Job => "job",
            ChangeEventKind.Container => "container",
            _ => "unit",
        };
        var isJobFailure = kind == ChangeEventKind.Job && outcome.StartsWith("failed", StringComparison.Ordinal);
        return new ChangeEvent
        {
            TimeMs = timeMs,
            Kind = isJobFailure ? ChangeEventKind.JobFailure : kind,
            Subject = name,
            Text = $"{noun} {name} {outcome}",
        };
    }

    public static string DescribeCompletion(long durationMs) => $"finished after {Durations.Format(Math.Max(0, durationMs))}";

    private void Enqueue(ChangeEvent change, long? heldSince)
    {
        if (_pending.Count >= MaxPendingEvents)
        {
            _pending.RemoveAt(0);
        }

        _pending.Add((change, heldSince));
    }
}
