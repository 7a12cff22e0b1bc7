namespace ClusterMonitor.NodeAgent.Collectors.Linux.Systemd;

/// <summary>A row of <c>ListUnits</c>.</summary>
/// <param name="Path">Its object on the bus.</param>
internal sealed record SystemdUnit(string Name, string Active, string Path) : ServiceUnit(Name, Active)
{
    public string LoadState { get; init; } = "loaded";

    public string SubState { get; init; } = "";

    public bool HasJob { get; init; }

    /// <summary>It has exited and waits for <c>RestartSec=</c>. The state is <c>auto-restart</c> or <c>auto-restart-queued</c>.</summary>
    public bool IsWaitingForRestart => SubState.StartsWith("auto-restart", StringComparison.Ordinal);
}

/// <summary>A point in time on both of systemd's clocks, in milliseconds. 0 means never.</summary>
/// <param name="MonotonicMs">CLOCK_MONOTONIC, which starts at boot and is not affected by changes of the wall clock.</param>
internal readonly record struct SystemdTime(long UnixMs, long MonotonicMs);

/// <summary>The properties of a timer.</summary>
/// <param name="Unit">The unit that it starts.</param>
/// <param name="Next">The next calendar trigger and the next monotonic trigger. The earlier one fires.</param>
internal sealed record SystemdTimer(string Unit, SystemdTime LastTrigger, SystemdTime Next)
{
    /// <summary>The longest time between two triggers; null if the timer does not repeat.</summary>
    public long? IntervalMs { get; init; }

    public long AccuracyMs { get; init; }

    public long RandomizedDelayMs { get; init; }

    /// <summary>When the timer itself was last started or stopped. This and the following are not read while it is waiting.</summary>
    public long ChangedMonotonicMs { get; init; }

    /// <summary>A <c>Condition...=</c> setting kept the timer from starting.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>The units that start the timer. <c>systemctl enable</c> adds one, usually timers.target.</summary>
    public IReadOnlyList<string> WantedBy { get; init; } = [];
}

/// <summary>The properties of a unit that a timer starts.</summary>
/// <param name="Started">InactiveExitTimestamp.</param>
/// <param name="Ended">InactiveEnterTimestamp, or ActiveEnterTimestamp if it remains active without a process.</param>
/// <param name="Result"><c>success</c>, <c>exit-code</c>, <c>timeout</c> and so on. It covers all <c>Exec...=</c> commands.</param>
/// <param name="MainExitCode">Of the main process only; 128 plus the signal number if it was killed.</param>
internal sealed record TriggeredUnit(SystemdTime Started, SystemdTime Ended, string Result, int MainExitCode)
{
    /// <summary>It is starting, running or stopping.</summary>
    public bool IsRunning { get; init; }

    /// <summary>A start or stop is queued.</summary>
    public bool HasJob { get; init; }

    /// <summary><c>Restart=always</c>: it is meant to keep running.</summary>
    public bool IsDaemon { get; init; }

    /// <summary>When a <c>Condition...=</c> setting last skipped its start; 0 if the last check passed.</summary>
    public long SkippedMonotonicMs { get; init; }
}

/// <summary>The <c>Result</c> and <c>NRestarts</c> of a service whose state has changed.</summary>
internal readonly record struct ServiceChange(string Path, string Result, uint Restarts);

/// <summary>The requests to systemd.</summary>
internal interface ISystemd : IDisposable
{
    /// <summary>Raised on a background thread, for every state that a service passes through.</summary>
    event Action<ServiceChange>? ServiceChanged;

    /// <summary>Whether it runs this machine.</summary>
    bool IsThere { get; }

    /// <summary>The loaded units, each under its main name only.</summary>
    Task<List<SystemdUnit>> ListUnitsAsync();

    /// <summary>The object path for a unit's name or alias; null if systemd rejects the name.</summary>
    Task<string?> ResolveAsync(string name);

    Task<SystemdTimer> TimerAsync(SystemdUnit timer);

    Task<TriggeredUnit> TriggeredUnitAsync(SystemdUnit unit);
}
