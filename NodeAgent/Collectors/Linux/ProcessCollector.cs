using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the process count and the top programs by CPU and memory from /proc/PID/stat, using <see cref="ProcessScanner"/>.
/// </summary>
internal sealed class ProcessCollector : ICollector, IProcessSource, IProgramSource
{
    // CPU times in /proc are in units of USER_HZ, which is 100 on all architectures that .NET supports.
    private const int ClockTicksPerSecond = 100;

    // Limits the files kept open for scanning. A native executable inherits the shell's open file limit, which is often 1024, and also
    // needs file descriptors for network connections.
    private const int MaxOpenFiles = 2048;

    // The scan interval increases by one second for each multiple of this process count. A scan takes several milliseconds per thousand
    // processes.
    private const int ProcessCountPerBackoffStep = 10_000;

    private readonly ProcessScanner _scanner;
    private readonly ProgramTable _programs;
    private TimeSpan _lastScanInterval;
    private TimeSpan _elapsedSinceScan;
    private long _nextScanTick;
    private ImmutableArray<ProcessSample> _top = [];

    public ProcessCollector(string procPath, string sysPath)
    {
        _scanner = new ProcessScanner(procPath, Math.Min(MaxOpenFiles, NativeMethods.GetMaxOpenFiles() / 2));
        _programs = new ProgramTable(_scanner, new ProgramMemoryReader(procPath, new CgroupTree(sysPath), _scanner));
    }

    public string Name => "process";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } = [SystemMetrics.ProcessCount];

    public long LastReadTick { get; private set; } = -1;

    public ReadOnlySpan<ProcessSample> Programs => _programs.Samples;

    /// <summary>Converts the clock ticks used during an interval to CPU usage in units of 1/10000 of a core.</summary>
    public static int ToCpuPermyriad(long ticks, TimeSpan elapsed) =>
        elapsed <= TimeSpan.Zero
            ? 0
            : (int)Math.Min(int.MaxValue, Math.Round(ticks * (10_000.0 / ClockTicksPerSecond) / elapsed.TotalSeconds));

    public void Read(in CollectorTick tick)
    {
        _elapsedSinceScan += tick.Elapsed;
        if (tick.Number >= _nextScanTick)
        {
            _scanner.Scan();
            _lastScanInterval = _elapsedSinceScan;
            _elapsedSinceScan = TimeSpan.Zero;
            _nextScanTick = tick.Number + 1 + (_scanner.Count / ProcessCountPerBackoffStep);
        }

        _top = _programs.GetTop(tick.Number, _lastScanInterval);
        LastReadTick = tick.Number;
    }

    public void Write(Span<long> values) => values[0] = _scanner.Count;

    public ImmutableArray<ProcessSample> GetTopProcesses() => _top;

    public long MeasureMemory(int index) => _programs.MeasureMemory(index, LastReadTick, _lastScanInterval);

    public void Dispose() => _scanner.Dispose();
}
