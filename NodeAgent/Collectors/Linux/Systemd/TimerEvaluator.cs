using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Derives the status of a job from the properties of a timer and of the unit that it starts. Pure.</summary>
internal static class TimerEvaluator
{
    // For a failure that has no exit code of the main process: ExecStartPre=, a timeout, a dependency.
    private const int GenericFailure = 1;

    /// <param name="unit">The timer's row.</param>
    /// <param name="service">Null if systemd has not loaded it.</param>
    public static TimerStatus Evaluate(SystemdUnit unit, SystemdTimer timer, TriggeredUnit? service, SystemdTime now)
    {
        var last = LastRun(timer, service);
        var period = timer.IntervalMs + timer.RandomizedDelayMs + timer.AccuracyMs;
        var triggered = timer.LastTrigger.MonotonicMs;
        var changed = timer.ChangedMonotonicMs;
        if (unit.Active != "active")
        {
            // A timer with a broken unit file has no schedule.
            var due = Math.Max(changed, (triggered > 0 ? triggered : changed) + (period ?? 0));
            return new TimerStatus(0, ToUnixMs(due), last) { IsStopped = true };
        }

        if (unit.SubState == "running")
        {
            // The timer does not fire again until its unit is inactive.
            return new TimerStatus(0, service is { IsDaemon: true } ? 0 : ToUnixMs(triggered + period), last);
        }

        if (unit.SubState == "elapsed")
        {
            // OnUnitActiveSec= alone never fires if nothing starts the service the first time.
            return new TimerStatus(0, ToUnixMs(Math.Max(triggered, changed) + period), last);
        }

        long[] triggers = [timer.Next.UnixMs, timer.Next.MonotonicMs > 0 ? ToUnixMs(timer.Next.MonotonicMs) : 0];
        var next = triggers.Where(t => t > 0).DefaultIfEmpty().Min();
        return new TimerStatus(next, next > 0 ? next + timer.AccuracyMs : 0, last);

        long ToUnixMs(long? monotonicMs) => now.UnixMs + (monotonicMs - now.MonotonicMs) ?? 0;
    }

    /// <summary>Null if there was no run since boot.</summary>
    private static JobRun? LastRun(SystemdTimer timer, TriggeredUnit? service)
    {
        if (service is null)
        {
            return null;
        }

        var trigger = timer.LastTrigger;
        var started = service.Started;
        if (!service.IsRunning && trigger.MonotonicMs > Math.Max(started.MonotonicMs, service.Ended.MonotonicMs))
        {
            // The unit never left the inactive state, so its Result is that of an earlier run.
            return service.HasJob ? new JobRun(trigger.UnixMs, 0, 0)
                : service.SkippedMonotonicMs >= trigger.MonotonicMs ? new JobRun(trigger.UnixMs, trigger.UnixMs, 0)
                : new JobRun(trigger.UnixMs, trigger.UnixMs, GenericFailure, "not started: a dependency or an assertion failed");
        }

        var endedMs = started.UnixMs + Math.Max(0, service.Ended.MonotonicMs - started.MonotonicMs);
        return service switch
        {
            { Started.UnixMs: 0 } => null,
            { IsRunning: true } => new JobRun(started.UnixMs, 0, 0),
            { Result: "success" } => new JobRun(started.UnixMs, endedMs, 0),
            { Result: "exec-condition" } => new JobRun(started.UnixMs, started.UnixMs, 0),
            _ => new JobRun(
                started.UnixMs, endedMs, service.MainExitCode == 0 ? GenericFailure : service.MainExitCode, $"result: {service.Result}"),
        };
    }
}
