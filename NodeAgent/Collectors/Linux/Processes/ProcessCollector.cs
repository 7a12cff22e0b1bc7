using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>
/// Collects the process count and the top programs by CPU and memory from /proc/PID/stat, using <see cref="ProcessScanner"/>.
/// </summary>
internal sealed class ProcessCollector(ProcessSources sources, WatchList watched) : ICollector, IProcessSource, IProgramSource
{
    // CPU times in /proc are in units of USER_HZ, which is 100 on all architectures that .NET supports.
    private const int ClockTicksPerSecond = 100;

    // Limits the files kept open for scanning. A native executable inherits the shell's open file limit, which is often 1024, and also
    // needs file descriptors for network connections.
    private const int MaxOpenFiles = 2048;

    // The scan interval increases by one second for each multiple of this process count. A scan takes several milliseconds per thousand
    // processes.
    private const int ProcessCountPerBackoffStep = 10_000;

    private readonly ProgramTable _programs = new(sources);
    private TimeSpan _elapsedSinceScan;
    private long _nextScanTick;
    private ImmutableArray<ProcessSample> _top = [];

    public string Name => "process";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } = [SystemMetrics.ProcessCount];

    public long LastReadTick { get; private set; } = -1;

    public ProcessScanner Scanner { get; } = sources.CreateScanner(Math.Min(MaxOpenFiles, NativeMethods.GetMaxOpenFiles() / 2));

    public ReadOnlySpan<ProgramReading> Programs => _programs.Readings;

    public IEnumerable<(string Former, string Current)> RenamedPrograms => Scanner.Processes.ToArray()
        .Where(process => process.Identity.FormerName.Length > 0 && process.Identity.FormerName != process.Name.Text)
        .Select(process => (process.Identity.FormerName, process.Name.Text));

    public string? HiddenReason => Scanner.HiddenReason;

    /// <inheritdoc cref="PoolMeasurer.Completion"/>
    public Task MeasurementCompletion => _programs.MeasurementCompletion;

    /// <summary>Converts the clock ticks used during an interval to CPU usage in units of 1/10000 of a core.</summary>
    public static int ToCpuPermyriad(long ticks, TimeSpan elapsed) =>
        elapsed <= TimeSpan.Zero
            ? 0
            : (int)Math.Min(int.MaxValue, Math.Round(ticks * (10_000.0 / ClockTicksPerSecond) / elapsed.TotalSeconds));

    public void Read(in CollectorTick tick)
    {
        _elapsedSinceScan += tick.Elapsed;
        Scanner.Identifier.NextPatterns = watched.Commands;
        if (tick.Number >= _nextScanTick && Scanner.Scan())
        {
            sources.Users.Refresh();
            _programs.Update(Scanner, tick.Number, _elapsedSinceScan);
            _elapsedSinceScan = TimeSpan.Zero;
            _nextScanTick = tick.Number + 1 + (Scanner.Processes.Length / ProcessCountPerBackoffStep);
            _top = _programs.GetTop(tick.Number);
        }

        LastReadTick = tick.Number;
    }

    public void Write(Span<long> values) =>
        values[0] = Scanner is { HasScanned: true, HiddenReason: null } ? Scanner.Processes.Length : MetricValue.Missing;

    public ImmutableArray<ProcessSample> GetTopProcesses() => _top;

    public ProgramMemory MeasureMemory(int index) => _programs.MeasureMemory(index, LastReadTick);

    public void Dispose() => Scanner.Dispose();
}
