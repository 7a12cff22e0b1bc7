namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects space and inode usage with statvfs(3) for the local file systems selected by <see cref="MountTable"/>.</summary>
internal sealed class FilesystemCollector(string root) : ICollector
{
    private const int SeriesPerMount = 7;

    // Mounts rarely change, and the mount table is large on hosts with many containers.
    private const int MountRefreshIntervalTicks = 5;

    private readonly KernelFile _file = new($"{root}/proc/self/mountinfo");
    private byte[] _mountInfo = [];
    private List<Mount> _mounts = [];
    private List<BackgroundReader<FileSystemSize?>?> _backgroundReaders = [];
    private long[] _values = [];

    public string Name => "filesystem";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>
    /// Writes the used, available, reserved and total bytes, the utilization as computed by df(1), and the used and free inodes. Values are
    /// missing if the file system does not report blocks or inodes.
    /// </summary>
    public static void WriteUsage(in FileSystemSize size, Span<long> destination)
    {
        destination.Fill(MetricValue.Missing);
        if (size.Blocks > 0 && size.FreeBlocks <= size.Blocks && size.AvailableBlocks <= size.FreeBlocks)
        {
            var used = size.Blocks - size.FreeBlocks;
            destination[0] = used * size.BlockBytes;
            destination[1] = size.AvailableBlocks * size.BlockBytes;
            destination[2] = (size.FreeBlocks - size.AvailableBlocks) * size.BlockBytes;
            destination[3] = size.Blocks * size.BlockBytes;
            destination[4] = PermyriadMath.FromRatio(used, used + size.AvailableBlocks);
        }

        if (size.Inodes > 0 && size.FreeInodes <= size.Inodes)
        {
            destination[5] = size.Inodes - size.FreeInodes;
            destination[6] = size.FreeInodes;
        }
    }

    public void Read(in CollectorTick tick)
    {
        if (tick.Number % MountRefreshIntervalTicks == 0 || _mountInfo.Length == 0)
        {
            ReadMounts();
        }

        for (var m = 0; m < _mounts.Count; m++)
        {
            var destination = _values.AsSpan(m * SeriesPerMount, SeriesPerMount);
            if ((_backgroundReaders[m] is { } reader ? reader.GetLatest(tick.Number) : QuerySize(_mounts[m].Path)) is { } size)
            {
                WriteUsage(size, destination);
            }
            else
            {
                destination.Fill(MetricValue.Missing);
            }
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose() => _file.Dispose();

    // Disk usage changes slowly, so a 10-second interval is sufficient.
    private static BackgroundReader<FileSystemSize?> CreateBackgroundReader(byte[] path) =>
        new("statvfs", () => QuerySize(path), intervalTicks: 10, maxAgeTicks: 30);

    private static FileSystemSize? QuerySize(byte[] path) => NativeMethods.TryGetFileSystemSize(path, out var size) ? size : null;

    private void ReadMounts()
    {
        var mountInfo = _file.Read();
        if (mountInfo.SequenceEqual(_mountInfo))
        {
            return;
        }

        _mountInfo = mountInfo.ToArray();
        var mounts = MountTable.Parse(mountInfo, root);
        if (mounts
            .Select(m => (m.Mountpoint, m.Device, m.Type, m.CanBlockIndefinitely))
            .SequenceEqual(_mounts.Select(m => (m.Mountpoint, m.Device, m.Type, m.CanBlockIndefinitely))))
        {
            return;
        }

        _mounts = mounts;
        _backgroundReaders = [.. mounts.Select(m => m.CanBlockIndefinitely ? CreateBackgroundReader(m.Path) : null)];
        _values = new long[mounts.Count * SeriesPerMount];
        Descriptors = [.. mounts.SelectMany(CreateDescriptors)];
    }

    private static IEnumerable<MetricDescriptor> CreateDescriptors(Mount mount)
    {
        foreach (var state in new[] { "used", "free", "reserved" })
        {
            yield return CreateGauge("system.filesystem.usage", "By", 0, ("state", state));
        }

        yield return CreateGauge("system.filesystem.limit", "By", 0);
        yield return CreateGauge("system.filesystem.utilization", "1", -4);
        yield return CreateGauge("system.filesystem.inodes.usage", "{inode}", 0, ("state", "used"));
        yield return CreateGauge("system.filesystem.inodes.usage", "{inode}", 0, ("state", "free"));

        MetricDescriptor CreateGauge(
            string name, string unit, int scale, params ReadOnlySpan<(string Key, string Value)> extraAttributes) =>
                MetricDescriptor.Of(
                    name,
                    unit,
                    MetricKind.Gauge,
                    scale,
                    [("device", mount.Device), ("mountpoint", mount.Mountpoint), ("type", mount.Type), .. extraAttributes]);
    }
}
