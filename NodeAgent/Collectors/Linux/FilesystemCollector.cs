using ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Collects the usage and state of the file systems selected by <see cref="MountTable"/>. See statvfs(3).</summary>
internal sealed class FilesystemCollector : ICollector
{
    private const int UtilizationColumn = 4;
    private const int UsageSeriesCount = 8;
    private const int ErrorColumn = UsageSeriesCount;
    private const int ReadOnlyColumn = ErrorColumn + 1;
    private const int ForcedReadOnlyColumn = ReadOnlyColumn + 1;
    private const int SeriesPerMount = ForcedReadOnlyColumn + 1;

    // Mounts rarely change, and the mount table is large on hosts with many containers.
    private const int MountRefreshIntervalTicks = 5;

    // Some state changes do not appear in the agent's mount table.
    private const int StateRefreshIntervalTicks = 30;

    // Each share, and any other mount that can block, is read on its own thread.
    private const int MaxShares = 100;

    private static readonly CollectorError[] BlockedTableErrors = [new("mount table", "the read is blocked; a file system may be hung")];

    private readonly string _root;
    private readonly HardwareInventory _inventory;
    private readonly BlockingCallRunner _runner;
    private readonly KernelFile _file;
    private readonly MountTableReader _table;
    private readonly MountSizeReader _sizes;
    private readonly ReadOnlyDetector _readOnlyDetector;
    private readonly BtrfsProbe _btrfsProbe;
    private byte[] _mountInfo = [];
    private List<Mount> _mounts = [];
    private List<BtrfsMonitor?> _btrfsMonitors = [];
    private Dictionary<string, bool>? _allMountpoints;
    private CollectorError[] _limitErrors = [];
    private ulong?[] _ids = [];
    private long[] _values = [];

    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public FilesystemCollector(string root, HelperClient helper, HardwareInventory inventory, TimeProvider time)
    {
        _root = root;
        _inventory = inventory;
        _runner = new BlockingCallRunner("filesystem", time);
        _file = new KernelFile($"{root}/proc/self/mountinfo");
        _table = new MountTableReader(_runner, _file.Read);
        _sizes = new MountSizeReader(_runner, MountSizeReader.Query);
        _readOnlyDetector = new ReadOnlyDetector(root);
        _btrfsProbe = new BtrfsProbe(root, helper);
    }

    public string Name => "filesystem";

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors => _table.IsBlocked ? BlockedTableErrors : _limitErrors;

    /// <summary>Gets the monitored file systems as of the last <see cref="Read"/>.</summary>
    public IReadOnlyList<Mount> Mounts => _mounts;

    /// <summary>Returns all mount points, including unmonitored ones, and whether access to each of them can block.</summary>
    public Dictionary<string, bool> GetAllMountpoints() => _allMountpoints ??= MountTable.ParseMountpoints(_mountInfo, _root);

    public MountStatus GetStatus(int index) => _sizes[index].Status;

    /// <summary>Returns whether the mount with the specified index is not queried, denies access or reports no capacity.</summary>
    public bool IsUnmeasured(int index) =>
        _sizes[index] is { Status: MountStatus.Skipped or MountStatus.Denied } or { Status: MountStatus.Available, Size.Blocks: 0 };

    /// <summary>Returns the utilization of the mount with the specified index, in permyriad.</summary>
    public long GetUtilization(int index) => _values[(index * SeriesPerMount) + UtilizationColumn];

    /// <summary>Returns the monitor of the mount with the specified index, or null if it is not an accessible btrfs mount.</summary>
    public BtrfsMonitor? GetBtrfsMonitor(int index) => GetStatus(index) == MountStatus.Denied ? null : _btrfsMonitors[index];

    /// <summary>Returns the state of a btrfs file system, or null if it is not monitored.</summary>
    /// <param name="directory">The directory of the file system in /sys/fs/btrfs.</param>
    public (BtrfsHealth Health, long? MetadataUtilization)? GetBtrfsState(string directory)
    {
        var index = _btrfsMonitors.FindIndex(monitor => monitor?.SysfsDirectory == directory);
        if (index < 0 || GetBtrfsMonitor(index) is not { } monitor)
        {
            return null;
        }

        // An aborted transaction also stops all writes.
        var isAborted = _values[(index * SeriesPerMount) + ForcedReadOnlyColumn] == 1;
        return (isAborted ? BtrfsHealth.ShutDown : monitor.Health, monitor.MetadataUtilization);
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
            destination[UtilizationColumn] = PermyriadMath.FromRatio(used, used + size.AvailableBlocks);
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
        if (isRefreshDue && !_table.IsBlocked)
        {
            Array.Clear(_ids);
        }

        _sizes.Read(tick.Number);

        // The detector reads the mount table of another process, which would block as well.
        var isStateRefreshDue = (hasChanged || tick.Number % StateRefreshIntervalTicks == 0) && !_table.IsBlocked;
        for (var m = 0; m < _mounts.Count; m++)
        {
            var destination = _values.AsSpan(m * SeriesPerMount, SeriesPerMount);
            var (status, size) = _sizes[m];

            // After an unmount, the path belongs to the parent file system until the mount table is read again.
            _ids[m] ??= size.Blocks > 0 ? size.Id : null;
            WriteUsage((_ids[m] ?? size.Id) == size.Id ? size : default, destination[..UsageSeriesCount]);
            destination[ErrorColumn] = status switch
            {
                MountStatus.Available => _btrfsMonitors[m] is { } btrfs ? ReadError(btrfs, tick.Number) : 0,
                MountStatus.Failed or MountStatus.Hung => 1,
                _ => MetricValue.Missing,
            };
            if (isStateRefreshDue)
            {
                var state = _readOnlyDetector.GetState(_mounts[m]);
                destination[ReadOnlyColumn] = state == WriteState.Writable ? 0 : 1;
                destination[ForcedReadOnlyColumn] = state == WriteState.ForcedReadOnly ? 1 : 0;
            }
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose()
    {
        _file.Dispose();
        _runner.Dispose();
    }

    private static long ReadError(BtrfsMonitor btrfs, long tick)
    {
        btrfs.Update(tick);
        return btrfs.Health switch
        {
            BtrfsHealth.Healthy => 0,
            BtrfsHealth.Hung or BtrfsHealth.ShutDown => 1,

            // If the probe is disabled, rely on statvfs alone, as on kernels that cannot shut down btrfs.
            BtrfsHealth.Unknown when btrfs is { HelperError: null, WasShutDown: false } => 0,
            _ => MetricValue.Missing,
        };
    }

    /// <returns>True if the mount table changed.</returns>
    private bool ReadMounts(long tick)
    {
        _table.Refresh();
        if (_table.Content == _mountInfo)
        {
            return false;
        }

        _mountInfo = _table.Content;
        _allMountpoints = null;
        var mounts = MountTable.Parse(_mountInfo, _root);

        // The shares of a laptop hang whenever it leaves their network.
        if (mounts.Exists(m => m.IsShare) && PowerSupplyCollector.IsLaptop($"{_root}/sys"))
        {
            mounts = mounts.ConvertAll(m => m with { IsSkipped = m.IsShare });
        }

        var omittedShares = mounts.Where(m => !m.IsSkipped && m.CanBlockIndefinitely).OrderBy(m => m.IsShare).Skip(MaxShares).ToHashSet();
        mounts.RemoveAll(omittedShares.Contains);
        _limitErrors = omittedShares.Count == 0 ? [] : [new("network shares", $"{omittedShares.Count} omitted: the limit is {MaxShares}")];
        var hasSameSeries = mounts
            .Select(m => (m.Mountpoint, m.Device, m.Type, m.CanBlockIndefinitely))
            .SequenceEqual(_mounts.Select(m => (m.Mountpoint, m.Device, m.Type, m.CanBlockIndefinitely)));
        _mounts = mounts;
        _btrfsMonitors = mounts.ConvertAll(GetOrCreateBtrfsMonitor);
        _sizes.SetMounts(mounts, tick);
        if (hasSameSeries)
        {
            return true;
        }

        _ids = new ulong?[mounts.Count];
        _values = new long[mounts.Count * SeriesPerMount];
        Descriptors = [.. mounts.SelectMany(CreateDescriptors)];
        return true;
    }

    /// <summary>Reuses the existing monitor, because its probe may be blocked.</summary>
    private BtrfsMonitor? GetOrCreateBtrfsMonitor(Mount mount)
    {
        // The probes would keep an automount from expiring.
        if (mount.Type != "btrfs" || mount.IdleTimeoutSeconds > 0)
        {
            return null;
        }

        var monitor = _btrfsMonitors.Find(m => m?.Mount.Mountpoint == mount.Mountpoint && m.Mount.DeviceNumber == mount.DeviceNumber)
            ?? new BtrfsMonitor(_root, mount, _inventory, _btrfsProbe.Run);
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
}
