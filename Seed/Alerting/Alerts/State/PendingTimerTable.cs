namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>The persisted <c>for</c> timers. Each checkpoint lists only the changes, and confirms that all others are running.</summary>
internal sealed class PendingTimerTable
{
    public const long CheckpointIntervalMs = 10_000;

    /// <summary>A timer restarts if the seed was down for longer than both this value and the time already pending.</summary>
    private const long MinOutageToleranceMs = 15 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Bounds the size of a checkpoint, and of the snapshot that is sent to other seeds.</summary>
    private const int MaxTimers = 5_000;

    /// <summary>Ignores the jitter of converting between the monotonic clock and the wall clock.</summary>
    private const long ToleranceMs = 1_000;

    private readonly Dictionary<AlertKey, long> _sinceMs = [];
    private long _checkpointMs;

    /// <summary>Returns how long each condition was seen to be true. As in Prometheus, the outage of the seed does not count.</summary>
    public Dictionary<AlertKey, long> GetElapsedMs(long nowMs) => _sinceMs
        .Where(timer => Math.Abs(nowMs - _checkpointMs) <= Math.Max(MinOutageToleranceMs, _checkpointMs - timer.Value))
        .ToDictionary(timer => timer.Key, timer => _checkpointMs - timer.Value);

    /// <summary>Returns null if no timer is running or has stopped.</summary>
    public PendingTimers? CreateCheckpoint(
        IEnumerable<KeyValuePair<AlertKey, long>> elapsedMs, long nowMs, long minElapsedMs = CheckpointIntervalMs)
    {
        var checkpoint = new PendingTimers { TimeMs = nowMs };
        var running = new HashSet<AlertKey>();
        foreach (var (key, ms) in elapsedMs.Where(t => t.Value >= minElapsedMs).OrderByDescending(t => t.Value).Take(MaxTimers))
        {
            running.Add(key);
            if (Math.Abs(nowMs - ms - _sinceMs.GetValueOrDefault(key)) > ToleranceMs)
            {
                checkpoint.Timers.Add(ToProto(key, nowMs - ms));
            }
        }

        checkpoint.Timers.Add(_sinceMs.Keys.Except(running).Select(key => ToProto(key, 0)));
        return running.Count + _sinceMs.Count > 0 ? checkpoint : null;
    }

    public void Apply(PendingTimers checkpoint)
    {
        _checkpointMs = checkpoint.TimeMs;
        foreach (var timer in checkpoint.Timers)
        {
            var key = new AlertKey(timer.Rule, timer.NodeId, timer.Instance);
            if (timer.SinceMs == 0)
            {
                _sinceMs.Remove(key);
            }
            else
            {
                _sinceMs[key] = timer.SinceMs;
            }
        }
    }

    public PendingTimers? ToSnapshot() => _sinceMs.Count == 0
        ? null
        : new PendingTimers { TimeMs = _checkpointMs, Timers = { _sinceMs.Select(timer => ToProto(timer.Key, timer.Value)) } };

    private static AlertInfo ToProto(AlertKey key, long sinceMs) =>
        new() { Rule = key.Rule, NodeId = key.NodeId, Instance = key.Instance, SinceMs = sinceMs };
}
