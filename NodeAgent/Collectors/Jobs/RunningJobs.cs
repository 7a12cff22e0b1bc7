namespace ClusterMonitor.NodeAgent.Collectors.Jobs;

/// <summary>The last run of each job, for somebody who looks; those in trouble first.</summary>
internal sealed class RunningJobs(JobRegistry jobs) : ILiveTable
{
    private static readonly string[] Good = ["good", "running", "waiting"];

    public bool HasLooked => true;

    public object Look(TimeProvider time)
    {
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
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
                        State = job.State(now),
                        InTrouble = !Good.Contains(job.State(now)),
                        StartedMs = job.Last?.StartedMs ?? 0,
                        DurationMs = job.Last?.DurationMs ?? 0,
                        NextMs = job.Timer?.NextMs ?? 0,
                        Output = job.LastEnded?.Output ?? "",
                    })
                    .OrderByDescending(w => w.InTrouble)
                    .ThenByDescending(w => w.StartedMs),
            },
        };
    }

    public void Forget()
    {
    }
}
