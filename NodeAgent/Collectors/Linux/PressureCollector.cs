namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Collects pressure stall information (PSI) for CPU, I/O, memory and interrupts from /proc/pressure. Some distributions disable
/// PSI (CONFIG_PSI_DEFAULT_DISABLED), in which case no series are produced and no error is reported. See accounting/psi in the kernel
/// documentation.
/// </summary>
/// <param name="getPath">Returns the file of a resource, which can also be that of a cgroup.</param>
internal sealed class PressureCollector(Func<string, string> getPath) : ICollector
{
    private const int RetryIntervalTicks = 60;

    private static readonly string[] Resources = ["cpu", "io", "memory"];

    private static readonly ImmutableArray<MetricDescriptor> AllDescriptors =
    [
        .. Resources.SelectMany(r => new[] { "some", "full" }.Select(type =>
            MetricDescriptor.Of("system.linux.psi.time", "s", MetricKind.Counter, -6, ("resource", r), ("type", type)))),
    ];

    // Interrupt time grows in every second, even on an idle host. Microseconds would be noise that does not compress.
    private static readonly ImmutableArray<MetricDescriptor> DescriptorsWithIrq = AllDescriptors.Add(
        MetricDescriptor.Of("system.linux.psi.time", "s", MetricKind.Counter, -3, ("resource", "irq"), ("type", "full")));

    private readonly KernelFile[] _files = [.. Resources.Select(r => new KernelFile(getPath(r)))];
    private readonly KernelFile _irqFile = new(getPath("irq"));
    private readonly long[] _totals = new long[DescriptorsWithIrq.Length];
    private bool _hasIrq = true;
    private long _nextAttemptTick;

    public PressureCollector(string procPath)
        : this(resource => $"{procPath}/pressure/{resource}")
    {
    }

    public string Name => "pressure";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>
    /// Parses the totals, in microseconds, from lines such as "some avg10=0.00 avg60=0.00 avg300=0.00 total=123". Older kernels omit the
    /// "full" line for CPU.
    /// </summary>
    public static void Parse(ReadOnlySpan<byte> text, Span<long> totals)
    {
        var fullIndex = text.IndexOf("\nfull "u8);
        totals[0] = KernelTextReader.FindNumber(text, " total="u8);
        totals[1] = fullIndex < 0 ? MetricValue.Missing : KernelTextReader.FindNumber(text[fullIndex..], " total="u8);
    }

    public void Read(in CollectorTick tick)
    {
        if (tick.Number < _nextAttemptTick)
        {
            return;
        }

        try
        {
            for (var r = 0; r < _files.Length; r++)
            {
                Parse(_files[r].Read(), _totals.AsSpan(2 * r, 2));
            }

            _hasIrq = _hasIrq && TryReadIrq();
            Descriptors = _hasIrq ? DescriptorsWithIrq : AllDescriptors;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Descriptors = [];
            _nextAttemptTick = tick.Number + RetryIntervalTicks;
        }
    }

    public void Write(Span<long> values) => _totals.AsSpan(0, Descriptors.Length).CopyTo(values);

    public void Dispose()
    {
        foreach (var file in _files)
        {
            file.Dispose();
        }

        _irqFile.Dispose();
    }

    // The file requires Linux 6.1 and CONFIG_IRQ_TIME_ACCOUNTING. It is unreadable if the accounting is disabled at boot.
    private bool TryReadIrq()
    {
        try
        {
            var total = KernelTextReader.FindNumber(_irqFile.Read(), " total="u8);
            _totals[^1] = total / 1000;
            return total >= 0;
        }
        catch (Exception e) when (e is IOException or NotSupportedException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
