using System.Collections.Concurrent;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Loads systemd timers into the <see cref="JobRegistry"/> once per minute and whenever a related unit changes state.</summary>
internal sealed class TimerReader(ISystemdClient systemd, JobRegistry jobs, TimeProvider time)
{
    public const int MaxTimers = 500;

    private const int ContainerIdLength = 64;

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    // Caches unit properties by object path. A service has hundreds of properties, so they are reloaded only after a change.
    private readonly ConcurrentDictionary<string, CachedUnit?> _cache = new(StringComparer.Ordinal);
    private Dictionary<string, long> _stoppedSinceMsByTimer = [];
    private HashSet<SystemdUnit> _relatedUnits = [];
    private string[] _failedJobUnits = [];
    private long? _lastReadTimestamp;

    /// <summary>Gets the timer-activated units, whose failures are reported as job failures.</summary>
    public HashSet<string> TriggeredUnits { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    /// <summary>
    /// Returns true for the transient units that Podman creates for health checks, which are named after the container ID. A single failed
    /// probe does not count as a unit failure.
    /// </summary>
    public static bool IsHealthCheck(string name) =>
        name.Length > ContainerIdLength && !name.AsSpan(0, ContainerIdLength).ContainsAnyExcept("0123456789abcdef");

    /// <summary>Removes a unit from the cache. This method is thread-safe.</summary>
    public void Invalidate(string path) => _cache.TryRemove(path, out _);

    public async Task ReadAsync(List<SystemdUnit> units)
    {
        if (_lastReadTimestamp is { } lastRead && time.GetElapsedTime(lastRead) < RefreshInterval
            && _relatedUnits.SetEquals(units.Where(IsTimerOrTriggeredUnit)))
        {
            return;
        }

        var byName = units.ToDictionary(u => u.Name, StringComparer.Ordinal);
        var timers = units.Where(IsTimer).OrderBy(u => u.ActiveState != "active").ThenBy(u => u.Name, StringComparer.Ordinal).ToList();
        var statuses = new Dictionary<string, TimerStatus>(StringComparer.Ordinal);
        var (stoppedSince, errors) = (new Dictionary<string, long>(StringComparer.Ordinal), new List<CollectorError>());
        foreach (var unit in timers.Take(MaxTimers))
        {
            try
            {
                // If multiple timers activate the same unit, prefer the active timer with the earliest trigger.
                if (await ReadTimerAsync(unit, byName, stoppedSince).ConfigureAwait(false) is var (name, status)
                    && (!statuses.TryGetValue(name, out var existing) || GetSortKey(status).CompareTo(GetSortKey(existing)) < 0))
                {
                    statuses[name] = status;
                }
            }
            catch (DBusErrorReplyException e) when (e.ErrorName.StartsWith("org.freedesktop.systemd1.", StringComparison.Ordinal)
                || e.ErrorName is "org.freedesktop.DBus.Error.UnknownObject" or "org.freedesktop.DBus.Error.AccessDenied")
            {
                errors.Add(new(unit.Name, e.ErrorMessage));
            }
        }

        if (timers.Count > MaxTimers)
        {
            errors.Add(new("timers", $"limit of {MaxTimers} exceeded by {timers.Count - MaxTimers}"));
        }

        // Disabling a timer resolves its alert, so a failure that was reported for the job must not reappear as a failed unit. A transient
        // timer is unloaded when its service fails, so that failure can only be reported for the unit.
        _failedJobUnits = [.. statuses.Keys.Union(_failedJobUnits).Where(name => byName.GetValueOrDefault(name)?.ActiveState == "failed")];
        TriggeredUnits = [.. statuses.Keys, .. _failedJobUnits];
        if (!errors.SequenceEqual(Errors))
        {
            Errors = errors;
        }

        _relatedUnits = [.. units.Where(IsTimerOrTriggeredUnit)];
        _stoppedSinceMsByTimer = stoppedSince;
        _lastReadTimestamp = time.GetTimestamp();
        foreach (var path in _cache.Keys.Except(_relatedUnits.Select(u => u.Path)))
        {
            Invalidate(path);
        }

        jobs.SetTimers(
            statuses.DistinctBy(f => GetJobName(f.Key)).ToDictionary(f => GetJobName(f.Key), f => f.Value, StringComparer.Ordinal));
    }

    private static (bool, long) GetSortKey(TimerStatus status) =>
        (status.IsStopped, status.NextTriggerMs > 0 ? status.NextTriggerMs : long.MaxValue);

    private static string GetJobName(string unit) =>
        unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static bool IsTimer(SystemdUnit unit) => unit.Name.EndsWith(".timer", StringComparison.Ordinal)
        && !IsHealthCheck(unit.Name)
        && unit.LoadState is not ("not-found" or "masked");

    private bool IsTimerOrTriggeredUnit(SystemdUnit unit) => IsTimer(unit) || TriggeredUnits.Contains(unit.Name);

    /// <summary>Returns the name of the activated unit and the timer status, or null if the timer is not expected to run.</summary>
    private async Task<(string Unit, TimerStatus Status)?> ReadTimerAsync(
        SystemdUnit unit, Dictionary<string, SystemdUnit> byName, Dictionary<string, long> stoppedSince)
    {
        var timer = await systemd.GetTimerAsync(unit).ConfigureAwait(false);
        var now = new SystemdTime(time.GetUtcNow().ToUnixTimeMilliseconds(), (long)time.GetElapsedTime(0).TotalMilliseconds);
        if (unit.ActiveState != "active")
        {
            var isEnabled = timer.WantedBy.Any(name => byName.GetValueOrDefault(name)?.ActiveState == "active");
            if (!isEnabled || timer.IsSkipped || (timer.IntervalMs is null && unit.LoadState == "loaded"))
            {
                return null;
            }

            // A timer that was enabled but never started has no timestamps.
            stoppedSince[unit.Name] = _stoppedSinceMsByTimer.GetValueOrDefault(unit.Name, now.MonotonicMs);
            if (timer.StateChangedAtMonotonicMs is not > 0)
            {
                timer = timer with { StateChangedAtMonotonicMs = stoppedSince[unit.Name] };
            }
        }

        var name = timer.Unit.Length > 0 ? timer.Unit : Path.ChangeExtension(unit.Name, ".service");
        var service = byName.TryGetValue(name, out var entry) ? await ReadUnitAsync(entry, timer.LastTrigger).ConfigureAwait(false) : null;
        return (name, TimerEvaluator.Evaluate(unit, timer, service, now));
    }

    private async Task<TriggeredUnit> ReadUnitAsync(SystemdUnit unit, SystemdTime trigger)
    {
        if (_cache.GetValueOrDefault(unit.Path) is { } cached && cached.Entry == unit && cached.Trigger == trigger)
        {
            return cached.Properties;
        }

        // A concurrent invalidation removes this placeholder, which prevents a stale result from being cached.
        _cache[unit.Path] = null;
        var properties = await systemd.GetTriggeredUnitAsync(unit).ConfigureAwait(false);
        if (!properties.HasJob)
        {
            _cache.TryUpdate(unit.Path, new CachedUnit(unit, trigger, properties), null);
        }

        return properties;
    }

    private sealed record CachedUnit(SystemdUnit Entry, SystemdTime Trigger, TriggeredUnit Properties);
}
