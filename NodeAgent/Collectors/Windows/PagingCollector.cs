namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>Page files, pages written to them, and page faults.</summary>
/// <remarks>
/// Pages that are read have no column: Windows counts those of all mapped files, so starting a program would look like swapping.
/// </remarks>
internal sealed class PagingCollector(IWindows windows) : ICollector
{
    // SYSTEM_PERFORMANCE_INFORMATION.
    private const int FaultsAt = 60;
    private const int ReadsAt = 84;
    private const int PagesWrittenAt = 96;

    // SYSTEM_PAGEFILE_INFORMATION.
    private const int SizeAt = 4;
    private const int UsedAt = 8;

    private readonly long[] _totals = new long[3];
    private byte[] _buffer = [];
    private uint[]? _before;
    private long _size;
    private long _used;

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

    /// <summary>Pages of all page files, and those in use. Each begins with the distance to the next, 0 at the last.</summary>
    public static (long Size, long Used) ParseFiles(in WindowsInfoBuffer answer)
    {
        var size = 0L;
        var used = 0L;
        for (int at = 0, next = answer.Bytes.Length; next > 0; at += next)
        {
            size += answer.At<uint>(at + SizeAt);
            used += answer.At<uint>(at + UsedAt);
            next = answer.At<int>(at);
        }

        return (size, used);
    }

    /// <summary>Pages written, faults that read from a disk, and all faults. They have 32 bits, and begin again at 0.</summary>
    public static uint[] ParseCounters(in WindowsInfoBuffer answer) =>
        [answer.At<uint>(PagesWrittenAt), answer.At<uint>(ReadsAt), answer.At<uint>(FaultsAt)];

    public void Read(in CollectorTick tick)
    {
        (_size, _used) = ParseFiles(windows.Ask(WindowsInfoClass.PageFiles, ref _buffer));
        var now = ParseCounters(windows.Ask(WindowsInfoClass.Performance, ref _buffer));
        for (var i = 0; i < now.Length; i++)
        {
            _totals[i] += unchecked(now[i] - (_before?[i] ?? 0));
        }

        _before = now;
    }

    public void Write(Span<long> values)
    {
        var hasFile = _size > 0;
        values[0] = hasFile ? _used * Environment.SystemPageSize : MetricValue.Missing;
        values[1] = hasFile ? (_size - _used) * Environment.SystemPageSize : MetricValue.Missing;
        values[2] = Share.Of(_used, _size);
        (values[3], values[4], values[5]) = (_totals[0], _totals[1], Math.Max(0, _totals[2] - _totals[1]));
    }
}
