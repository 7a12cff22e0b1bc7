using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Alerting.Checks.Push;

/// <summary>Describes push checks as jobs, with the states that agents use.</summary>
internal static class PushJobList
{
    /// <summary>Together with the jobs of agents, the list must fit in one message. Failing jobs are kept first.</summary>
    private const int MaxJobs = 2_000;

    public static WorkloadList Create(
        WorkloadsQuery query, IEnumerable<MonitoredService> services, IEnumerable<PausedCheck> paused, long nowMs)
    {
        var scope = new ScopeMatcher(query.Scope);
        List<WorkloadLine> jobs = [];
        foreach (var service in services.Where(s => s.Check.Push is not null && scope.ContainsCheck(s.Check.Name)))
        {
            var host = service.HostNode is { } node && scope.ContainsNode(node.NodeId) ? node : null;
            if (query.Node.Length == 0 || query.Node == host?.NodeId || query.Node.Equals(host?.Name, StringComparison.OrdinalIgnoreCase))
            {
                jobs.Add(CreateJob(service, host?.Name ?? "", nowMs));
            }
        }

        if (query.Node.Length == 0)
        {
            jobs.AddRange(paused.Where(c => c.IsPush && scope.ContainsCheck(c.Name)).Select(c => CreateLine(c.Name, "", "paused")));
        }

        return new WorkloadList
        {
            Total = jobs.Count,
            Workloads = { jobs.OrderByDescending(job => job.InTrouble).ThenBy(job => job.Name, NaturalOrder.Comparer).Take(MaxJobs) },
        };
    }

    private static WorkloadLine CreateLine(string name, string node, string state) => new()
    {
        Name = name,
        Node = node,
        Engine = CheckKind.Push.Word(),
        State = state,
        MemoryBytes = -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = -1,
        WriteBytesPerS = -1,
    };

    private static WorkloadLine CreateJob(MonitoredService service, string node, long nowMs)
    {
        var job = CreateLine(service.Check.Name, node, "waiting");
        if (service.Push is not { } push)
        {
            return job;
        }

        if (push.Status.LastMs > 0)
        {
            job.State = push.State == AvailabilityState.AvailabilityJoining ? "waiting" : "good";
            job.StartedMs = push.Status.LastMs - push.Status.DurationMs;
            job.DurationMs = push.Status.DurationMs;
            job.NextMs = service.Check.Push!.GetNextDueMs(push.Status.LastMs);
        }

        if (push.State == AvailabilityState.AvailabilityUnknown)
        {
            job.State = "unconfirmed";
            job.InTrouble = true;
            job.Output = push.Reason;
        }
        else if (push.State == AvailabilityState.AvailabilityDown || (push.HasLastRunFailed && !service.Check.IsInverted))
        {
            job.State = nowMs > push.Status.DeadlineMs ? "late" : "failed";
            job.InTrouble = true;
            job.Output = push.Reason;
        }

        return job;
    }
}
