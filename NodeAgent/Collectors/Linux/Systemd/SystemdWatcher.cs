using ClusterMonitor.NodeAgent.Collectors.Jobs;
using Tmds.DBus.Protocol;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>Tracks unit states and timer runs. Queries run in the background because systemd can be slow to respond.</summary>
internal sealed class SystemdWatcher : IUnitSource
{
    // Longer than the default TimeoutStartSec= of 90 seconds, because many databases disable that timeout.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    // A minimum uptime is required because a service in a crash loop is briefly active after each restart.
    private static readonly TimeSpan MinUptime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ResolveInterval = TimeSpan.FromMinutes(1);

    private readonly ISystemdClient _systemd;
    private readonly TimeProvider _time;
    private readonly TimerReader _timerReader;
    private readonly CrashCounter _crashCounter;
    private readonly ServiceExitReader _exitReader;
    private readonly UnitRunWatcher _runWatcher;
    private readonly Dictionary<string, (string? Path, long Time)> _resolvedPaths = new(StringComparer.Ordinal);
    private Dictionary<string, long> _activatingSinceByUnit = [];
    private Dictionary<string, bool> _isRunningByName = [];
    private ImmutableArray<string> _watchedUnits = [];
    private int _scopeChangeCount;

    public SystemdWatcher(ISystemdClient systemd, JobRegistry jobs, TimeProvider time)
    {
        _systemd = systemd;
        _time = time;
        _timerReader = new TimerReader(systemd, jobs, time);
        _crashCounter = new CrashCounter(time);
        _exitReader = new ServiceExitReader(systemd);
        Workloads = new WorkloadTracker(time);
        _runWatcher = new UnitRunWatcher(systemd, Workloads, name => _timerReader.TriggeredUnits.Contains(name), time);
        systemd.UnitChanged += state =>
        {
            _runWatcher.Add(state);
            if (state.Unit.Name.EndsWith(".scope", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref _scopeChangeCount);
            }
        };
        systemd.ServiceChanged += change =>
        {
            _crashCounter.Add(change);
            _exitReader.Add(change);
            _runWatcher.Add(change);
            _timerReader.Invalidate(change.Path);
        };
    }

    /// <summary>
    /// Gets all units except timer-activated units and Podman health checks. The list is empty if systemd is unavailable or has not
    /// responded yet.
    /// </summary>
    public IReadOnlyList<ServiceUnit> Units { get; private set; } = [];

    public IReadOnlyDictionary<string, int> CrashCounts { get; private set; } = ImmutableDictionary<string, int>.Empty;

    public IReadOnlyDictionary<string, string> FailureReasons => _exitReader.FailureReasons;

    public WorkloadTracker Workloads { get; }

    /// <summary>Gets a number that changes whenever a scope does. Container engines run each container in a scope.</summary>
    public int ScopeChangeCount => Volatile.Read(ref _scopeChangeCount);

    public IReadOnlyList<string> AliasTargets { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors => _timerReader.Errors;

    /// <summary>Gets the error from the last query, or null if the query succeeded.</summary>
    public string? LastError { get; private set; }

    /// <summary>Gets the refresh in progress, or a completed task if there is none.</summary>
    public Task PendingRefresh { get; private set; } = Task.CompletedTask;

    public bool TryDequeueOomKill(out OomKilledService service) => _exitReader.TryDequeueOomKill(out service);

    public void Watch(ImmutableArray<string> names) => _watchedUnits = names;

    public bool? IsRunning(string name) =>
        _isRunningByName.TryGetValue(name, out var isRunning) ? isRunning : _systemd.IsAvailable ? null : false;

    /// <summary>Starts a refresh unless one is already in progress.</summary>
    public void Refresh()
    {
        if (PendingRefresh.IsCompleted && _systemd.IsAvailable)
        {
            var watched = _watchedUnits;
            PendingRefresh = Task.Run(() => RefreshAsync(watched));
        }
    }

    /// <summary>Closes the connection. The next call to <see cref="Refresh"/> reconnects.</summary>
    public void Dispose()
    {
        _systemd.Dispose();
        LastError = null;
    }

    private async Task RefreshAsync(ImmutableArray<string> watched)
    {
        try
        {
            var listedMs = _time.GetUtcNow().ToUnixTimeMilliseconds();
            var units = await _systemd.ListUnitsAsync().ConfigureAwait(false);
            var crashes = _crashCounter.Update(units);
            await _timerReader.ReadAsync(units).ConfigureAwait(false);
            await _exitReader.ReadAsync(units).ConfigureAwait(false);
            var unitsByName = await ResolveUnitsAsync(watched, units).ConfigureAwait(false);
            _activatingSinceByUnit = units.Where(u => u.ActiveState == "activating")
                .ToDictionary(
                    u => u.Name, u => _activatingSinceByUnit.GetValueOrDefault(u.Name, _time.GetTimestamp()), StringComparer.Ordinal);
            _isRunningByName = unitsByName.ToDictionary(
                n => n.Key, n => n.Value is { } unit && IsRunning(unit, crashes.GetValueOrDefault(unit.Name)), StringComparer.Ordinal);
            AliasTargets = [.. unitsByName.Values.OfType<SystemdUnit>().Select(u => u.Name).Except(watched)];
            CrashCounts = crashes.ToDictionary(c => c.Key, c => c.Value.Crashes, StringComparer.Ordinal);
            var reported = units.FindAll(u => !TimerReader.IsHealthCheck(u.Name));
            await _runWatcher.PollAsync(reported, listedMs).ConfigureAwait(false);
            reported.RemoveAll(u => _timerReader.TriggeredUnits.Contains(u.Name));

            // Assign Units last, because readers treat a new list instance as the signal that new data is available.
            Units = reported;
            LastError = null;
        }
        catch (Exception e) when (e is DBusExceptionBase or IOException or TimeoutException or SocketException or InvalidOperationException)
        {
            LastError = $"failed to query systemd: {e.Message}";
        }
    }

    private bool IsRunning(SystemdUnit unit, (int Crashes, TimeSpan SinceLast) history) => unit.ActiveState switch
    {
        "active" or "reloading" or "refreshing" => history.Crashes < 2 || history.SinceLast >= MinUptime,

        // A oneshot service remains in the activating state while it runs.
        "activating" => !unit.IsWaitingForRestart
            && history.Crashes < 2
            && (_timerReader.TriggeredUnits.Contains(unit.Name) || _time.GetElapsedTime(_activatingSinceByUnit[unit.Name]) < StartTimeout),
        _ => false,
    };

    /// <summary>Maps each name or alias to its unit, or to null if the unit is not loaded.</summary>
    private async Task<Dictionary<string, SystemdUnit?>> ResolveUnitsAsync(ImmutableArray<string> names, List<SystemdUnit> units)
    {
        foreach (var (name, _) in _resolvedPaths.Where(r => _time.GetElapsedTime(r.Value.Time) >= ResolveInterval).ToList())
        {
            _resolvedPaths.Remove(name);
        }

        var result = new Dictionary<string, SystemdUnit?>(StringComparer.Ordinal);
        foreach (var name in names)
        {
            var unit = units.Find(u => u.Name == name);
            if (unit is null && !_resolvedPaths.ContainsKey(name))
            {
                _resolvedPaths[name] = (await _systemd.ResolveUnitPathAsync(name).ConfigureAwait(false), _time.GetTimestamp());
            }

            result[name] = unit ?? units.Find(u => u.Path == _resolvedPaths[name].Path);
        }

        return result;
    }
}
