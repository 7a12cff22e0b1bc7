namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Computes when checks are due. Intervals are aligned to the Unix epoch, and each check runs at a fixed offset within its interval. This
/// staggers the probes from different locations without coordination.
/// </summary>
internal static class CheckSchedule
{
    /// <summary>The maximum delay before the first run of a new check, regardless of its interval.</summary>
    private const int MaxInitialDelayMs = 10_000;

    /// <summary>
    /// Checks with at least this interval use whole-second offsets. Batching the checks that are due in the same second halves the CPU
    /// usage.
    /// </summary>
    private const int MinBatchedIntervalMs = 5_000;

    /// <summary>
    /// A run is skipped if it is overdue by more than this limit. This prevents a burst of runs after a clock change or a system suspend.
    /// </summary>
    private const int MaxLatenessMs = 5_000;

    /// <summary>
    /// Returns a copy of the task aligned to this agent's offset within the second, so that agents do not all probe at once.
    /// </summary>
    public static CheckTask Align(CheckTask task, int agentOffsetMs)
    {
        var aligned = task.Clone();
        aligned.OffsetMs = task.IntervalMs < MinBatchedIntervalMs ? task.OffsetMs : task.OffsetMs - (task.OffsetMs % 1000) + agentOffsetMs;
        return aligned;
    }

    /// <summary>Returns the first due time after <paramref name="nowMs"/>.</summary>
    public static long GetNextDueMs(CheckTask task, bool isNew, long nowMs) =>
        GetLastDueMs(task, isNew, nowMs) + GetIntervalMs(task, isNew);

    public static bool IsDue(CheckTask task, bool isNew, long previousTickMs, long nowMs)
    {
        var lastDueMs = GetLastDueMs(task, isNew, nowMs);
        return lastDueMs > previousTickMs && nowMs - lastDueMs < MaxLatenessMs;
    }

    private static long GetLastDueMs(CheckTask task, bool isNew, long nowMs)
    {
        var elapsedMs = (nowMs - task.OffsetMs) % GetIntervalMs(task, isNew);
        return nowMs - (elapsedMs < 0 ? elapsedMs + GetIntervalMs(task, isNew) : elapsedMs);
    }

    private static int GetIntervalMs(CheckTask task, bool isNew) => isNew ? Math.Min(task.IntervalMs, MaxInitialDelayMs) : task.IntervalMs;
}
