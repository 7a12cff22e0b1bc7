using System.Collections.Concurrent;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <param name="LimitBytes">The <c>MemoryMax=</c> setting, or 0 if there is none.</param>
internal readonly record struct OomKilledService(string Name, long LimitBytes);

/// <summary>Reads why services failed. A service is queried once per failure.</summary>
internal sealed class ServiceExitReader(ISystemdClient systemd)
{
    private const int MaxServices = 50;

    private readonly ConcurrentDictionary<string, bool> _isOomKilledByChangedPath = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<OomKilledService> _oomKills = new();

    /// <inheritdoc cref="IUnitSource.FailureReasons"/>
    public IReadOnlyDictionary<string, string> FailureReasons { get; private set; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Records a state change, on any thread. A restart resets <c>Result</c>, so polling would miss an OOM kill.</summary>
    public void Add(ServiceChange change)
    {
        var isOomKilled = change.Result == "oom-kill";
        _isOomKilledByChangedPath.AddOrUpdate(change.Path, isOomKilled, (_, wasOomKilled) => wasOomKilled || isOomKilled);
    }

    public bool TryDequeueOomKill(out OomKilledService service) => _oomKills.TryDequeue(out service);

    public async Task ReadAsync(List<SystemdUnit> units)
    {
        var changes = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (var path in _isOomKilledByChangedPath.Keys)
        {
            changes[path] = _isOomKilledByChangedPath.TryRemove(path, out var isOomKilled) && isOomKilled;
        }

        foreach (var unit in units.Where(u => changes.GetValueOrDefault(u.Path) && _oomKills.Count < MaxServices))
        {
            var exit = await systemd.GetServiceExitAsync(unit).ConfigureAwait(false);
            _oomKills.Enqueue(new OomKilledService(unit.Name, exit.MemoryLimitBytes));
        }

        var reasons = new Dictionary<string, string>(StringComparer.Ordinal);
        var failed = units.Where(u => u.ActiveState == "failed" && u.Name.EndsWith(".service", StringComparison.Ordinal));
        foreach (var unit in failed.OrderBy(u => u.Name, StringComparer.Ordinal).Take(MaxServices))
        {
            if (FailureReasons.TryGetValue(unit.Name, out var known) && !changes.ContainsKey(unit.Path))
            {
                reasons[unit.Name] = known;
            }
            else if (Describe(await systemd.GetServiceExitAsync(unit).ConfigureAwait(false)) is { } reason)
            {
                reasons[unit.Name] = reason;
            }
        }

        FailureReasons = reasons;
    }

    /// <summary>See <c>$SERVICE_RESULT</c> in systemd.exec(5). Returns null if the service has been started again.</summary>
    private static string? Describe(ServiceExit exit)
    {
        var status = exit.IsSignal ? $"killed by signal {exit.Status}" : $"exit code {exit.Status}";
        return exit.Result switch
        {
            "" or "success" => null,
            "exit-code" when exit is { Status: > 0, IsSignal: false } => status,
            "signal" or "core-dump" when exit.IsSignal => status,
            "exit-code" or "signal" or "core-dump" => "a command other than its main process failed",
            "oom-kill" => "a process was OOM-killed",
            "timeout" => "timed out",
            "watchdog" => "its watchdog expired",
            "start-limit-hit" => exit.Status > 0 ? $"started too often ({status})" : "started too often",
            _ => $"result {exit.Result}",
        };
    }
}
