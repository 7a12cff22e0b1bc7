namespace ClusterMonitor.Simulation.Faults;

internal static class ProcessFaults
{
    public static void Kill(Fleet fleet) => Kill(fleet, fleet.PickHost(), fleet.PickDuration(40), "killed");

    /// <summary>Suspends a process, as SIGSTOP or a VM migration would. Pending work runs when the process resumes.</summary>
    public static void Pause(Fleet fleet)
    {
        var host = fleet.PickHost();
        var process = fleet.GetProcess(host);
        if (!process.IsRunning)
        {
            return;
        }

        fleet.Trace.Log(host, "paused");
        process.Pause();
        var duration = fleet.PickDuration(30);
        fleet.RecordFault(host, duration, isStopped: true);
        fleet.ScheduleFaultEnd(duration, () =>
        {
            if (!process.IsDead)
            {
                fleet.Trace.Log(host, "resumed");
                process.Resume();
            }
        });
    }

    /// <summary>Steps a host's wall clock by up to one day in either direction, which must not affect behavior.</summary>
    public static void StepClock(Fleet fleet)
    {
        var host = fleet.PickHost();
        var jump = TimeSpan.FromHours((fleet.Rng.NextDouble() * 48) - 24);
        fleet.Trace.Log(host, $"clock stepped by {jump.TotalHours:0.0} h");
        fleet.GetWallClock(host).Offset += jump;
    }

    /// <summary>Moves the seed's clock by an hour to three years in either direction, and corrects it later.</summary>
    public static void JumpSeedClock(Fleet fleet)
    {
        var clock = fleet.GetWallClock(Fleet.SeedHost);
        if (clock.Offset != TimeSpan.Zero)
        {
            return;
        }

        var jump = TimeSpan.FromHours(Math.Pow(3 * 365 * 24, fleet.Rng.NextDouble()) * (fleet.Rng.Next(2) == 0 ? 1 : -1));
        fleet.Trace.Log(Fleet.SeedHost, $"clock jumped by {jump.TotalHours:0.0} h");
        clock.Offset += jump;
        fleet.ScheduleFaultEnd(fleet.PickDuration(60), () =>
        {
            fleet.Trace.Log(Fleet.SeedHost, "clock corrected");
            clock.Offset -= jump;
        });
    }

    /// <summary>Kills the seed during a slow commit. Unsynced writes are either lost or persisted without an acknowledgement.</summary>
    public static void KillDuringCommit(Fleet fleet)
    {
        fleet.Disk.CommitMs = 400;
        var delay = TimeSpan.FromMilliseconds(fleet.Rng.Next(2000));
        fleet.RecordFault(Fleet.SeedHost, delay);
        var duration = fleet.PickDuration(10);
        fleet.ScheduleFaultEnd(delay, () =>
        {
            fleet.Disk.CommitMs = 1;
            Kill(fleet, Fleet.SeedHost, duration, "killed during a commit");
        });
    }

    public static void Kill(Fleet fleet, string host, TimeSpan duration, string message)
    {
        if (fleet.GetProcess(host).IsDead)
        {
            return;
        }

        fleet.Trace.Log(host, message);
        fleet.Kill(host);
        fleet.RecordFault(host, duration, isStopped: true);
        fleet.ScheduleFaultEnd(duration, () => fleet.Start(host));
    }
}
