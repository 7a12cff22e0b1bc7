namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// The resource usage and limits of a cgroup, excluding CPU time. Values that the kernel does not track are
/// <see cref="MetricValue.Missing"/>.
/// </summary>
/// <param name="ThrottledMicroseconds">The time spent throttled by the CPU quota.</param>
/// <param name="WorkingSetBytes">The memory usage excluding readily reclaimable cache, as shown by <c>docker stats</c>.</param>
/// <param name="MemoryLimitBytes">The memory limit, or <see cref="MetricValue.Missing"/> if there is no limit.</param>
/// <param name="OomKills">The number of OOM-killed processes.</param>
internal readonly record struct CgroupUsage(
    long ThrottledMicroseconds, long WorkingSetBytes, long MemoryLimitBytes, long BytesRead, long BytesWritten, long OomKills)
{
    /// <summary>cgroup v1 represents an unlimited value as the largest multiple of the page size, which varies by platform.</summary>
    private const long UnlimitedThreshold = 1L << 62;

    public static CgroupUsage None { get; } = new(
        MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing);

    /// <summary>Returns the memory usage minus inactive file pages.</summary>
    /// <param name="stat">The contents of memory.stat.</param>
    /// <param name="inactiveFileKey">
    /// The key for inactive file pages. In cgroup v1, only total_inactive_file includes child cgroups.
    /// </param>
    public static long ParseMemory(ReadOnlySpan<byte> usage, ReadOnlySpan<byte> stat, ReadOnlySpan<byte> inactiveFileKey)
    {
        if (usage.IsEmpty)
        {
            return MetricValue.Missing;
        }

        var totalBytes = new KernelTextReader(usage).ReadInt64();
        return Math.Max(0, totalBytes - Math.Max(0, KernelTextReader.FindNumber(stat, inactiveFileKey)));
    }

    /// <summary>Parses a limit in bytes. Returns <see cref="MetricValue.Missing"/> for "max" (unlimited).</summary>
    public static long ParseLimit(ReadOnlySpan<byte> text) =>
        new KernelTextReader(text).ReadInt64() is > 0 and < UnlimitedThreshold and var limit ? limit : MetricValue.Missing;

    /// <summary>Parses the cgroup v2 io.stat file, which has one line per disk, such as "8:0 rbytes=1 wbytes=2".</summary>
    /// <param name="disks">Used to exclude stacked devices, whose I/O would otherwise be counted twice.</param>
    public static (long Read, long Written) ParseIoV2(ReadOnlySpan<byte> text, PhysicalDiskFilter disks)
    {
        var read = 0L;
        var written = 0L;
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            var disk = line.ReadToken();
            if (IsPhysicalDisk(disk, disks) && !line.Remaining.IsEmpty)
            {
                read += Math.Max(0, KernelTextReader.FindNumber(line.Remaining, "rbytes="u8));
                written += Math.Max(0, KernelTextReader.FindNumber(line.Remaining, "wbytes="u8));
            }
        }

        return (read, written);
    }

    /// <summary>
    /// Parses cgroup v1 blkio statistics, which have lines such as "8:0 Read 1" and "8:0 Write 2" for each disk, followed by a total.
    /// </summary>
    public static (long Read, long Written) ParseIoV1(ReadOnlySpan<byte> text, PhysicalDiskFilter disks)
    {
        var read = 0L;
        var written = 0L;
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            var disk = line.ReadToken();
            var operation = line.ReadToken();
            if (operation.SequenceEqual("Read"u8) && IsPhysicalDisk(disk, disks))
            {
                read += line.ReadInt64();
            }
            else if (operation.SequenceEqual("Write"u8) && IsPhysicalDisk(disk, disks))
            {
                written += line.ReadInt64();
            }
        }

        return (read, written);
    }

    private static bool IsPhysicalDisk(ReadOnlySpan<byte> disk, PhysicalDiskFilter disks) =>
        disk.IndexOf((byte)':') > 0 && disks.IsPhysicalDisk(new KernelTextReader(disk[..disk.IndexOf((byte)':')]).ReadInt64(), disk);
}
