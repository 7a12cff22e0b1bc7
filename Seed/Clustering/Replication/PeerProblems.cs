namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>Exchanges problems in the heartbeats of seeds that have separate databases, because only the leader raises alerts.</summary>
internal static class PeerProblems
{
    /// <summary>Keeps an alert open while a failing seed restarts.</summary>
    private static readonly TimeSpan ReportLifetime = TimeSpan.FromMinutes(5);

    public static void Write(SeedHello heartbeat, SeedProblemRegistry registry, bool isDatabaseFailing)
    {
        var problems = registry.GetAll().Where(problem => !problem.IsRemote && !problem.IsUnknown).ToList();
        (heartbeat.WriteFailures, heartbeat.WriteError) = Summarize(problems, SeedProblemKind.Storage);
        if (isDatabaseFailing)
        {
            heartbeat.WriteFailures = Math.Max(1, heartbeat.WriteFailures);
            heartbeat.WriteError = "any node: the database is not writable";
            problems.RemoveAll(problem => problem.Kind.DependsOnDatabase);
        }

        (heartbeat.ReadFailures, heartbeat.ReadError) = Summarize(problems, SeedProblemKind.History);
        foreach (var problem in problems.Where(problem => problem.Kind.IsGeneral))
        {
            heartbeat.Problems[problem.Source] = problem.Text;
        }
    }

    public static void Read(SeedHello heartbeat, SeedProblemRegistry registry)
    {
        List<SeedProblem> problems =
        [
            Create(SeedProblemKind.Storage, heartbeat.WriteError) with { Count = heartbeat.WriteFailures },
            Create(SeedProblemKind.History, heartbeat.ReadError) with { Count = heartbeat.ReadFailures },
            .. heartbeat.Problems.Select(problem => Create(SeedProblemKind.General, problem.Value) with { Source = problem.Key }),
        ];
        if (SeedLeadership.IsStalled(heartbeat))
        {
            problems.Add(Create(SeedProblemKind.Interruption, "monitoring is not running"));
        }

        registry.Replace($"peer {heartbeat.Name}", problems.FindAll(problem => problem.Count > 0), ReportLifetime);

        SeedProblem Create(SeedProblemKind kind, string text) => new(kind, $"{text} (on seed {heartbeat.Name})") { IsRemote = true };
    }

    private static (int Count, string Text) Summarize(List<SeedProblem> problems, SeedProblemKind kind)
    {
        var matches = problems.FindAll(problem => problem.Kind == kind);
        return (matches.Sum(problem => problem.Count), SeedProblem.Summarize(matches.Select(problem => problem.Text)));
    }
}
