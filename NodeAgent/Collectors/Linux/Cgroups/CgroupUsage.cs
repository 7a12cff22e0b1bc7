namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>
/// Use and limits of a cgroup, besides CPU. Times in microseconds, sizes in bytes; missing where the kernel doesn't count it.
/// </summary>
/// <param name="Throttled">Time in which it had to wait, as it had used up its share of CPU.</param>
/// <param name="Memory">Without what the kernel can take back at once: what <c>docker stats</c> shows.</param>
/// <param name="MemoryLimit">Missing: there is none.</param>
/// <param name="OomKills">Processes killed for want of memory.</param>
internal readonly record struct CgroupUsage(long Throttled, long Memory, long MemoryLimit, long Read, long Written, long OomKills)
{
    /// <summary>Version 1 shows the highest multiple of the page size, which varies, when there is no limit.</summary>
    private const long NoLimit = 1L << 62;

    public static CgroupUsage None { get; } = new(
        MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing, MetricValue.Missing);

    /// <summary>The memory in use without the file pages that nobody has touched for a while.</summary>
    /// <param name="stat">memory.stat.</param>
    /// <param name="key">Version 1 counts those of the groups below only in total_inactive_file.</param>
    public static long ParseMemory(ReadOnlySpan<byte> usage, ReadOnlySpan<byte> stat, ReadOnlySpan<byte> key)
    {
        if (usage.IsEmpty)
        {
            return MetricValue.Missing;
        }

        var all = new KernelText(usage).NextNumber();
        return Math.Max(0, all - Math.Max(0, KernelText.Find(stat, key)));
    }

    /// <summary>"max", or a number of bytes.</summary>
    public static long ParseLimit(ReadOnlySpan<byte> text) =>
        new KernelText(text).NextNumber() is > 0 and < NoLimit and var limit ? limit : MetricValue.Missing;

    /// <summary>Version 2: "8:0 rbytes=1 wbytes=2 rios=…" for each disk.</summary>
    /// <param name="disks">Bytes through a disk upon others would count twice.</param>
    public static (long Read, long Written) ParseIo(ReadOnlySpan<byte> text, DiskLayers disks)
    {
        var read = 0L;
        var written = 0L;
        var lines = new KernelText(text);
        while (lines.NextLine(out var line))
        {
            var disk = line.NextWord();
            if (IsCounted(disk, disks) && !line.Rest.IsEmpty)
            {
                read += Math.Max(0, KernelText.Find(line.Rest, "rbytes="u8));
                written += Math.Max(0, KernelText.Find(line.Rest, "wbytes="u8));
            }
        }

        return (read, written);
    }

    /// <summary>Version 1: "8:0 Read 1", "8:0 Write 2" and others for each disk, and "Total 3".</summary>
    public static (long Read, long Written) ParseFormerIo(ReadOnlySpan<byte> text, DiskLayers disks)
    {
        var read = 0L;
        var written = 0L;
        var lines = new KernelText(text);
        while (lines.NextLine(out var line))
        {
            var disk = line.NextWord();
            var what = line.NextWord();
            if (what.SequenceEqual("Read"u8) && IsCounted(disk, disks))
            {
                read += line.NextNumber();
            }
            else if (what.SequenceEqual("Write"u8) && IsCounted(disk, disks))
            {
                written += line.NextNumber();
            }
        }

        return (read, written);
    }

    private static bool IsCounted(ReadOnlySpan<byte> disk, DiskLayers disks) =>
        disk.IndexOf((byte)':') > 0 && disks.HasOwnTraffic(new KernelText(disk[..disk.IndexOf((byte)':')]).NextNumber(), disk);
}
