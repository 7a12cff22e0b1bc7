using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>
/// Reports the starts and stops of services. Signals cover runs of any length. Polls add what happened while the agent was stopped or
/// disconnected from the bus. This type is thread-safe.
/// </summary>
/// <param name="isJob">Returns whether a timer activates the unit.</param>
internal sealed class UnitRunWatcher(ISystemdClient systemd, WorkloadTracker tracker, Func<string, bool> isJob, TimeProvider time)
{
    private const string ServiceSuffix = ".service";

    /// <summary>Services that start for every login, helper request or query of a system setting.</summary>
    private static readonly string[] IgnoredPrefixes =
        ["clustermonitor-helper", "user@", "user-runtime-dir@", "modprobe@", "systemd-hostnamed.", "systemd-localed.", "systemd-timedated."];

    private readonly Lock _lock = new();
    private readonly HashSet<string> _pathsWaitingForRestart = new(StringComparer.Ordinal);
    private ServiceChange _lastChange;
    private bool _hasPolled;

    /// <summary>systemd signals the result of a service immediately before its state.</summary>
    public void Add(ServiceChange change)
    {
        lock (_lock)
        {
            _lastChange = change;
        }
    }

    public void Add(UnitState state)
    {
        if (!IsWatched(state.Unit))
        {
            return;
        }

        lock (_lock)
        {
            var path = state.Unit.Path;
            var wasWaiting = _pathsWaitingForRestart.Remove(path);
            if (state.Unit.IsWaitingForRestart)
            {
                _pathsWaitingForRestart.Add(path);
            }

            // Since systemd 254, an automatic restart does not update the start time.
            Apply(wasWaiting ? state with { StartedMs = state.ChangedMs } : state, _lastChange.Path == path ? _lastChange : default);
        }
    }

    /// <param name="listedMs">The time before the units were listed.</param>
    public async Task PollAsync(List<SystemdUnit> units, long listedMs)
    {
        var missing = tracker.List().Where(run => run.Kind != ChangeEventKind.Container && run.StartedMs < listedMs)
            .Select(run => run.Key)
            .ToHashSet(StringComparer.Ordinal);
        foreach (var unit in units.Where(IsWatched))
        {
            missing.Remove(unit.Path);
            var isTracked = tracker.Find(unit.Path) is not null;
            var isOutdated = _hasPolled ? isTracked != IsRunning(unit) : isTracked || IsRunning(unit);
            if (isOutdated && await TryGetStateAsync(unit).ConfigureAwait(false) is { } state)
            {
                ApplyPolled(state);
            }
        }

        lock (_lock)
        {
            foreach (var path in missing)
            {
                StopUnobserved(path);
            }

            _pathsWaitingForRestart.RemoveWhere(path => !units.Exists(unit => unit.Path == path));
            _hasPolled = true;
        }
    }

    private static bool IsWatched(SystemdUnit unit) => unit.Name.EndsWith(ServiceSuffix, StringComparison.Ordinal)
        && !TimerReader.IsHealthCheck(unit.Name)
        && !Array.Exists(IgnoredPrefixes, prefix => unit.Name.StartsWith(prefix, StringComparison.Ordinal));

    private static bool IsRunning(SystemdUnit unit) => unit.ActiveState is not ("inactive" or "failed") && !unit.IsWaitingForRestart;

    private static string DescribeEnd(WorkloadRun run, UnitState state, ServiceChange result)
    {
        if (result.Result is not (null or "success"))
        {
            return result is { Result: "exit-code", ExitCode: > 0 }
                ? $"failed with exit code {result.ExitCode}"
                : $"failed with result {result.Result}";
        }

        if (state.Unit.ActiveState == "failed")
        {
            return "failed";
        }

        // A oneshot service ends without having been active.
        var isOneshot = state.ActivatedMs < run.StartedMs;
        return run.Kind == ChangeEventKind.Job || isOneshot
            ? WorkloadTracker.DescribeCompletion(state.ChangedMs - run.StartedMs)
            : WorkloadTracker.Stopped;
    }

    private async Task<UnitState?> TryGetStateAsync(SystemdUnit unit)
    {
        try
        {
            return await systemd.GetUnitStateAsync(unit).ConfigureAwait(false);
        }
        catch (DBusErrorReplyException)
        {
            // The next poll tries again. A unit that systemd refuses to describe must not block the updates of all others.
            return null;
        }
    }

    private void ApplyPolled(UnitState state)
    {
        lock (_lock)
        {
            if (state.ChangedMs == 0)
            {
                // systemd has unloaded the unit since it stopped, and has forgotten its timestamps.
                StopUnobserved(state.Unit.Path);
            }
            else if (tracker.Find(state.Unit.Path) is not { } run || run.StartedMs <= state.ChangedMs)
            {
                // Otherwise, the signal of a later start has overtaken the reply.
                Apply(state, default);
            }
        }
    }

    private void StopUnobserved(string path) => tracker.Stop(
        path, time.GetUtcNow().ToUnixTimeMilliseconds(), _hasPolled ? WorkloadTracker.Stopped : WorkloadTracker.StoppedUnobserved);

    private void Apply(UnitState state, ServiceChange result)
    {
        var unit = state.Unit;
        var run = tracker.Find(unit.Path);
        if (!IsRunning(unit))
        {
            if (run is not null)
            {
                tracker.Stop(unit.Path, state.ChangedMs, DescribeEnd(run, state, result));
            }
        }
        else if (run is null || state.StartedMs > run.StartedMs)
        {
            var started = new WorkloadRun { Key = unit.Path, Kind = ChangeEventKind.Unit, Name = unit.Name, StartedMs = state.StartedMs };
            if (isJob(unit.Name))
            {
                started.Kind = ChangeEventKind.Job;
                started.Name = unit.Name[..^ServiceSuffix.Length];
            }

            tracker.Start(started, isInitial: !_hasPolled);
        }
    }
}
