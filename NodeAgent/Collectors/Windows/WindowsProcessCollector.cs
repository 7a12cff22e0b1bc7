namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>The number of processes, the busiest of them, and how many run programs that rules name.</summary>
internal sealed class WindowsProcessCollector(IWindows windows, WatchedCommands watched) : ICollector, IProcessSource
{
    private const int Top = 5;
    private const string AccessDenied = "no access to the command line; name only the .exe file, or use a unit rule";

    private readonly WindowsProcesses _processes = new(windows);
    private ImmutableArray<string> _commands = [];
    private long[] _counts = [];
    private TimeSpan _elapsed;

    public string Name => "processes";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [SystemColumns.Processes];

    public IReadOnlyList<string> Faults { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        _elapsed = tick.Elapsed;
        _processes.Look();
        if (_commands != watched.All)
        {
            _commands = watched.All;
            Descriptors = [SystemColumns.Processes, .. _commands.Select(SystemColumns.Watched)];
            _counts = new long[_commands.Length];
            Faults = [];
        }

        var hasChanged = false;
        for (var i = 0; i < _commands.Length; i++)
        {
            var count = _processes.Count(_commands[i]) ?? MetricValue.Missing;
            hasChanged |= (count == MetricValue.Missing) != (_counts[i] == MetricValue.Missing);
            _counts[i] = count;
        }

        if (hasChanged)
        {
            Faults = [.. _commands.Where((_, i) => _counts[i] == MetricValue.Missing).Select(c => $"process {c} ({AccessDenied})")];
        }
    }

    public void Write(Span<long> values)
    {
        values[0] = _processes.All.Count;
        _counts.CopyTo(values[1..]);
    }

    public ImmutableArray<ProcessSample> Busiest() =>
    [
        .. _processes.All.Values
            .OrderByDescending(p => p.Latest.Cpu)
            .ThenByDescending(p => p.ResidentBytes)
            .Take(Top)
            .Select(p => new ProcessSample(p.Id, p.Name, p.Latest.CpuPermyriad(_elapsed), p.ResidentBytes, p.Threads)),
    ];
}
