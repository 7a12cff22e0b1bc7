using ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>An in-memory systemd that follows org.freedesktop.systemd1(5). Unit names are used as object paths.</summary>
internal sealed class FakeSystemd : ISystemdClient
{
    private readonly Dictionary<string, SystemdUnit> _units = [];

    public event Action<ServiceChange>? ServiceChanged;

    public event Action<UnitState>? UnitChanged;

    public Dictionary<string, ServiceExit> Exits { get; } = [];

    public bool IsAvailable { get; set; } = true;

    public Exception? Fault { get; set; }

    public Dictionary<string, string> Aliases { get; } = [];

    public Dictionary<string, UnitState> States { get; } = [];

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

    /// <summary>Changes the state of a service, updates its timestamps as systemd does, and emits both signals.</summary>
    public void Transition(string name, string active, string subState, long timeMs, string result = "success", int exitCode = 0)
    {
        var previous = States.GetValueOrDefault(name);
        var isStart = previous?.Unit.ActiveState is null or "inactive" or "failed" && active is not ("inactive" or "failed");
        SetUnit(name, active, subState);
        States[name] = new UnitState(
            _units[name], isStart ? timeMs : previous?.StartedMs ?? 0, active == "active" ? timeMs : previous?.ActivatedMs ?? 0, timeMs);
        ServiceChanged?.Invoke(new ServiceChange(name, result, 0, exitCode));
        UnitChanged?.Invoke(States[name]);
    }

    public Task<List<SystemdUnit>> ListUnitsAsync() =>
        Fault is null ? Task.FromResult(_units.Values.ToList()) : Task.FromException<List<SystemdUnit>>(Fault);

    public Task<string?> ResolveUnitPathAsync(string name) => Task.FromResult<string?>(Aliases.GetValueOrDefault(name, name));

    public Task<UnitState> GetUnitStateAsync(SystemdUnit unit) =>
        Task.FromResult(States.GetValueOrDefault(unit.Name, new UnitState(unit, 1, 1, 1)));

    public Task<SystemdTimer> GetTimerAsync(SystemdUnit timer) => Task.FromResult(Timers[timer.Path]);

    public Task<TriggeredUnit> GetTriggeredUnitAsync(SystemdUnit unit) => Task.FromResult(Services[unit.Path]);

    public Task<ServiceExit> GetServiceExitAsync(SystemdUnit service) =>
        Task.FromResult(Exits.GetValueOrDefault(service.Name, new ServiceExit("success", 0, false, 0)));

    public void Dispose()
    {
    }
}
