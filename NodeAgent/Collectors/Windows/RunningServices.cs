namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>The services that run or have failed, for somebody who looks. Those that share a process share its numbers.</summary>
internal sealed class RunningServices(IWindows windows) : ILiveTable
{
    private readonly ServiceWatch _services = new(windows);
    private WindowsProcesses? _processes;
    private long _lookedAt;

    public bool HasLooked => _processes is not null;

    public void Forget() => _processes = null;

    public object Look(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var elapsed = HasLooked ? time.GetElapsedTime(_lookedAt, now) : TimeSpan.Zero;
        _lookedAt = now;
        _processes ??= new WindowsProcesses(windows);
        _processes.Look();
        _services.Look();
        var lines = _services.Units
            .OfType<WindowsService>()
            .Where(s => s.Active != "inactive")
            .Select(s => Line(s, _processes.All.GetValueOrDefault(s.Process), elapsed));
        return WorkloadLimit.Apply([.. lines], time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    private static WorkloadLine Line(WindowsService service, WindowsProcess? process, TimeSpan elapsed) => new()
    {
        Engine = "windows",
        Name = service.Name,
        State = service.Active == "active" ? "running" : service.Active,
        InTrouble = service.Active == "failed",
        StartedMs = process?.StartedMs ?? 0,
        CpuPermyriad = process?.Latest.CpuPermyriad(elapsed) ?? 0,
        MemoryBytes = process?.ResidentBytes ?? -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = process is null ? -1 : ProcessUse.Rate(process.Latest.Read, elapsed),
        WriteBytesPerS = process is null ? -1 : ProcessUse.Rate(process.Latest.Written, elapsed),
    };
}
