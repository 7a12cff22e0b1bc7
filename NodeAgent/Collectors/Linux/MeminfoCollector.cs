using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;
using ClusterMonitor.NodeAgent.Collectors.Linux.Guests;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects memory and swap usage from /proc/meminfo. See proc_meminfo(5).</summary>
/// <remarks>
/// Used memory is total minus available, as in free(1). The states add up to the total. The cached state includes the reclaimable page
/// cache and the ZFS ARC, which MemAvailable does not account for. The huge page pool is a state of its own and is excluded from the
/// utilization, because ordinary allocations cannot use it.
/// </remarks>
/// <param name="guestCgroups">The cgroups of an LXC guest, or null on any other machine.</param>
internal sealed class MeminfoCollector(string procPath, CgroupTree? guestCgroups = null) : ProcFileCollector($"{procPath}/meminfo")
{
    // The ZFS module can be loaded after the agent starts.
    private const int ZfsDetectionIntervalTicks = 60;

    private static readonly ImmutableArray<MetricDescriptor> CommonMetrics =
    [
        CreateBytesGauge("system.memory.limit"),
        CreateBytesGauge("system.memory.usage", ("state", "used")),
        CreateBytesGauge("system.memory.usage", ("state", "free")),
        CreateBytesGauge("system.memory.usage", ("state", "buffers")),
        CreateBytesGauge("system.memory.usage", ("state", "cached")),
        MetricDescriptor.Of("system.memory.utilization", "1", MetricKind.Gauge, -4, ("state", "used")),
        CreateBytesGauge("system.linux.memory.available"),
        CreateBytesGauge("system.linux.memory.dirty"),
        CreateBytesGauge("system.linux.memory.shared"),
        CreateBytesGauge("system.linux.memory.slab.usage", ("state", "reclaimable")),
        CreateBytesGauge("system.linux.memory.slab.usage", ("state", "unreclaimable")),
        CreateBytesGauge("system.paging.usage", ("state", "used")),
        CreateBytesGauge("system.paging.usage", ("state", "free")),
        MetricDescriptor.Of("system.paging.utilization", "1", MetricKind.Gauge, -4, ("state", "used")),
        CreateBytesGauge("system.linux.memory.page_cache"),
    ];

    private static readonly ImmutableArray<MetricDescriptor> MetricsWithHugePages =
        CommonMetrics.Add(CreateBytesGauge("system.memory.usage", ("state", "huge_pages")));

    private readonly KernelFile _arcStatsFile = new($"{procPath}/spl/kstat/zfs/arcstats");
    private readonly GuestMemoryReader? _guestReader = guestCgroups is null ? null : new GuestMemoryReader(guestCgroups);
    private bool _hasZfsArc;
    private bool _hasHugePages;
    private bool _hasSeenHugePages;

    // Cached, because reading the mount table can block while a ZFS pool hangs.
    private bool? _isVirtualized;

    public override ImmutableArray<MetricDescriptor> Descriptors => _hasHugePages ? MetricsWithHugePages : CommonMetrics;

    /// <summary>Returns the total memory in bytes, or <see cref="MetricValue.Missing"/> if MemTotal is not present.</summary>
    public static long ParseTotalBytes(ReadOnlySpan<byte> text) => ParseBytes(text, "MemTotal:"u8);

    /// <summary>Parses lines in the format "Key: number kB". Keys that the kernel does not provide are reported as missing.</summary>
    public override void Parse(ReadOnlySpan<byte> text, Span<long> values)
    {
        var total = ParseTotalBytes(text);
        if (total <= 0)
        {
            throw new InvalidDataException($"MemTotal not found in {procPath}/meminfo");
        }

        var guest = _guestReader?.Read();
        var free = ParseFreeBytes(text, "\nMemFree:"u8, total);
        var buffers = ParseBytes(text, "\nBuffers:"u8);
        var shared = ParseBytes(text, "\nShmem:"u8);
        var pageCache = ParseBytes(text, "\nCached:"u8);
        var available = ParseBytes(text, "\nMemAvailable:"u8);
        if (available == MetricValue.Missing)
        {
            // Kernels before 3.14 do not provide MemAvailable.
            available = ZeroIfMissing(free) + ZeroIfMissing(buffers) + ZeroIfMissing(pageCache) - ZeroIfMissing(shared);
        }

        if (guest is not null && GetGuestReclaimableBytes(text, guest.Value) is { } reclaimable)
        {
            available = Math.Min(total, ZeroIfMissing(free) + reclaimable);
        }

        available += Math.Clamp(GetReclaimableArcBytes(), 0, Math.Max(0, total - available));
        var unavailable = Math.Clamp(total - available, 0, total);
        var hugePages = Math.Min(ParseHugePageBytes(text), unavailable);
        var used = unavailable - hugePages;
        values[0] = total;
        values[1] = used;
        values[2] = free;
        values[3] = buffers;
        values[4] = Math.Max(0, total - unavailable - ZeroIfMissing(free) - ZeroIfMissing(buffers));
        values[5] = PermyriadMath.FromRatio(used, total - hugePages);
        values[6] = available;
        values[7] = guest?.Dirty ?? ParseBytes(text, "\nDirty:"u8);
        values[8] = shared;
        values[9] = guest?.ReclaimableSlab ?? ParseBytes(text, "\nSReclaimable:"u8);
        values[10] = guest?.UnreclaimableSlab ?? ParseBytes(text, "\nSUnreclaim:"u8);
        ParseSwap(text, guest, values[11..14]);
        values[14] = pageCache;
        values[15..].Fill(hugePages);

        // The series appears with the next sample, and then stays.
        _hasSeenHugePages |= hugePages > 0;
    }

    public override void Read(in CollectorTick tick)
    {
        if (tick.Number % ZfsDetectionIntervalTicks == 0)
        {
            _hasZfsArc = File.Exists(_arcStatsFile.Path) && !(_isVirtualized ??= IsMeminfoVirtualized());
        }

        _hasHugePages = _hasSeenHugePages;
        base.Read(tick);
    }

    public override void Dispose()
    {
        base.Dispose();
        _arcStatsFile.Dispose();
        _guestReader?.Dispose();
    }

    /// <summary>Returns 0 if the value has underflowed, which happens in lxcfs when a cgroup exceeds its limit.</summary>
    private static long ParseFreeBytes(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key, long total)
    {
        var free = ParseBytes(text, key);
        return free > total ? 0 : free;
    }

    private static void ParseSwap(ReadOnlySpan<byte> text, GuestMemory? guest, Span<long> values)
    {
        var total = ParseBytes(text, "\nSwapTotal:"u8);
        var used = total > 0 ? total - ZeroIfMissing(ParseFreeBytes(text, "\nSwapFree:"u8, total)) : MetricValue.Missing;

        // With cgroup v2, lxcfs reports no swap space before version 6.0. The limit can be on a parent cgroup, hidden from the guest.
        if (total <= 0 && guest is { SwapUsed: > 0 } swapping)
        {
            total = swapping.SwapLimit;
            used = swapping.SwapUsed;
        }

        values[0] = used;
        values[1] = total > 0 ? Math.Max(0, total - used) : MetricValue.Missing;
        values[2] = total > 0 ? PermyriadMath.FromRatio(Math.Min(used, total), total) : MetricValue.Missing;
    }

    /// <summary>Hugetlb covers all page sizes, and requires Linux 4.16. lxcfs shows the pool of the host.</summary>
    private long ParseHugePageBytes(ReadOnlySpan<byte> text)
    {
        var bytes = ParseBytes(text, "\nHugetlb:"u8);
        if (bytes == MetricValue.Missing)
        {
            var pages = KernelTextReader.FindNumber(text, "\nHugePages_Total:"u8);
            bytes = ZeroIfMissing(pages) * ZeroIfMissing(ParseBytes(text, "\nHugepagesize:"u8));
        }

        return bytes > 0 && _guestReader is null && !(_isVirtualized ??= IsMeminfoVirtualized()) ? bytes : 0;
    }

    /// <summary>
    /// Returns the ARC size minus c_min, the minimum size of the cache. Lines in arcstats have the format "name type value".
    /// </summary>
    private long GetReclaimableArcBytes()
    {
        if (!_hasZfsArc)
        {
            return 0;
        }

        try
        {
            var text = _arcStatsFile.Read();
            return ZeroIfMissing(KernelTextReader.FindNumber(text, "\nsize "u8, skipTokens: 1)) - ZeroIfMissing(
                KernelTextReader.FindNumber(text, "\nc_min "u8, skipTokens: 1));
        }
        catch (IOException)
        {
            _hasZfsArc = false; // The module was unloaded.
            return 0;
        }
    }

    /// <summary>The MemAvailable of lxcfs includes shared memory in version 5.0, and omits reclaimable slab before 6.0.4.</summary>
    private static long? GetGuestReclaimableBytes(ReadOnlySpan<byte> text, GuestMemory guest)
    {
        var active = ParseBytes(text, "\nActive(file):"u8);
        var inactive = ParseBytes(text, "\nInactive(file):"u8);
        if (active == MetricValue.Missing || inactive == MetricValue.Missing)
        {
            return null;
        }

        return active + inactive + ZeroIfMissing(guest.KernelCaches);
    }

    // lxcfs mounts a per-container file over /proc/meminfo, but arcstats still describes the host, so the ARC must be ignored.
    private bool IsMeminfoVirtualized()
    {
        using var mounts = new KernelFile($"{procPath}/self/mountinfo");
        return File.Exists(mounts.Path) && mounts.Read().IndexOf(" /proc/meminfo "u8) >= 0;
    }

    private static long ParseBytes(ReadOnlySpan<byte> text, ReadOnlySpan<byte> key) =>
        KernelTextReader.FindNumber(text, key) is >= 0 and var kib ? Math.Min(kib, long.MaxValue / 1024) * 1024 : MetricValue.Missing;

    private static long ZeroIfMissing(long value) => value == MetricValue.Missing ? 0 : value;

    private static MetricDescriptor CreateBytesGauge(string name, params ReadOnlySpan<(string Key, string Value)> attributes) =>
        MetricDescriptor.Of(name, "By", MetricKind.Gauge, 0, attributes);
}
