namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Collects the process count, the top processes, and the number of processes that match each command referenced by alert rules.
/// </summary>
internal sealed class WindowsProcessCollector(IWindowsApi windows, WatchList watched) : ICollector, IProcessSource
{
    private const string AccessDeniedMessage =
        "cannot read the command line: access denied; specify only the .exe file name or use a unit rule";

    private readonly WindowsProcessScanner _processScanner = new(windows);
    private ImmutableArray<string> _commands = [];
    private IReadOnlyList<string> _watchErrors = [];
    private long[] _counts = [];
    private TimeSpan _elapsed;

    public string Name => "processes";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [SystemMetrics.ProcessCount];

    public IReadOnlyList<string> Errors { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        _elapsed = tick.Elapsed;
        _processScanner.Refresh();
        if (_commands != watched.Commands)
        {
            _commands = watched.Commands;
            Descriptors = [SystemMetrics.ProcessCount, .. _commands.Select(SystemMetrics.DescribeWatchedProcess)];
            _counts = new long[_commands.Length];
            Errors = _watchErrors;
        }

        var hasChanged = false;
        for (var i = 0; i < _commands.Length; i++)
        {
            var count = _processScanner.CountMatches(_commands[i]) ?? MetricValue.Missing;
            hasChanged |= (count == MetricValue.Missing) != (_counts[i] == MetricValue.Missing);
            _counts[i] = count;
        }

        if (hasChanged || _watchErrors != watched.Errors)
        {
            _watchErrors = watched.Errors;
            var unreadable = _commands.Where((_, i) => _counts[i] == MetricValue.Missing);
            Errors = [.. unreadable.Select(command => $"process {command} ({AccessDeniedMessage})"), .. _watchErrors];
        }
    }

    public void Write(Span<long> values)
    {
        values[0] = _processScanner.Processes.Count;
        _counts.CopyTo(values[1..]);
    }

    public ImmutableArray<ProcessSample> GetTopProcesses()
    {
        var processes = _processScanner.Processes.Values;
        var largest = processes.OrderByDescending(p => p.ResidentBytes).Take(IProcessSource.TopByMemory);
        return
        [
            .. processes.OrderByDescending(p => p.RecentUsage.CpuTicks)
                .ThenByDescending(p => p.ResidentBytes)
                .Take(IProcessSource.TopByCpu)
                .UnionBy(largest.OrderByDescending(p => p.RecentUsage.CpuTicks), p => p.Id)
                .Select(p => new ProcessSample(p.Id, p.Name, p.RecentUsage.GetCpuPermyriad(_elapsed), p.ResidentBytes, p.Threads)
                {
                    Script = p.GetCommandLine(windows).SanitizedScript,
                }),
        ];
    }
}
