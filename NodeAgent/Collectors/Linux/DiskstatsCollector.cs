namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects reads, writes and busy time of whole disks from /proc/diskstats. See the kernel's admin-guide/iostats.</summary>
/// <remarks>
/// Partitions and virtual devices (see <see cref="PhysicalDiskFilter"/>) are excluded so that the sum over all devices equals the host
/// total. A disk is omitted until its first read or write since boot.
/// </remarks>
internal sealed class DiskstatsCollector(string procPath, string sysPath)
    : DeviceCollector("diskstats", $"{procPath}/diskstats", SystemMetrics.DiskSeriesCount + 1)
{
    // /proc/diskstats always uses 512-byte sectors, regardless of the disk's sector size.
    private const int SectorBytes = 512;

    private readonly PhysicalDiskFilter _diskFilter = new(sysPath);

    /// <summary>
    /// Parses /proc/diskstats and returns true if the disk list changed. Each line has the major number, minor number and name, followed by
    /// at least 11 counters. These are the operations, merges, sectors and milliseconds for reads and then writes, the in-flight count, the
    /// busy time and the weighted time. Newer kernels append discard and flush counters.
    /// </summary>
    public static bool Parse(ReadOnlySpan<byte> text, PhysicalDiskFilter diskFilter, DeviceTable devices)
    {
        devices.BeginRead();
        var lines = new KernelTextReader(text);
        while (lines.TryReadLine(out var line))
        {
            var major = line.ReadInt64();
            line.Skip(1);
            var name = line.ReadToken();
            if (name.IsEmpty || IsPartition(name, devices) || !diskFilter.IsPhysicalDisk(major, name) || IsDuplicateNvmePath(name, text))
            {
                continue;
            }

            var reads = line.ReadInt64();
            line.Skip(1);
            var sectorsRead = line.ReadInt64();
            var readMs = line.ReadInt64();
            var writes = line.ReadInt64();
            line.Skip(1);
            var sectorsWritten = line.ReadInt64();
            var writeMs = line.ReadInt64();
            line.Skip(1);
            var busyMs = line.ReadInt64();
            var weightedMs = line.ReadInt64();
            if (reads == 0 && writes == 0)
            {
                continue;
            }

            var row = devices.Add(name);
            row[0] = Math.Min(sectorsRead, long.MaxValue / SectorBytes) * SectorBytes;
            row[1] = Math.Min(sectorsWritten, long.MaxValue / SectorBytes) * SectorBytes;
            row[2] = reads;
            row[3] = writes;
            row[4] = readMs;
            row[5] = writeMs;
            row[6] = busyMs;
            row[7] = weightedMs;
        }

        return devices.EndRead();
    }

    protected override void ClearDeviceCache() => _diskFilter.ClearCache();

    protected override bool Parse(ReadOnlySpan<byte> text, DeviceTable devices) => Parse(text, _diskFilter, devices);

    // With NVMe multipath, nvme0c1n2 is one path to the disk nvme0n2. Since about Linux 6.2, the disk's counters include the I/O of its
    // paths. Older kernels count the I/O only on the paths.
    private static bool IsDuplicateNvmePath(ReadOnlySpan<byte> name, ReadOnlySpan<byte> text)
    {
        var controllerIndex = name.StartsWith("nvme"u8) ? name.IndexOf((byte)'c') : -1;
        if (controllerIndex < 0)
        {
            return false;
        }

        byte[] disk = [(byte)' ', .. name[..controllerIndex], .. name[name.LastIndexOf((byte)'n')..], (byte)' '];
        var offset = text.IndexOf(disk);
        if (offset < 0)
        {
            return false;
        }

        var counters = new KernelTextReader(text[(offset + disk.Length)..]);
        var reads = counters.ReadInt64();
        counters.Skip(3);
        return reads + counters.ReadInt64() > 0;
    }

    // A device such as sda1 or nvme0n1p2 is a partition only if its parent disk is listed before it. Some clouds expose xvda1 without xvda,
    // in which case it is a disk.
    private static bool IsPartition(ReadOnlySpan<byte> name, DeviceTable disks)
    {
        var parent = name.TrimEnd("0123456789"u8);
        if (parent.Length == name.Length || disks.Count == 0)
        {
            return false;
        }

        if (parent.Length > 1 && parent[^1] == 'p' && parent[^2] is >= (byte)'0' and <= (byte)'9')
        {
            parent = parent[..^1];
        }

        for (var d = 0; d < disks.Count; d++)
        {
            if (disks.GetRawName(d).SequenceEqual(parent))
            {
                return true;
            }
        }

        return false;
    }

    protected override IEnumerable<MetricDescriptor> CreateDescriptors(string device) => SystemMetrics.DescribeDisk(device)
        .Append(MetricDescriptor.Of("system.disk.weighted_io_time", "s", MetricKind.Counter, -3, ("device", device)));
}
