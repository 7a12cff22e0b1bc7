namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Limits the size of a node's container or unit list.</summary>
internal static class WorkloadLimiter
{
    private const int MaxWorkloads = 1000;

    /// <summary>
    /// Returns the workloads in descending order of usage. Failed and unhealthy workloads are dropped last, even if they use no CPU.
    /// </summary>
    public static WorkloadList Apply(IReadOnlyCollection<WorkloadLine> workloads, long timeMs) => new()
    {
        TimeMs = timeMs,
        Total = workloads.Count,
        Workloads = { OrderByUsage(OrderByUsage(workloads).OrderByDescending(l => l.HasProblem).Take(MaxWorkloads)) },
    };

    private static IEnumerable<WorkloadLine> OrderByUsage(IEnumerable<WorkloadLine> workloads) =>
        workloads.OrderByDescending(l => l.CpuPermyriad).ThenByDescending(l => l.MemoryBytes);
}
