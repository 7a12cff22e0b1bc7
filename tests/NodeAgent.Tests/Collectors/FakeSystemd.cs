using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>An in-memory systemd that follows org.freedesktop.systemd1(5). Unit names are used as object paths.</summary>
internal sealed class FakeSystemd : ISystemdClient
{
    private readonly Dictionary<string, SystemdUnit> _units = [];

    public event Action<ServiceChange>? ServiceChanged;

    public Dictionary<string, ServiceExit> Exits { get; } = [];

    public bool IsAvailable { get; set; } = true;

    public Exception? Fault { get; set; }

    public Dictionary<string, string> Aliases { get; } = [];

    public HashSet<string> OnDemandUnits { get; } = [];

    public Exception? OnDemandFault { get; set; }

    public Dictionary<string, SystemdTimer> Timers { get; } = [];

    public Dictionary<string, TriggeredUnit> Services { get; } = [];

    public void SetUnit(string name, string active, string subState = "") => _units[name] = new(name, active, name) { SubState = subState };

    public void Unload(string name) => _units.Remove(name);

    /// <summary>
    /// Emits the signals of an automatic restart. systemd resets <c>Result</c> only after it increments <c>NRestarts</c>.
    /// </summary>
    public void Restart(string name, string result, uint restarts)
    {
        Signal(name, result, restarts - 1);
        Signal(name, result, restarts);
        Signal(name, "success", restarts);
    }

    public void Signal(string name, string result, uint restarts) => ServiceChanged?.Invoke(new ServiceChange(name, result, restarts));

    public Task<List<SystemdUnit>> ListUnitsAsync() =>
        Fault is null ? Task.FromResult(_units.Values.ToList()) : Task.FromException<List<SystemdUnit>>(Fault);

    public Task<string?> ResolveUnitPathAsync(string name) => Task.FromResult<string?>(Aliases.GetValueOrDefault(name, name));

    public Task<bool> IsOnDemandAsync(string name) =>
        OnDemandFault is null ? Task.FromResult(OnDemandUnits.Contains(name)) : Task.FromException<bool>(OnDemandFault);

    public Task<SystemdTimer> GetTimerAsync(SystemdUnit timer) => Task.FromResult(Timers[timer.Path]);

    public Task<TriggeredUnit> GetTriggeredUnitAsync(SystemdUnit unit) => Task.FromResult(Services[unit.Path]);

    public Task<ServiceExit> GetServiceExitAsync(SystemdUnit service) =>
        Task.FromResult(Exits.GetValueOrDefault(service.Name, new ServiceExit("success", 0, false, 0)));

    public void Dispose()
    {
    }
}
