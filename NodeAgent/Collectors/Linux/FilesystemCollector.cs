using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects the usage and state of the file systems selected by <see cref="MountTable"/>. See statvfs(3).</summary>
internal sealed class FilesystemCollector(string root, HelperClient helper) : ICollector
{
    private const int UsageSeriesCount = 8;
    private const int ErrorColumn = UsageSeriesCount;
    private const int ReadOnlyColumn = ErrorColumn + 1;
    private const int ForcedReadOnlyColumn = ReadOnlyColumn + 1;
    private const int SeriesPerMount = ForcedReadOnlyColumn + 1;

    // Mounts rarely change, and the mount table is large on hosts with many containers.
    private const int MountRefreshIntervalTicks = 5;

    // Some state changes do not appear in the agent's mount table.
    private const int StateRefreshIntervalTicks = 30;

    private const int MaxBackgroundAgeTicks = 30;

    // Each share is read on its own thread.
    private const int MaxShares = 100;

    // See errno(3).
    private const int NoSuchFile = 2;
    private const int AccessDenied = 13;

    private readonly KernelFile _file = new($"{root}/proc/self/mountinfo");
    private readonly ReadOnlyDetector _readOnlyDetector = new(root);
    private readonly BtrfsProbe _btrfsProbe = new(root, helper);
    private byte[] _mountInfo = [];
    private List<Mount> _mounts = [];
    private List<BackgroundQuery?> _backgroundQueries = [];
    private List<BtrfsMonitor?> _btrfsMonitors = [];
    private Dictionary<string, bool>? _allMountpoints;
    private bool[] _isDenied = [];
    private ulong?[] _ids = [];
    private long[] _values = [];

    public string Name => "filesystem";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Errors { get; private set; } = [];

    /// <summary>Gets the monitored file systems as of the last <see cref="Read"/>.</summary>
    public IReadOnlyList<Mount> Mounts => _mounts;

    /// <summary>Returns all mount points, including unmonitored ones, and whether access to each of them can block.</summary>
    public Dictionary<string, bool> GetAllMountpoints() => _allMountpoints ??= MountTable.ParseMountpoints(_mountInfo, root);

    /// <summary>Returns whether the agent cannot enter a parent directory of the mount with the specified index.</summary>
    public bool IsDenied(int index) => _isDenied[index];

    /// <summary>Returns the monitor of the mount with the specified index, or null if it is not an accessible btrfs mount.</summary>
    public BtrfsMonitor? GetBtrfsMonitor(int index) => _isDenied[index] ? null : _btrfsMonitors[index];

    /// <summary>Returns the health of a btrfs file system, or null if it is not monitored. An aborted transaction is a failure.</summary>
    /// <param name="directory">The directory of the file system in /sys/fs/btrfs.</param>
    public BtrfsHealth? GetBtrfsHealth(string directory)
    {
        var index = _btrfsMonitors.FindIndex(monitor => monitor?.SysfsDirectory == directory);
        if (index < 0)
        {
            return null;
        }

        return _values[(index * SeriesPerMount) + ForcedReadOnlyColumn] == 1 ? BtrfsHealth.Failed : GetBtrfsMonitor(index)?.Health;
    }

    /// <summary>
    /// Writes the used, available, reserved and total bytes, the utilization as computed by df(1), the used and free inodes, and the share
    /// of used inodes. Values are missing if the file system does not report blocks or inodes.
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
            destination[7] = PermyriadMath.FromRatio(destination[5], size.Inodes);
        }
    }

    public void Read(in CollectorTick tick)
    {
        var isRefreshDue = tick.Number % MountRefreshIntervalTicks == 0 || _mountInfo.Length == 0;
        var hasChanged = isRefreshDue && ReadMounts(tick.Number);
        if (isRefreshDue)
        {
            Array.Clear(_ids);
        }

        for (var m = 0; m < _mounts.Count; m++)
        {
            var destination = _values.AsSpan(m * SeriesPerMount, SeriesPerMount);
            var result = _backgroundQueries[m]?.GetResult(tick.Number) ?? QuerySize(_mounts[m]);

            // After an unmount, the path belongs to the parent file system until the mount table is read again.
            _ids[m] ??= result.Size.Blocks > 0 ? result.Size.Id : null;
            WriteUsage((_ids[m] ?? result.Size.Id) == result.Size.Id ? result.Size : default, destination[..UsageSeriesCount]);
            destination[ErrorColumn] = result.Error == 0 && _btrfsMonitors[m] is { } btrfs ? ReadError(btrfs, tick.Number) : result.Error;
            _isDenied[m] = result.IsDenied;
            if (hasChanged || tick.Number % StateRefreshIntervalTicks == 0)
            {
                var state = _readOnlyDetector.GetState(_mounts[m]);
                destination[ReadOnlyColumn] = state == WriteState.Writable ? 0 : 1;
                destination[ForcedReadOnlyColumn] = state == WriteState.ForcedReadOnly ? 1 : 0;
            }
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose() => _file.Dispose();

    private static long ReadError(BtrfsMonitor btrfs, long tick)
    {
        btrfs.Update(tick);
        return btrfs.Health switch
        {
            BtrfsHealth.Healthy => 0,
            BtrfsHealth.Failed => 1,
            _ => MetricValue.Missing,
        };
    }

    private static QueryResult QuerySize(Mount mount)
    {
        // After an error, XFS shuts down instead of becoming read-only. It then fails other calls, but still answers statvfs.
        if (NativeMethods.TryGetFileSystemSize(mount.Path, out var size) && (mount.Type != "xfs" || NativeMethods.TryGetStatus(mount.Path)))
        {
            return new QueryResult(size, Error: 0);
        }

        // A missing path follows an unmount. Neither that nor a denied one is a fault of the file system.
        var errno = Marshal.GetLastPInvokeError();
        return new QueryResult(default, errno is NoSuchFile or AccessDenied ? MetricValue.Missing : 1, errno == AccessDenied);
    }

    /// <returns>True if the mount table changed.</returns>
    private bool ReadMounts(long tick)
    {
        var mountInfo = _file.Read();
        if (mountInfo.SequenceEqual(_mountInfo))
        {
            return false;
        }

        _mountInfo = mountInfo.ToArray();
        _allMountpoints = null;
        var mounts = MountTable.Parse(mountInfo, root);

        // The shares of a laptop hang whenever it leaves their network.
        if (mounts.Exists(m => m.IsShare) && PowerSupplyCollector.IsLaptop($"{root}/sys"))
        {
            mounts.RemoveAll(m => m.IsShare);
        }

        var omittedShares = mounts.Where(m => m.IsShare).Skip(MaxShares).ToHashSet();
        mounts.RemoveAll(omittedShares.Contains);
        Errors = omittedShares.Count == 0 ? [] : [$"network shares ({omittedShares.Count} omitted: the limit is {MaxShares})"];
        var hasSameSeries = mounts
            .Select(m => (m.Mountpoint, m.Device, m.Type, m.CanBlockIndefinitely))
            .SequenceEqual(_mounts.Select(m => (m.Mountpoint, m.Device, m.Type, m.CanBlockIndefinitely)));
        _mounts = mounts;
        _btrfsMonitors = mounts.ConvertAll(GetOrCreateBtrfsMonitor);
        if (hasSameSeries)
        {
            return true;
        }

        // A new query for a file system that hangs would block another thread.
        var existing = _backgroundQueries.OfType<BackgroundQuery>().ToDictionary(query => query.Key);
        _backgroundQueries = [.. mounts.Select(m => m.CanBlockIndefinitely
            ? existing.GetValueOrDefault((m.Mountpoint, m.DeviceNumber)) ?? new BackgroundQuery(m, tick)
            : null)];
        _isDenied = new bool[mounts.Count];
        _ids = new ulong?[mounts.Count];
        _values = new long[mounts.Count * SeriesPerMount];
        Descriptors = [.. mounts.SelectMany(CreateDescriptors)];
        return true;
    }

    /// <summary>Reuses the existing monitor, because it remembers a shutdown after a read-only remount.</summary>
    private BtrfsMonitor? GetOrCreateBtrfsMonitor(Mount mount)
    {
        if (mount.Type != "btrfs")
        {
            return null;
        }

        var monitor = _btrfsMonitors.Find(m => m?.Mount.Mountpoint == mount.Mountpoint && m.Mount.DeviceNumber == mount.DeviceNumber)
            ?? new BtrfsMonitor(root, mount, _btrfsProbe.Run);
        monitor.Mount = mount;
        return monitor;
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
        yield return CreateGauge("system.filesystem.inodes.utilization", "1", -4);
        yield return CreateGauge("system.filesystem.error", "1", 0);
        yield return CreateGauge("system.filesystem.read_only", "1", 0);
        yield return CreateGauge("system.filesystem.forced_read_only", "1", 0);

        MetricDescriptor CreateGauge(
            string name, string unit, int scale, params ReadOnlySpan<(string Key, string Value)> extraAttributes) =>
                MetricDescriptor.Of(
                    name,
                    unit,
                    MetricKind.Gauge,
                    scale,
                    [("device", mount.Device), ("mountpoint", mount.Mountpoint), ("type", mount.Type), .. extraAttributes]);
    }

    /// <param name="Error">The value of <c>system.filesystem.error</c>.</param>
    private readonly record struct QueryResult(FileSystemSize Size, long Error, bool IsDenied = false);

    /// <summary>Queries a file system that can block. No response for 30 s is an error.</summary>
    private sealed class BackgroundQuery(Mount mount, long startTick)
    {
        // Disk usage changes slowly, so a 10-second interval is sufficient.
        private readonly BackgroundReader<QueryResult?> _reader =
            new("statvfs", () => QuerySize(mount), intervalTicks: 10, MaxBackgroundAgeTicks);

        public (string Mountpoint, string DeviceNumber) Key => (mount.Mountpoint, mount.DeviceNumber);

        public QueryResult GetResult(long tick) =>
            _reader.GetLatest(tick) ?? new QueryResult(default, tick - startTick >= MaxBackgroundAgeTicks ? 1 : MetricValue.Missing);
    }
}
