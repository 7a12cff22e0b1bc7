namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Collects total and per-core CPU time by state.</summary>
/// <remarks>
/// Windows measures CPU time in clock ticks of 1/64 second. Task Manager scales by CPU frequency and can therefore show higher values.
/// </remarks>
internal sealed class ProcessorCollector(IWindowsApi windows) : ICollector
{
    /// <summary>The CPU states, using Linux names. Interrupts map to irq and deferred procedure calls (DPCs) map to softirq.</summary>
    public static readonly ImmutableArray<string> States = ["user", "system", "idle", "irq", "softirq"];

    // The layout of SYSTEM_PROCESSOR_PERFORMANCE_INFORMATION. Times are in 100-nanosecond units.
    private const int EntrySize = 48;
    private const int IdleTimeOffset = 0;
    private const int KernelTimeOffset = 8;
    private const int UserTimeOffset = 16;
    private const int DpcTimeOffset = 24;
    private const int InterruptTimeOffset = 32;

    private byte[] _buffer = [];
    private long[] _current = [];
    private long[] _previous = [];

    public string Name => "cpu";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Returns the CPU times by state, with the totals first, followed by each core.</summary>
    public static long[] Parse(in WindowsInfoBuffer info)
    {
        var times = new long[((info.Bytes.Length / EntrySize) + 1) * States.Length];
        for (var offset = 0; offset + EntrySize <= info.Bytes.Length; offset += EntrySize)
        {
            var idle = info.Read<long>(offset + IdleTimeOffset);
            var dpc = info.Read<long>(offset + DpcTimeOffset);
            var interrupt = info.Read<long>(offset + InterruptTimeOffset);

            // Kernel time includes idle, DPC and interrupt time.
            var system = Math.Max(0, info.Read<long>(offset + KernelTimeOffset) - idle - dpc - interrupt);
            ReadOnlySpan<long> coreTimes = [info.Read<long>(offset + UserTimeOffset), system, idle, interrupt, dpc];
            coreTimes.CopyTo(times.AsSpan(((offset / EntrySize) + 1) * States.Length));
            for (var s = 0; s < coreTimes.Length; s++)
            {
                times[s] += coreTimes[s];
            }
        }

        return times;
    }

    public void Read(in CollectorTick tick)
    {
        (_previous, _current) = (_current, Parse(windows.Query(WindowsInfoClass.Processors, ref _buffer)));
        if (_current.Length != _previous.Length)
        {
            Descriptors =
            [
                .. from core in Enumerable.Range(-1, _current.Length / States.Length)
                   from state in States
                   select SystemMetrics.DescribeCpu(core < 0 ? null : core, state),
            ];
        }
    }

    public void Write(Span<long> values)
    {
        for (var offset = 0; offset < values.Length; offset += States.Length)
        {
            if (_previous.Length == _current.Length)
            {
                PermyriadMath.FromDeltas(_previous.AsSpan(offset), _current.AsSpan(offset), values.Slice(offset, States.Length));
            }
            else
            {
                values.Slice(offset, States.Length).Fill(MetricValue.Missing);
            }
        }
    }
}
