namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Collects physical memory usage. Used memory is total minus available.</summary>
internal sealed class MemoryCollector(IWindowsApi windows) : ICollector
{
    // Field offsets in MEMORYSTATUSEX.
    private const int TotalOffset = 8;
    private const int AvailableOffset = 16;

    private byte[] _buffer = [];
    private long _totalBytes;
    private long _availableBytes;

    public string Name => "memory";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } =
    [
        MetricDescriptor.Of("system.memory.limit", "By", MetricKind.Gauge, 0),
        MetricDescriptor.Of("system.memory.usage", "By", MetricKind.Gauge, 0, ("state", "used")),
        MetricDescriptor.Of("system.memory.usage", "By", MetricKind.Gauge, 0, ("state", "free")),
        MetricDescriptor.Of("system.memory.utilization", "1", MetricKind.Gauge, -4, ("state", "used")),
    ];

    /// <summary>Returns the total and available physical memory in bytes.</summary>
    public static (long Total, long Available) Parse(in WindowsInfoBuffer info) =>
        (info.Read<long>(TotalOffset), info.Read<long>(AvailableOffset));

    public void Read(in CollectorTick tick) => (_totalBytes, _availableBytes) = Parse(windows.Query(WindowsInfoClass.Memory, ref _buffer));

    public void Write(Span<long> values)
    {
        var used = _totalBytes - _availableBytes;
        (values[0], values[1], values[2], values[3]) = (_totalBytes, used, _availableBytes, PermyriadMath.FromRatio(used, _totalBytes));
    }
}
