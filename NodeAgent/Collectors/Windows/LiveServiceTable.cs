namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Provides the live list of running and failed Windows services. Services that share a process report the same resource usage.
/// </summary>
internal sealed class LiveServiceTable(IWindowsApi windows) : ILiveTable
{
    private readonly WindowsServiceWatcher _serviceWatcher = new(windows);
    private WindowsProcessScanner? _processScanner;
    private long _lastRefreshTimestamp;

    public bool HasBaseline => _processScanner is not null;

    public void Reset() => _processScanner = null;

    public object CreateSnapshot(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var elapsed = HasBaseline ? time.GetElapsedTime(_lastRefreshTimestamp, now) : TimeSpan.Zero;
        _lastRefreshTimestamp = now;
        _processScanner ??= new WindowsProcessScanner(windows);
        _processScanner.Refresh();
        _serviceWatcher.Refresh();
        var rows = _serviceWatcher.Units
            .OfType<WindowsService>()
            .Where(s => s.ActiveState != "inactive")
            .Select(s => CreateRow(s, _processScanner.Processes.GetValueOrDefault(s.ProcessId), elapsed));
        return WorkloadLimiter.Apply([.. rows], time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    private static WorkloadLine CreateRow(WindowsService service, WindowsProcess? process, TimeSpan elapsed) => new()
    {
        Engine = "windows",
        Name = service.Name,
        State = service.ActiveState == "active" ? "running" : service.ActiveState,
        HasProblem = service.ActiveState == "failed",
        StartedMs = process?.StartedMs ?? 0,
        CpuPermyriad = process?.RecentUsage.GetCpuPermyriad(elapsed) ?? 0,
        MemoryBytes = process?.ResidentBytes ?? -1,
        MemoryLimitBytes = -1,
        ReadBytesPerS = process is null ? -1 : ProcessUsage.ComputeRate(process.RecentUsage.BytesRead, elapsed),
        WriteBytesPerS = process is null ? -1 : ProcessUsage.ComputeRate(process.RecentUsage.BytesWritten, elapsed),
    };
}
