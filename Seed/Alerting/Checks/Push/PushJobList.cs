using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Alerting.Checks.Push;

/// <summary>Describes push checks as jobs, with the states that agents use.</summary>
internal static class PushJobList
{
    /// <summary>Together with the jobs of agents, the list must fit in one message. Failing jobs are kept first.</summary>
    private const int MaxJobs = 2_000;

    public static WorkloadList Create(
        WorkloadsQuery query, IEnumerable<MonitoredCheck> checks, IEnumerable<PausedCheck> paused, long nowMs)
    {
        var scope = new ScopeMatcher(query.Scope);
        List<WorkloadLine> jobs = [];
        foreach (var check in checks.Where(s => s.Check.Push is not null && scope.ContainsCheck(s.Check.Name)))
        {
            var host = check.HostNode is { } node && scope.ContainsNode(node.NodeId) ? node : null;
            if (query.Node.Length == 0 || query.Node == host?.NodeId || query.Node.Equals(host?.Name, StringComparison.OrdinalIgnoreCase))
            {
                jobs.Add(CreateJob(check, host?.Name ?? "", nowMs));
            }
        }

        if (query.Node.Length == 0)
        {
            jobs.AddRange(paused.Where(c => c.IsPush && scope.ContainsCheck(c.Name)).Select(c => CreateLine(c.Name, "", "paused")));
        }

        return new WorkloadList
        {
            Total = jobs.Count,
            Workloads = { jobs.OrderByDescending(job => job.HasProblem).ThenBy(job => job.Name, NaturalOrder.Comparer).Take(MaxJobs) },
        };
    }

    private static WorkloadLine CreateLine(string name, string node, string state) => new()
    {
        Name = name,
        Node = node,
        Engine = CheckKind.Push.ToName(),
        State = state,
        MemoryBytes = -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = -1,
        WriteBytesPerS = -1,
    };

    private static WorkloadLine CreateJob(MonitoredCheck check, string node, long nowMs)
    {
        var job = CreateLine(check.Check.Name, node, "waiting");
        if (check.Push is not { } push)
        {
            return job;
        }

        if (push.Status.LastMs > 0)
        {
            job.State = push.State == AvailabilityState.AvailabilityJoining ? "waiting" : "good";
            job.StartedMs = push.Status.LastMs - push.Status.DurationMs;
            job.DurationMs = push.Status.DurationMs;
            job.NextMs = check.Check.Push!.GetNextDueMs(push.Status.LastMs);
        }

        if (push.State == AvailabilityState.AvailabilityUnknown)
        {
            job.State = "unconfirmed";
            job.HasProblem = true;
            job.Output = push.Reason;
        }
        else if (push.State == AvailabilityState.AvailabilityDown || (push.HasLastRunFailed && !check.Check.IsInverted))
        {
            job.State = nowMs > push.Status.DeadlineMs ? "late" : "failed";
            job.HasProblem = true;
            job.Output = push.Reason;
        }

        return job;
    }
}
