using ClusterMonitor.NodeAgent.Collectors.Jobs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Computes the status of a job from the properties of a timer and the unit that the timer activates.</summary>
internal static class TimerEvaluator
{
    // Used for failures without a main process exit code, such as a failed ExecStartPre=, a timeout or a failed dependency.
    private const int GenericFailureExitCode = 1;

    /// <param name="unit">The ListUnits entry for the timer.</param>
    /// <param name="service">The activated unit, or null if it is not loaded.</param>
    public static TimerStatus Evaluate(SystemdUnit unit, SystemdTimer timer, TriggeredUnit? service, SystemdTime now)
    {
        var lastRun = GetLastRun(timer, service);
        var periodMs = timer.IntervalMs + timer.RandomizedDelayMs + timer.AccuracyMs;
        var lastTriggerMs = timer.LastTrigger.MonotonicMs;
        var changedMs = timer.StateChangedAtMonotonicMs;
        if (unit.ActiveState != "active")
        {
            // A timer with an invalid unit file has no schedule.
            var dueMs = Math.Max(changedMs, (lastTriggerMs > 0 ? lastTriggerMs : changedMs) + (periodMs ?? 0));
            return new TimerStatus(0, ToUnixMs(dueMs), lastRun) { IsStopped = true };
        }

        if (unit.SubState == "running")
        {
            // The timer does not fire again until its unit is inactive.
            return new TimerStatus(0, service is { IsDaemon: true } ? 0 : ToUnixMs(lastTriggerMs + periodMs), lastRun);
        }

        if (unit.SubState == "elapsed")
        {
            // A timer with only OnUnitActiveSec= never fires unless the service is first started by other means.
            return new TimerStatus(0, ToUnixMs(Math.Max(lastTriggerMs, changedMs) + periodMs), lastRun);
        }

        long[] triggers = [timer.NextTrigger.UnixMs, timer.NextTrigger.MonotonicMs > 0 ? ToUnixMs(timer.NextTrigger.MonotonicMs) : 0];
        var nextMs = triggers.Where(t => t > 0).DefaultIfEmpty().Min();
        return new TimerStatus(nextMs, nextMs > 0 ? nextMs + timer.AccuracyMs : 0, lastRun);

        long ToUnixMs(long? monotonicMs) => now.UnixMs + (monotonicMs - now.MonotonicMs) ?? 0;
    }

    /// <summary>Returns the most recent run, or null if the unit has not run since boot.</summary>
    private static JobRun? GetLastRun(SystemdTimer timer, TriggeredUnit? service)
    {
        if (service is null)
        {
            return null;
        }

        var trigger = timer.LastTrigger;
        var started = service.StartedAt;
        if (!service.IsRunning && trigger.MonotonicMs > Math.Max(started.MonotonicMs, service.EndedAt.MonotonicMs))
        {
            // The unit never left the inactive state, so Result refers to an earlier run.
            return service.HasJob ? new JobRun(trigger.UnixMs, 0, 0)
                : service.SkippedAtMonotonicMs >= trigger.MonotonicMs ? new JobRun(trigger.UnixMs, trigger.UnixMs, 0)
                : new JobRun(trigger.UnixMs, trigger.UnixMs, GenericFailureExitCode, "not started: a dependency or an assertion failed");
        }

        var endedMs = started.UnixMs + Math.Max(0, service.EndedAt.MonotonicMs - started.MonotonicMs);
        return service switch
        {
            { StartedAt.UnixMs: 0 } => null,
            { IsRunning: true } => new JobRun(started.UnixMs, 0, 0),
            { Result: "success" } => new JobRun(started.UnixMs, endedMs, 0),
            { Result: "exec-condition" } => new JobRun(started.UnixMs, started.UnixMs, 0),
            _ => new JobRun(
                started.UnixMs,
                endedMs,
                service.MainExitCode == 0 ? GenericFailureExitCode : service.MainExitCode,
                $"result: {service.Result}"),
        };
    }
}
