namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>Provides the live job list with the last run of each job. Unhealthy jobs are listed first.</summary>
internal sealed class LiveJobTable(JobRegistry jobs) : ILiveTable
{
    private static readonly string[] HealthyStates = ["good", "running", "waiting"];

    public bool HasBaseline => true;

    public object CreateSnapshot(TimeProvider timeProvider)
    {
        var now = timeProvider.GetUtcNow().ToUnixTimeMilliseconds();
        return new WorkloadList
        {
            TimeMs = now,
            Workloads =
            {
                jobs.All
                    .Select(job => new WorkloadLine
                    {
                        Engine = job.HasTimer ? "systemd" : "",
                        Name = job.Name,
                        State = job.GetState(now),
                        HasProblem = !HealthyStates.Contains(job.GetState(now)),
                        StartedMs = job.LastRun?.StartedMs ?? 0,
                        DurationMs = job.LastRun?.DurationMs ?? 0,
                        NextMs = job.Timer?.NextTriggerMs ?? 0,
                        Output = job.LastCompletedRun?.Output ?? "",
                    })
                    .OrderByDescending(w => w.HasProblem)
                    .ThenByDescending(w => w.StartedMs),
            },
        };
    }

    public void Reset()
    {
    }
}
