namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Provides the live process list on Windows, including owners and resource usage.</summary>
internal sealed class LiveWindowsProcessTable(IWindowsApi windows) : ILiveTable
{
    /// <summary>
    /// The maximum number of processes to list, ordered by CPU usage. Additional processes are only included in the total.
    /// </summary>
    private const int MaxProcesses = 3000;

    private WindowsProcessScanner? _processScanner;
    private long _lastRefreshTimestamp;

    public bool HasBaseline => _processScanner is not null;

    public void Reset() => _processScanner = null;

    /// <summary>Reads all processes. Rates are computed since the previous call and are zero on the first call.</summary>
    public object CreateSnapshot(TimeProvider time)
    {
        var now = time.GetTimestamp();
        var elapsed = HasBaseline ? time.GetElapsedTime(_lastRefreshTimestamp, now) : TimeSpan.Zero;
        _lastRefreshTimestamp = now;
        _processScanner ??= new WindowsProcessScanner(windows);
        _processScanner.Refresh();
        var processes = _processScanner.Processes.Values;
        var list = new ProcessList { TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds(), Total = _processScanner.Processes.Count };
        list.Processes.Add(processes
            .OrderByDescending(p => p.RecentUsage.CpuTicks)
            .ThenByDescending(p => p.ResidentBytes)
            .Take(MaxProcesses)
            .Select(p => CreateRow(p, elapsed)));
        return list;
    }

    private ProcessLine CreateRow(WindowsProcess process, TimeSpan elapsed) => new()
    {
        Pid = process.Id,
        Parent = process.ParentId,
        User = process.GetUserName(windows),
        Name = process.GetProgramName(windows).Text,
        CpuPermyriad = process.RecentUsage.GetCpuPermyriad(elapsed),
        ResidentBytes = process.ResidentBytes,
        Threads = process.Threads,
        ReadBytesPerS = ProcessUsage.ComputeRate(process.RecentUsage.BytesRead, elapsed),
        WriteBytesPerS = ProcessUsage.ComputeRate(process.RecentUsage.BytesWritten, elapsed),
        StartedMs = process.StartedMs,
    };
}
