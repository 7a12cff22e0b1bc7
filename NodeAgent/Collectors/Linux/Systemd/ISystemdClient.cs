namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>An entry returned by the systemd <c>ListUnits</c> method.</summary>
/// <param name="Path">The D-Bus object path of the unit.</param>
internal sealed record SystemdUnit(string Name, string Active, string Path) : ServiceUnit(Name, Active)
{
    public string LoadState { get; init; } = "loaded";

    public string SubState { get; init; } = "";

    public bool HasJob { get; init; }

    /// <summary>
    /// Gets whether the service has exited and is waiting for <c>RestartSec=</c> to elapse (<c>auto-restart</c> or
    /// <c>auto-restart-queued</c>).
    /// </summary>
    public bool IsWaitingForRestart => SubState.StartsWith("auto-restart", StringComparison.Ordinal);
}

/// <summary>A systemd timestamp on the realtime and monotonic clocks, in milliseconds. Zero means never.</summary>
/// <param name="MonotonicMs">The CLOCK_MONOTONIC value, which starts at boot and is not affected by wall clock changes.</param>
internal readonly record struct SystemdTime(long UnixMs, long MonotonicMs);

/// <summary>The properties of a systemd timer.</summary>
/// <param name="Unit">The unit that the timer activates.</param>
/// <param name="NextTrigger">The next calendar and monotonic triggers. The timer fires at the earlier of the two.</param>
internal sealed record SystemdTimer(string Unit, SystemdTime LastTrigger, SystemdTime NextTrigger)
{
    /// <summary>Gets the maximum time between triggers, or null if the timer does not repeat.</summary>
    public long? IntervalMs { get; init; }

    public long AccuracyMs { get; init; }

    public long RandomizedDelayMs { get; init; }

    /// <summary>
    /// Gets the time the timer was last started or stopped. This property, <see cref="IsSkipped"/> and <see cref="WantedBy"/> are not
    /// populated for waiting timers.
    /// </summary>
    public long StateChangedAtMonotonicMs { get; init; }

    /// <summary>Gets whether a <c>Condition...=</c> setting prevented the timer from starting.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Gets the units that pull in the timer. <c>systemctl enable</c> adds one, usually timers.target.</summary>
    public IReadOnlyList<string> WantedBy { get; init; } = [];
}

/// <summary>The properties of a unit that is activated by a timer.</summary>
/// <param name="StartedAt">The InactiveExitTimestamp property.</param>
/// <param name="EndedAt">The InactiveEnterTimestamp property, or ActiveEnterTimestamp if the unit remains active after exit.</param>
/// <param name="Result">The result of all <c>Exec...=</c> commands, such as <c>success</c>, <c>exit-code</c> or <c>timeout</c>.</param>
/// <param name="MainExitCode">The exit code of the main process, or 128 plus the signal number if it was killed.</param>
internal sealed record TriggeredUnit(SystemdTime StartedAt, SystemdTime EndedAt, string Result, int MainExitCode)
{
    /// <summary>Gets whether the unit is starting, running or stopping.</summary>
    public bool IsRunning { get; init; }

    /// <summary>Gets whether a start or stop job is queued.</summary>
    public bool HasJob { get; init; }

    /// <summary>Gets whether the unit has <c>Restart=always</c> and is therefore expected to keep running.</summary>
    public bool IsDaemon { get; init; }

    /// <summary>
    /// Gets the time a <c>Condition...=</c> setting last prevented the unit from starting, or 0 if the last check passed.
    /// </summary>
    public long SkippedAtMonotonicMs { get; init; }
}

/// <summary>Describes how the last run of a service ended.</summary>
/// <param name="Result">The result of all <c>Exec...=</c> commands, such as <c>exit-code</c> or <c>timeout</c>.</param>
/// <param name="Status">The exit code of the main process, or the number of the signal that killed it.</param>
/// <param name="MemoryLimitBytes">The <c>MemoryMax=</c> setting, or 0 if there is none.</param>
internal readonly record struct ServiceExit(string Result, int Status, bool IsSignal, long MemoryLimitBytes);

/// <summary>The <c>Result</c> and <c>NRestarts</c> properties of a service after a state change.</summary>
/// <param name="ExitCode">The exit code of the main process, or 0 if it has not exited.</param>
internal readonly record struct ServiceChange(string Path, string Result, uint Restarts, int ExitCode = 0);

/// <summary>The state of a unit and its timestamps in Unix milliseconds. Zero means never.</summary>
/// <param name="StartedMs">The InactiveExitTimestamp property.</param>
/// <param name="ActivatedMs">The ActiveEnterTimestamp property.</param>
/// <param name="ChangedMs">The StateChangeTimestamp property.</param>
internal sealed record UnitState(SystemdUnit Unit, long StartedMs, long ActivatedMs, long ChangedMs);

/// <summary>A client for querying the systemd service manager.</summary>
internal interface ISystemdClient : IDisposable
{
    /// <summary>Raised on a background thread for every service state transition.</summary>
    event Action<ServiceChange>? ServiceChanged;

    /// <summary>Raised on a background thread for every state transition of a service or scope.</summary>
    event Action<UnitState>? UnitChanged;

    /// <summary>Gets whether the host is running systemd.</summary>
    bool IsAvailable { get; }

    /// <summary>Lists the loaded units by primary name. Aliases are not included.</summary>
    Task<List<SystemdUnit>> ListUnitsAsync();

    /// <summary>Returns the object path for a unit name or alias, or null if the name is invalid.</summary>
    Task<string?> ResolveUnitPathAsync(string name);

    Task<UnitState> GetUnitStateAsync(SystemdUnit unit);

    Task<SystemdTimer> GetTimerAsync(SystemdUnit timer);

    Task<TriggeredUnit> GetTriggeredUnitAsync(SystemdUnit unit);

    Task<ServiceExit> GetServiceExitAsync(SystemdUnit service);
}
