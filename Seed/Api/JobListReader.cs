namespace ClusterMonitor.Seed.Api;

/// <summary>Merges the jobs that agents report with the jobs that report to push checks.</summary>
internal static class JobListReader
{
    /// <summary>Must exceed the time for which <see cref="WorkloadQueryHandler"/> waits for the node list and the agents.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    public static async Task<IMessage> ReadAsync(WorkloadsQuery query, ICanTell workloads, ICanTell checks)
    {
        var responses = await Task.WhenAll(workloads.Ask<IMessage>(query, RequestTimeout), checks.Ask<IMessage>(query, RequestTimeout))
            .ConfigureAwait(false);
        if (responses is not [WorkloadList reported, WorkloadList pushed])
        {
            return responses.First(response => response is not WorkloadList);
        }

        var merged = new WorkloadList(reported) { Total = reported.Total + pushed.Total };
        merged.Workloads.Clear();
        merged.Workloads.Add(reported.Workloads.Concat(pushed.Workloads).OrderByDescending(job => job.HasProblem));
        return merged;
    }
}
