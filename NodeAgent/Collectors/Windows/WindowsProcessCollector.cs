using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>
/// Collects the process count, the top programs, and the number of processes that match each command referenced by alert rules.
/// </summary>
internal sealed class WindowsProcessCollector(IWindowsApi windows, WatchList watched) : ICollector, IProcessSource, IProgramSource
{
    private const string AccessDeniedMessage =
        "cannot read the command line: access denied; specify only the .exe file name or use a unit rule";

    private readonly WindowsProcessScanner _processScanner = new(windows);
    private ImmutableArray<string> _commands = [];
    private IReadOnlyList<CollectorError> _watchErrors = [];
    private long[] _counts = [];
    private TimeSpan _elapsed;
    private ProcessSample[] _programs = [];
    private ProgramReading[] _readings = [];

    public string Name => "processes";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [SystemMetrics.ProcessCount];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    public long LastReadTick { get; private set; } = -1;

    public ReadOnlySpan<ProgramReading> Programs => _readings;

    public IEnumerable<(string Former, string Current)> RenamedPrograms => _processScanner.Processes.Values
        .Select(p => (Former: ProgramNamer.GetFormerName(p.GetCommandLine(windows), p.Name), Current: p.GetProgramName(windows).Text))
        .Where(names => names.Former != names.Current);

    public void Read(in CollectorTick tick)
    {
        _elapsed = tick.Elapsed;
        _processScanner.Refresh();
        _programs = [.. _processScanner.Processes.Values.GroupBy(p => p.GetProgramName(windows).Text).Select(Sum)];
        _readings = Array.ConvertAll(_programs, program => new ProgramReading(
            new ProgramId(ProcessSample.FormatName(program.Name, program.Script)), program.CpuPermyriad / 10_000.0, program.ResidentBytes));
        LastReadTick = tick.Number;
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
            Errors = [.. unreadable.Select(command => new CollectorError($"process {command}", AccessDeniedMessage)), .. _watchErrors];
        }
    }

    public void Write(Span<long> values)
    {
        values[0] = _processScanner.Processes.Count;
        _counts.CopyTo(values[1..]);
    }

    public ImmutableArray<ProcessSample> GetTopProcesses()
    {
        var indexes = new int[ProgramRanking.MaxCount];
        var count = ProgramRanking.SelectTop(_readings, indexes);
        return [.. indexes.Take(count).Select(i => _programs[i])];
    }

    public ProgramMemory MeasureMemory(int index) =>
        new(_programs[index].ResidentBytes, _programs[index].IsMemoryEstimated ? MemoryAccuracy.Estimated : MemoryAccuracy.Measured);

    // The processes of a program share the same libraries, so only the largest shareable part is counted.
    private ProcessSample Sum(IEnumerable<WindowsProcess> processes)
    {
        var first = processes.First();
        var count = processes.Count();
        var name = first.GetProgramName(windows);
        var user = first.GetUserName(windows);
        var cpu = (int)Math.Min(int.MaxValue, processes.Sum(p => (long)p.RecentUsage.GetCpuPermyriad(_elapsed)));
        var bytes = processes.Sum(p => p.PrivateBytes) + processes.Max(p => p.ResidentBytes - p.PrivateBytes);
        return new ProcessSample(count == 1 ? first.Id : 0, name.Executable, cpu, bytes, processes.Sum(p => p.Threads))
        {
            Script = name.Script,
            Count = count,
            User = processes.All(p => p.GetUserName(windows) == user) ? user : "",
            IsMemoryEstimated = count > 1,
        };
    }
}
