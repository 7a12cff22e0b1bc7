namespace ClusterMonitor.Seed.History.Archive;

/// <summary>Paces a pass over the nodes so that it meets its deadline, and detects that compaction has fallen behind.</summary>
/// <param name="clock">The time provider. Only monotonic time is used.</param>
internal sealed class CompactionProgress(ArchiveSettings settings, TimeProvider clock)
{
    /// <summary>Unarchived blocks are kept for at least 6 hours after they arrive or the seed starts, whichever is later.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromHours(2);

    private static readonly TimeSpan MaxPassDuration = TimeSpan.FromMinutes(30);

    /// <summary>The time at which each node was first seen, or last had no blocks left to archive.</summary>
    private readonly Dictionary<string, long> _upToDateTimestamps = [];
    private long _passStartTimestamp = clock.GetTimestamp();

    public bool IsLagging => _upToDateTimestamps.Count > 0 && clock.GetElapsedTime(_upToDateTimestamps.Values.Min()) >= MaxLag;

    /// <summary>Half of the interval leaves time for a restart or a database outage.</summary>
    private TimeSpan PassDuration => TimeSpan.FromTicks(Math.Min(settings.CompactionInterval.Ticks / 2, MaxPassDuration.Ticks));

    public void SetNodes(IReadOnlyList<string> nodeIds)
    {
        foreach (var stoppedId in _upToDateTimestamps.Keys.Except(nodeIds).ToList())
        {
            _upToDateTimestamps.Remove(stoppedId);
        }

        foreach (var id in nodeIds)
        {
            _upToDateTimestamps.TryAdd(id, clock.GetTimestamp());
        }
    }

    public void OnNodeUpToDate(string nodeId) => _upToDateTimestamps[nodeId] = clock.GetTimestamp();

    public void BeginPass() => _passStartTimestamp = clock.GetTimestamp();

    /// <summary>Returns the pause before the next node. It keeps to the CPU target unless the pass would then miss its deadline.</summary>
    /// <param name="duration">The time that the last node took.</param>
    /// <param name="remainingNodes">The number of nodes that are left in this pass.</param>
    public TimeSpan GetDelay(TimeSpan duration, int remainingNodes)
    {
        var delay = duration * ((1 / settings.TargetCpuFraction) - 1);
        if (remainingNodes == 0)
        {
            return delay;
        }

        return TimeSpan.FromTicks(Math.Clamp((GetTimePerNode(remainingNodes) - duration).Ticks, 0, delay.Ticks));
    }

    /// <summary>Returns whether the pass would miss its deadline at the speed of the last node, if it kept to the CPU target.</summary>
    public bool IsLate(TimeSpan duration, int remainingNodes) =>
        remainingNodes > 0 && duration / settings.TargetCpuFraction > GetTimePerNode(remainingNodes);

    private TimeSpan GetTimePerNode(int remainingNodes) => (PassDuration - clock.GetElapsedTime(_passStartTimestamp)) / remainingNodes;
}
