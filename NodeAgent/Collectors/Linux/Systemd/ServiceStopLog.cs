using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Records services that stopped without failing. systemd unloads such a unit, so its stop time cannot be queried later.</summary>
internal sealed class ServiceStopLog(ISystemdClient systemd, TimeProvider time)
{
    public const int MaxStops = 1_000;

    /// <summary>Excludes programs that run briefly and exit by design. Polls can miss up to 20 s of a run of one minute.</summary>
    private static readonly TimeSpan MinRunTime = TimeSpan.FromSeconds(35);

    private readonly Dictionary<string, Run> _runsByName = new(StringComparer.Ordinal);

    /// <summary>Gets the stops, oldest first. The list is replaced on each change, so any thread can read it.</summary>
    public IReadOnlyList<UnitStop> Stops { get; private set; } = [];

    /// <param name="jobUnits">
    /// The units of the loaded timers, whose runs are reported as jobs. A transient timer is unloaded with its service, so the end of that
    /// run is recorded as a stop.
    /// </param>
    public async Task UpdateAsync(IEnumerable<SystemdUnit> units, IReadOnlySet<string> jobUnits)
    {
        var missing = _runsByName.Keys.ToHashSet(StringComparer.Ordinal);
        var (timestamp, nowMs) = (time.GetTimestamp(), time.GetUtcNow().ToUnixTimeMilliseconds());
        foreach (var unit in units.Where(u => u.ActiveState != "inactive" || u.HasJob))
        {
            missing.Remove(unit.Name);

            // A oneshot service runs in the "start" state. With RemainAfterExit=yes, it then stays active in the "exited" state.
            if (unit.ActiveState == "failed" || unit.SubState == "exited")
            {
                _runsByName.Remove(unit.Name);
            }
            else if (unit.SubState is "running" or "start" && unit.Name.EndsWith(".service", StringComparison.Ordinal))
            {
                var firstSeen = _runsByName.TryGetValue(unit.Name, out var run) ? run.FirstSeenTimestamp : timestamp;
                _runsByName[unit.Name] = new Run(firstSeen, timestamp, nowMs);
            }
        }

        foreach (var name in missing)
        {
            // On-demand services, such as PackageKit and fwupd, exit when they are idle.
            var run = _runsByName[name];
            if (time.GetElapsedTime(run.FirstSeenTimestamp, run.LastSeenTimestamp) >= MinRunTime
                && !jobUnits.Contains(name)
                && !await IsOnDemandAsync(name).ConfigureAwait(false))
            {
                Stops = [.. Stops.TakeLast(MaxStops - 1), new UnitStop(name, run.LastSeenMs)];
            }

            _runsByName.Remove(name);
        }
    }

    private async Task<bool> IsOnDemandAsync(string name)
    {
        try
        {
            return await systemd.IsOnDemandAsync(name).ConfigureAwait(false);
        }
        catch (DBusErrorReplyException)
        {
            // The stop is certain, and a unit that systemd refuses to describe must not block the updates of all others.
            return false;
        }
    }

    private readonly record struct Run(long FirstSeenTimestamp, long LastSeenTimestamp, long LastSeenMs);
}
