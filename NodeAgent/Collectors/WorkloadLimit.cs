namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Limits the size of a machine's list of containers or services.</summary>
internal static class WorkloadLimit
{
    private const int MaxLines = 1000;

    /// <summary>The busiest come first. Failed and unhealthy workloads, which may use no CPU, are the last to be left out.</summary>
    public static WorkloadList Apply(IReadOnlyCollection<WorkloadLine> lines, long timeMs) => new()
    {
        TimeMs = timeMs,
        Total = lines.Count,
        Workloads = { BusiestFirst(BusiestFirst(lines).OrderByDescending(l => l.InTrouble).Take(MaxLines)) },
    };

    private static IEnumerable<WorkloadLine> BusiestFirst(IEnumerable<WorkloadLine> lines) =>
        lines.OrderByDescending(l => l.CpuPermyriad).ThenByDescending(l => l.MemoryBytes);
}
