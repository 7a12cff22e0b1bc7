namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>CPU time by state, in total and per core.</summary>
/// <remarks>Windows counts by clock ticks of 1/64 s. Task Manager scales by the frequency, so it shows more.</remarks>
internal sealed class ProcessorCollector(IWindows windows) : ICollector
{
    /// <summary>Linux's names: interrupts are irq, deferred procedure calls softirq.</summary>
    public static readonly ImmutableArray<string> States = ["user", "system", "idle", "irq", "softirq"];

    // SYSTEM_PROCESSOR_PERFORMANCE_INFORMATION of each core, in 100 ns.
    private const int CoreBytes = 48;
    private const int IdleAt = 0;
    private const int KernelAt = 8;
    private const int UserAt = 16;
    private const int DeferredAt = 24;
    private const int InterruptAt = 32;

    private byte[] _buffer = [];
    private long[] _now = [];
    private long[] _before = [];

    public string Name => "cpu";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Times by state, of all cores first and then of each.</summary>
    public static long[] Parse(in WindowsInfoBuffer answer)
    {
        var times = new long[((answer.Bytes.Length / CoreBytes) + 1) * States.Length];
        for (var at = 0; at + CoreBytes <= answer.Bytes.Length; at += CoreBytes)
        {
            var idle = answer.At<long>(at + IdleAt);
            var deferred = answer.At<long>(at + DeferredAt);
            var interrupt = answer.At<long>(at + InterruptAt);

            // Kernel time includes all three.
            var system = Math.Max(0, answer.At<long>(at + KernelAt) - idle - deferred - interrupt);
            ReadOnlySpan<long> own = [answer.At<long>(at + UserAt), system, idle, interrupt, deferred];
            own.CopyTo(times.AsSpan(((at / CoreBytes) + 1) * States.Length));
            for (var s = 0; s < own.Length; s++)
            {
                times[s] += own[s];
            }
        }

        return times;
    }

    public void Read(in CollectorTick tick)
    {
        (_before, _now) = (_now, Parse(windows.Ask(WindowsInfoClass.Processors, ref _buffer)));
        if (_now.Length != _before.Length)
        {
            Descriptors =
            [
                .. from core in Enumerable.Range(-1, _now.Length / States.Length)
                   from state in States
                   select SystemColumns.Cpu(core < 0 ? null : core, state),
            ];
        }
    }

    public void Write(Span<long> values)
    {
        for (var at = 0; at < values.Length; at += States.Length)
        {
            if (_before.Length == _now.Length)
            {
                Share.OfEach(_before.AsSpan(at), _now.AsSpan(at), values.Slice(at, States.Length));
            }
            else
            {
                values.Slice(at, States.Length).Fill(MetricValue.Missing);
            }
        }
    }
}
