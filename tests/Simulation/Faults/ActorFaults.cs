namespace ClusterMonitor.Simulation.Faults;

internal static class ActorFaults
{
    /// <summary>Makes the supervisor or any actor below it throw an exception.</summary>
    public static void Crash(Fleet fleet)
    {
        var paths = fleet.Seed.SupervisedActors.Keys.ToList();
        if (fleet.Seed.Process.IsRunning && paths.Count > 0)
        {
            Crash(fleet, paths[fleet.Rng.Next(paths.Count)]);
        }
    }

    public static void Crash(Fleet fleet, string path)
    {
        fleet.Trace.Log(Fleet.SeedHost, $"{path} crashed");
        fleet.RecordFault(FaultWindow.Actors, TimeSpan.FromSeconds(10));
        if (fleet.GetWallClock(Fleet.SeedHost).HasChanged)
        {
            // The journal has only wall-clock times, so a jump looks like a period in which no seed was running.
            fleet.RecordFault(Fleet.SeedHost, TimeSpan.Zero);
        }

        fleet.Seed.SupervisedActors[path].Tell(Kill.Instance);
    }
}
