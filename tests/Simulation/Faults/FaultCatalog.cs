namespace ClusterMonitor.Simulation.Faults;

/// <summary>
/// The faults that a run can select. Each fault starts immediately with random parameters, is recorded in the trace, and schedules its own
/// end.
/// </summary>
internal static class FaultCatalog
{
    public static IReadOnlyList<Action<Fleet>> All { get; } =
    [
        NetworkFaults.ResetConnection, NetworkFaults.AddLatency, NetworkFaults.PartitionOneWay, NetworkFaults.PartitionBothWays,
        ProcessFaults.Kill, ProcessFaults.Pause, ProcessFaults.StepClock, ProcessFaults.JumpSeedClock, ProcessFaults.KillDuringCommit,
        DiskFaults.SlowCommits, DiskFaults.FillDisk, DiskFaults.LockDatabase, DiskFaults.FailIO,
        MemberEventFaults.Delay, MemberEventFaults.Drop, MemberEventFaults.ContradictLink,
        ActorFaults.Crash,
    ];

    public static string PickAgent(this Fleet fleet) => fleet.AgentHosts[fleet.Rng.Next(fleet.AgentHosts.Count)];

    /// <summary>Picks uniformly from the seed and all agents.</summary>
    public static string PickHost(this Fleet fleet) => fleet.Rng.Next(fleet.AgentHosts.Count + 1) == 0 ? Fleet.SeedHost : fleet.PickAgent();

    /// <summary>
    /// Returns a random duration that is biased toward short values but is occasionally long enough to trigger failure detection.
    /// </summary>
    public static TimeSpan PickDuration(this Fleet fleet, double maxSeconds)
    {
        var x = fleet.Rng.NextDouble();
        return TimeSpan.FromSeconds(x * x * maxSeconds);
    }

    public static void ScheduleFaultEnd(this Fleet fleet, TimeSpan duration, Action endAction)
    {
        fleet.PendingFaults++;
        fleet.Time.After(duration, () =>
        {
            fleet.PendingFaults--;
            endAction();
        });
    }
}
