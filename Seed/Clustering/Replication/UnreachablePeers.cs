namespace ClusterMonitor.Seed.Clustering.Replication;

/// <summary>Reports the other seeds that stay unreachable. Without them, the next failure would stop alerting.</summary>
internal sealed class UnreachablePeers(SeedProblemRegistry problems, TimeProvider clock)
{
    /// <summary>Together with the delay of <c>seed-problem</c>, allows as much time for a reboot as <c>node-left</c> does.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMinutes(4);

    private Dictionary<string, long> _lostTimestamps = [];

    public void Update(IEnumerable<string> unreachableNames)
    {
        _lostTimestamps = unreachableNames.Distinct()
            .ToDictionary(name => name, name => _lostTimestamps.GetValueOrDefault(name, clock.GetTimestamp()));
        problems.Replace("unreachable seeds", [.. _lostTimestamps.Keys.Select(name => Describe(name) with { Source = $"seed {name}" })]);
    }

    // The placeholder keeps an alert open after a restart of this seed.
    private SeedProblem Describe(string name) => clock.GetElapsedTime(_lostTimestamps[name]) < GracePeriod
        ? SeedProblem.Unknown(SeedProblemKind.General)
        : new SeedProblem(SeedProblemKind.General, $"seed {name} is unreachable; start it, or remove it with `clustermonitor cert revoke`");
}
