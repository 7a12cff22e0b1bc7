namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects the process count and the top processes by CPU and memory from /proc/PID/stat, using <see cref="ProcessScanner"/>.
/// </summary>
internal sealed class ProcessCollector(string procPath) : ICollector, IProcessSource
{
    // CPU times in /proc are in units of USER_HZ, which is 100 on all architectures that .NET supports.
    private const int ClockTicksPerSecond = 100;

    private static readonly int PageSizeBytes = Environment.SystemPageSize;

    // Limits the files kept open for scanning. A native executable inherits the shell's open file limit, which is often 1024, and also
    // needs file descriptors for network connections.
    private const int MaxOpenFiles = 2048;

    // The scan interval increases by one second for each multiple of this process count. A scan takes several milliseconds per thousand
    // processes.
    private const int ProcessCountPerBackoffStep = 10_000;

    private readonly ProcessScanner _scanner = new(procPath, Math.Min(MaxOpenFiles, NativeMethods.GetMaxOpenFiles() / 2));
    private readonly int[] _topIndexes = new int[IProcessSource.TopByCpu + IProcessSource.TopByMemory];
    private TimeSpan _lastScanInterval;
    private TimeSpan _elapsedSinceScan;
    private long _nextScanTick;

    public string Name => "process";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } = [SystemMetrics.ProcessCount];

    /// <summary>Selects the top processes by CPU and by memory, ordered by CPU time since the last scan and then by memory.</summary>
    /// <returns>The number of indexes written.</returns>
    public static int SelectTop(ReadOnlySpan<ProcessSlot> processes, Span<int> indexes)
    {
        Span<int> largest = stackalloc int[IProcessSource.TopByMemory];
        var count = 0;
        var largestCount = 0;
        for (var i = 0; i < processes.Length; i++)
        {
            Insert(processes, i, indexes[..IProcessSource.TopByCpu], ref count, byCpu: true);
            Insert(processes, i, largest, ref largestCount, byCpu: false);
        }

        foreach (var i in largest[..largestCount])
        {
            if (!indexes[..count].Contains(i))
            {
                Insert(processes, i, indexes, ref count, byCpu: true);
            }
        }

        return count;
    }

    /// <summary>Converts the clock ticks used during an interval to CPU usage in units of 1/10000 of a core.</summary>
    public static int ToCpuPermyriad(long ticks, TimeSpan elapsed) =>
        elapsed <= TimeSpan.Zero
            ? 0
            : (int)Math.Min(int.MaxValue, Math.Round(ticks * (10_000.0 / ClockTicksPerSecond) / elapsed.TotalSeconds));

    public void Read(in CollectorTick tick)
    {
        _elapsedSinceScan += tick.Elapsed;
        if (tick.Number < _nextScanTick)
        {
            return;
        }

        _scanner.Scan();
        _lastScanInterval = _elapsedSinceScan;
        _elapsedSinceScan = TimeSpan.Zero;
        _nextScanTick = tick.Number + 1 + (_scanner.Count / ProcessCountPerBackoffStep);
    }

    public void Write(Span<long> values) => values[0] = _scanner.Count;

    public ImmutableArray<ProcessSample> GetTopProcesses()
    {
        var processes = _scanner.Processes;
        var count = SelectTop(processes, _topIndexes);
        var samples = ImmutableArray.CreateBuilder<ProcessSample>(count);
        foreach (var i in _topIndexes.AsSpan(0, count))
        {
            ref var process = ref processes[i];
            process.CachedName ??= process.Name.ToString();
            process.CachedScript ??= _scanner.ReadScript(process);

            // The scanner skips sleeping processes, so one that was swapped out would otherwise remain among the largest.
            process.ResidentPages = _scanner.ReadResidentPages(process);
            samples.Add(new ProcessSample(
                process.Pid,
                process.CachedName,
                ToCpuPermyriad(process.CpuDelta, _lastScanInterval),
                process.ResidentPages * PageSizeBytes,
                process.Threads)
            {
                Script = process.CachedScript,
            });
        }

        return samples.MoveToImmutable();
    }

    public void Dispose() => _scanner.Dispose();

    private static void Insert(ReadOnlySpan<ProcessSlot> processes, int index, Span<int> ranking, ref int count, bool byCpu)
    {
        if (count == ranking.Length && !HasHigherUsage(processes[index], processes[ranking[^1]], byCpu))
        {
            return;
        }

        var position = count < ranking.Length ? count++ : count - 1;
        for (; position > 0 && HasHigherUsage(processes[index], processes[ranking[position - 1]], byCpu); position--)
        {
            ranking[position] = ranking[position - 1];
        }

        ranking[position] = index;
    }

    private static bool HasHigherUsage(in ProcessSlot a, in ProcessSlot b, bool byCpu) =>
        byCpu && a.CpuDelta != b.CpuDelta ? a.CpuDelta > b.CpuDelta : a.ResidentPages > b.ResidentPages;
}
