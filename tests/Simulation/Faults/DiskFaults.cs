namespace ClusterMonitor.Simulation.Faults;

/// <summary>Faults of the seed's disk. These faults must not affect the node states or live samples shown on a dashboard.</summary>
internal static class DiskFaults
{
    public static void SlowCommits(Fleet fleet)
    {
        var commitMs = fleet.Rng.NextDouble() * 2000;
        Inject(
            fleet,
            $"commit latency increased to {commitMs:0} ms",
            "commit latency restored",
            isActive => fleet.Disk.CommitMs = isActive ? commitMs : 1);
    }

    public static void FillDisk(Fleet fleet) => Inject(fleet, DiskFailureMode.Full, "disk full");

    public static void LockDatabase(Fleet fleet) => Inject(fleet, DiskFailureMode.Locked, "database locked by another process");

    public static void FailIO(Fleet fleet) => Inject(fleet, DiskFailureMode.Broken, "disk I/O failure");

    private static void Inject(Fleet fleet, DiskFailureMode failureMode, string startMessage) =>
        Inject(fleet, startMessage, "disk recovered", isActive =>
            fleet.Disk.FailureMode = isActive ? failureMode : DiskFailureMode.None);

    private static void Inject(Fleet fleet, string startMessage, string endMessage, Action<bool> setActive)
    {
        fleet.Trace.Log(Fleet.SeedHost, startMessage);
        setActive(true);
        var duration = fleet.PickDuration(30);
        fleet.RecordFault(FaultWindow.Disk, duration);
        fleet.ScheduleFaultEnd(duration, () =>
        {
            fleet.Trace.Log(Fleet.SeedHost, endMessage);
            setActive(false);
        });
    }
}
