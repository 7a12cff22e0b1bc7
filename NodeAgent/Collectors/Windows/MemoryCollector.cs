namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Memory: used is what can't be had without paging, total - available.</summary>
internal sealed class MemoryCollector(IWindows windows) : ICollector
{
    // MEMORYSTATUSEX.
    private const int TotalAt = 8;
    private const int AvailableAt = 16;

    private byte[] _buffer = [];
    private long _total;
    private long _available;

    public string Name => "memory";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } =
    [
        MetricDescriptor.Of("system.memory.limit", "By", MetricKind.Gauge, 0),
        MetricDescriptor.Of("system.memory.usage", "By", MetricKind.Gauge, 0, ("state", "used")),
        MetricDescriptor.Of("system.memory.usage", "By", MetricKind.Gauge, 0, ("state", "free")),
        MetricDescriptor.Of("system.memory.utilization", "1", MetricKind.Gauge, -4, ("state", "used")),
    ];

    /// <summary>Bytes of the machine, and those that programs can have at once.</summary>
    public static (long Total, long Available) Parse(in WindowsInfoBuffer answer) =>
        (answer.At<long>(TotalAt), answer.At<long>(AvailableAt));

    public void Read(in CollectorTick tick) => (_total, _available) = Parse(windows.Ask(WindowsInfoClass.Memory, ref _buffer));

    public void Write(Span<long> values)
    {
        var used = _total - _available;
        (values[0], values[1], values[2], values[3]) = (_total, used, _available, Share.Of(used, _total));
    }
}
