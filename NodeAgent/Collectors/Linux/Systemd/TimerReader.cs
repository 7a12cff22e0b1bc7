using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Reads systemd's timers into the <see cref="JobRegistry"/>, once a minute and when one of their units changes state.</summary>
internal sealed class TimerReader(ISystemd systemd, JobRegistry jobs, TimeProvider time)
{
    public const int MaxTimers = 500;

    private const int ContainerIdLength = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    // By object path. A service has hundreds of properties, so they are read again only after a change.
    private readonly ConcurrentDictionary<string, CachedUnit?> _cache = new(StringComparer.Ordinal);
    private Dictionary<string, long> _firstSeenStopped = [];
    private HashSet<SystemdUnit> _related = [];
    private long? _lastRead;

    /// <summary>The units whose failures are reported as jobs.</summary>
    public HashSet<string> Triggered { get; private set; } = [];

    public IReadOnlyList<string> Faults { get; private set; } = [];

    /// <summary>
    /// Podman runs health checks with transient timers and services named after the container ID. One failed probe is no failure.
    /// </summary>
    public static bool IsHealthCheck(string name) =>
        name.Length > ContainerIdLength && !name.AsSpan(0, ContainerIdLength).ContainsAnyExcept("0123456789abcdef");

    /// <summary>Thread-safe.</summary>
    public void Invalidate(string path) => _cache.TryRemove(path, out _);

    public async Task ReadAsync(List<SystemdUnit> units)
    {
        if (_lastRead is { } read && time.GetElapsedTime(read) < Interval && _related.SetEquals(units.Where(IsRelated)))
        {
            return;
        }

        var byName = units.ToDictionary(u => u.Name, StringComparer.Ordinal);
        var timers = units.Where(IsTimer).OrderBy(u => u.Active != "active").ThenBy(u => u.Name, StringComparer.Ordinal).ToList();
        var found = new Dictionary<string, TimerStatus>(StringComparer.Ordinal);
        var (stopped, faults) = (new Dictionary<string, long>(StringComparer.Ordinal), new List<string>());
        foreach (var unit in timers.Take(MaxTimers))
        {
            try
            {
                // Of several timers for one unit, the active one with the earliest trigger counts.
                if (await ReadTimerAsync(unit, byName, stopped).ConfigureAwait(false) is var (name, status)
                    && (!found.TryGetValue(name, out var other) || Rank(status).CompareTo(Rank(other)) < 0))
                {
                    found[name] = status;
                }
            }
            catch (DBusErrorReplyException e) when (e.ErrorName.StartsWith("org.freedesktop.systemd1.", StringComparison.Ordinal)
                || e.ErrorName is "org.freedesktop.DBus.Error.UnknownObject" or "org.freedesktop.DBus.Error.AccessDenied")
            {
                faults.Add($"{unit.Name} ({e.ErrorMessage})");
            }
        }

        if (timers.Count > MaxTimers)
        {
            faults.Add($"timers ({timers.Count - MaxTimers} are over the limit of {MaxTimers})");
        }

        // Disabling a timer ends its alert: the last failure must not come back as a failed unit.
        Triggered = [.. found.Keys, .. Triggered.Where(name => byName.GetValueOrDefault(name)?.Active == "failed")];
        Faults = faults.SequenceEqual(Faults) ? Faults : faults;
        _related = [.. units.Where(IsRelated)];
        _firstSeenStopped = stopped;
        _lastRead = time.GetTimestamp();
        foreach (var path in _cache.Keys.Except(_related.Select(u => u.Path)))
        {
            Invalidate(path);
        }

        jobs.SetTimers(found.DistinctBy(f => JobName(f.Key)).ToDictionary(f => JobName(f.Key), f => f.Value, StringComparer.Ordinal));
    }

    private static (bool, long) Rank(TimerStatus status) => (status.IsStopped, status.NextMs > 0 ? status.NextMs : long.MaxValue);

    private static string JobName(string unit) => unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static bool IsTimer(SystemdUnit unit) => unit.Name.EndsWith(".timer", StringComparison.Ordinal)
        && !IsHealthCheck(unit.Name)
        && unit.LoadState is not ("not-found" or "masked");

    private bool IsRelated(SystemdUnit unit) => IsTimer(unit) || Triggered.Contains(unit.Name);

    /// <summary>Returns the name of the unit that the timer starts and its status, or null if the timer is not meant to run.</summary>
    private async Task<(string Unit, TimerStatus Status)?> ReadTimerAsync(
        SystemdUnit unit, Dictionary<string, SystemdUnit> byName, Dictionary<string, long> stopped)
    {
        var timer = await systemd.TimerAsync(unit).ConfigureAwait(false);
        var now = new SystemdTime(time.GetUtcNow().ToUnixTimeMilliseconds(), (long)time.GetElapsedTime(0).TotalMilliseconds);
        if (unit.Active != "active")
        {
            var isEnabled = timer.WantedBy.Any(name => byName.GetValueOrDefault(name)?.Active == "active");
            if (!isEnabled || timer.IsSkipped || (timer.IntervalMs is null && unit.LoadState == "loaded"))
            {
                return null;
            }

            // A timer that was enabled but never started has no timestamps.
            stopped[unit.Name] = _firstSeenStopped.GetValueOrDefault(unit.Name, now.MonotonicMs);
            timer = timer.ChangedMonotonicMs > 0 ? timer : timer with { ChangedMonotonicMs = stopped[unit.Name] };
        }

        var name = timer.Unit.Length > 0 ? timer.Unit : Path.ChangeExtension(unit.Name, ".service");
        var service = byName.TryGetValue(name, out var row) ? await ReadUnitAsync(row, timer.LastTrigger).ConfigureAwait(false) : null;
        return (name, TimerEvaluator.Evaluate(unit, timer, service, now));
    }

    private async Task<TriggeredUnit> ReadUnitAsync(SystemdUnit unit, SystemdTime trigger)
    {
        if (_cache.GetValueOrDefault(unit.Path) is { } cached && cached.Row == unit && cached.Trigger == trigger)
        {
            return cached.Properties;
        }

        // A change during the call removes the placeholder, and the result is then not cached.
        _cache[unit.Path] = null;
        var properties = await systemd.TriggeredUnitAsync(unit).ConfigureAwait(false);
        if (!properties.HasJob)
        {
            _cache.TryUpdate(unit.Path, new CachedUnit(unit, trigger, properties), null);
        }

        return properties;
    }

    private sealed record CachedUnit(SystemdUnit Row, SystemdTime Trigger, TriggeredUnit Properties);
}
