using ClusterMonitor.NodeAgent.Collectors.Jobs;
using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>
/// Keeps the states of units, and the runs of what timers start. It asks in the background: systemd may be slow to answer.
/// </summary>
internal sealed class SystemdWatch : IUnits
{
    // The default TimeoutStartSec= is 90 s, but many databases have none.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    // A service in a crash loop is briefly active after each restart.
    private static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ResolveInterval = TimeSpan.FromMinutes(1);

    private readonly ISystemd _systemd;
    private readonly TimeProvider _time;
    private readonly TimerReader _timers;
    private readonly CrashCounter _crashes;
    private readonly Dictionary<string, (string? Path, long Time)> _resolved = new(StringComparer.Ordinal);
    private Dictionary<string, long> _startingSince = [];
    private Dictionary<string, bool> _running = [];
    private ImmutableArray<string> _watched = [];

    public SystemdWatch(ISystemd systemd, JobRegistry jobs, TimeProvider time)
    {
        _systemd = systemd;
        _time = time;
        _timers = new TimerReader(systemd, jobs, time);
        _crashes = new CrashCounter(time);
        systemd.ServiceChanged += change =>
        {
            _crashes.Add(change);
            _timers.Invalidate(change.Path);
        };
    }

    /// <summary>All units but those that timers start; empty: systemd does not run here, or has not answered yet.</summary>
    public IReadOnlyList<ServiceUnit> Units { get; private set; } = [];

    public IReadOnlyDictionary<string, int> Crashes { get; private set; } = ImmutableDictionary<string, int>.Empty;

    public IReadOnlyList<string> AliasTargets { get; private set; } = [];

    public IReadOnlyList<string> Faults => _timers.Faults;

    /// <summary>Why the last question failed; null: it did not.</summary>
    public string? Problem { get; private set; }

    /// <summary>Completed when no question is open.</summary>
    public Task Looking { get; private set; } = Task.CompletedTask;

    public void Watch(ImmutableArray<string> names) => _watched = names;

    public bool? IsRunning(string name) => _running.TryGetValue(name, out var isRunning) ? isRunning : _systemd.IsThere ? null : false;

    /// <summary>Asks again, unless a question is open.</summary>
    public void Look()
    {
        if (Looking.IsCompleted && _systemd.IsThere)
        {
            var watched = _watched;
            Looking = Task.Run(() => LookAsync(watched));
        }
    }

    /// <summary>Disconnects. The next <see cref="Look"/> starts afresh.</summary>
    public void Dispose()
    {
        _systemd.Dispose();
        Problem = null;
    }

    private async Task LookAsync(ImmutableArray<string> watched)
    {
        try
        {
            var units = await _systemd.ListUnitsAsync().ConfigureAwait(false);
            var crashes = _crashes.Update(units);
            await _timers.ReadAsync(units).ConfigureAwait(false);
            var named = await FindAsync(watched, units).ConfigureAwait(false);
            _startingSince = units.Where(u => u.Active == "activating")
                .ToDictionary(u => u.Name, u => _startingSince.GetValueOrDefault(u.Name, _time.GetTimestamp()), StringComparer.Ordinal);
            _running = named.ToDictionary(
                n => n.Key, n => n.Value is { } unit && IsRunning(unit, crashes.GetValueOrDefault(unit.Name)), StringComparer.Ordinal);
            AliasTargets = [.. named.Values.OfType<SystemdUnit>().Select(u => u.Name).Except(watched)];
            Crashes = crashes.ToDictionary(c => c.Key, c => c.Value.Crashes, StringComparer.Ordinal);

            // Last, because readers take a new list as the sign of new data.
            Units = [.. units.Where(u => !_timers.Triggered.Contains(u.Name) && !TimerReader.IsHealthCheck(u.Name))];
            Problem = null;
        }
        catch (Exception e) when (e is DBusExceptionBase or IOException or TimeoutException or SocketException or InvalidOperationException)
        {
            Problem = $"systemd does not answer: {e.Message}";
        }
    }

    private bool IsRunning(SystemdUnit unit, (int Crashes, TimeSpan SinceLast) history) => unit.Active switch
    {
        "active" or "reloading" or "refreshing" => history.Crashes < 2 || history.SinceLast >= MinUptime,

        // A oneshot service is activating for as long as it runs.
        "activating" => !unit.IsWaitingForRestart
            && history.Crashes < 2
            && (_timers.Triggered.Contains(unit.Name) || _time.GetElapsedTime(_startingSince[unit.Name]) < StartTimeout),
        _ => false,
    };

    /// <summary>The unit for each name or alias; null if none is loaded.</summary>
    private async Task<Dictionary<string, SystemdUnit?>> FindAsync(ImmutableArray<string> names, List<SystemdUnit> units)
    {
        foreach (var (name, _) in _resolved.Where(r => _time.GetElapsedTime(r.Value.Time) >= ResolveInterval).ToList())
        {
            _resolved.Remove(name);
        }

        var found = new Dictionary<string, SystemdUnit?>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            var unit = units.Find(u => u.Name == name);
            if (unit is null && !_resolved.ContainsKey(name))
            {
                _resolved[name] = (await _systemd.ResolveAsync(name).ConfigureAwait(false), _time.GetTimestamp());
            }

            found[name] = unit ?? units.Find(u => u.Path == _resolved[name].Path);
        }

        return found;
    }
}
