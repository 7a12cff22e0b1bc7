namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Collects page file usage, page-outs and page faults.</summary>
/// <remarks>
/// Page-ins are not reported because the Windows counter includes reads from all mapped files. Starting a program would otherwise look like
/// swapping.
/// </remarks>
internal sealed class PagingCollector(IWindowsApi windows) : ICollector
{
    // Field offsets in SYSTEM_PERFORMANCE_INFORMATION.
    private const int PageFaultsOffset = 60;
    private const int PageReadsOffset = 84;
    private const int PagesWrittenOffset = 96;

    // Field offsets in SYSTEM_PAGEFILE_INFORMATION.
    private const int TotalSizeOffset = 4;
    private const int TotalInUseOffset = 8;

    private readonly long[] _totals = new long[3];
    private byte[] _buffer = [];
    private uint[]? _previousCounters;
    private long _totalPages;
    private long _usedPages;

    public string Name => "paging";

    public ImmutableArray<MetricDescriptor> Descriptors { get; } =
    [
        MetricDescriptor.Of("system.paging.usage", "By", MetricKind.Gauge, 0, ("state", "used")),
        MetricDescriptor.Of("system.paging.usage", "By", MetricKind.Gauge, 0, ("state", "free")),
        MetricDescriptor.Of("system.paging.utilization", "1", MetricKind.Gauge, -4, ("state", "used")),
        MetricDescriptor.Of("system.paging.operations", "{operation}", MetricKind.Counter, 0, ("direction", "out")),
        MetricDescriptor.Of("system.paging.faults", "{fault}", MetricKind.Counter, 0, ("type", "major")),
        MetricDescriptor.Of("system.paging.faults", "{fault}", MetricKind.Counter, 0, ("type", "minor")),
    ];

    /// <summary>
    /// Returns the total and used pages across all page files. Each entry starts with the offset of the next entry, which is 0 for the last
    /// one.
    /// </summary>
    public static (long Size, long Used) ParsePageFiles(in WindowsInfoBuffer info)
    {
        var size = 0L;
        var used = 0L;
        for (int offset = 0, nextEntryOffset = info.Bytes.Length; nextEntryOffset > 0; offset += nextEntryOffset)
        {
            size += info.Read<uint>(offset + TotalSizeOffset);
            used += info.Read<uint>(offset + TotalInUseOffset);
            nextEntryOffset = info.Read<int>(offset);
        }

        return (size, used);
    }

    /// <summary>Returns the counts of pages written, hard faults and total faults. The counters are 32-bit and wrap around.</summary>
    public static uint[] ParseCounters(in WindowsInfoBuffer info) =>
        [info.Read<uint>(PagesWrittenOffset), info.Read<uint>(PageReadsOffset), info.Read<uint>(PageFaultsOffset)];

    public void Read(in CollectorTick tick)
    {
        (_totalPages, _usedPages) = ParsePageFiles(windows.Query(WindowsInfoClass.PageFiles, ref _buffer));
        var counters = ParseCounters(windows.Query(WindowsInfoClass.Performance, ref _buffer));
        for (var i = 0; i < counters.Length; i++)
        {
            _totals[i] += unchecked(counters[i] - (_previousCounters?[i] ?? 0));
        }

        _previousCounters = counters;
    }

    public void Write(Span<long> values)
    {
        var hasPageFile = _totalPages > 0;
        values[0] = hasPageFile ? _usedPages * Environment.SystemPageSize : MetricValue.Missing;
        values[1] = hasPageFile ? (_totalPages - _usedPages) * Environment.SystemPageSize : MetricValue.Missing;
        values[2] = PermyriadMath.FromRatio(_usedPages, _totalPages);
        (values[3], values[4], values[5]) = (_totals[0], _totals[1], Math.Max(0, _totals[2] - _totals[1]));
    }
}
