namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Reports file systems that should be mounted but are not. Programs then write to the disk that holds the mount point, without an error.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ExpectedMountCollector(string root, FilesystemCollector filesystems, HardwareInventory inventory)
    : LowFrequencyCollector("mounts", 30)
{
    private const string FstabType = "fstab";
    private const string ManualType = "mount";

    // Snapshots and images are mounted for minutes or hours. One tick is one second.
    private const long PermanentAfterTicks = 24 * 3600;

    // The limit of the kernel. See path_resolution(7).
    private const int MaxLinks = 40;

    private Dictionary<string, long> _mountedSinceTicks = [];

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        // The file system collector reports a mount table that cannot be read.
        var mounted = filesystems.GetAllMountpoints();
        if (mounted.Count == 0)
        {
            return;
        }

        var entries = ReadFstab().Select(e => e with { Mountpoint = ResolveLinks(e.Mountpoint, mounted) }).ToList();
        var fstabPaths = entries.Select(entry => entry.Mountpoint).ToHashSet(StringComparer.Ordinal);
        if (!PowerSupplyCollector.IsLaptop($"{root}/sys"))
        {
            RememberOptionalMounts(entries.Where(entry => entry.IsOptional && mounted.ContainsKey(entry.Mountpoint)));
            RememberManualMounts(fstabPaths, tick);
        }

        inventory.RemoveAllExcept(FstabType, fstabPaths);
        inventory.RemoveAllExcept(ManualType, inventory.GetIds(ManualType).Except(fstabPaths));
        var required = entries.Where(entry => !entry.IsOptional).Select(entry => entry.Mountpoint);
        foreach (var path in required.Union(inventory.GetIds(FstabType)).Union(inventory.GetIds(ManualType)).Order(StringComparer.Ordinal))
        {
            var isMissing = inventory.ShouldReport(fstabPaths.Contains(path) ? FstabType : ManualType, path, !mounted.ContainsKey(path));
            readings.AddGauge("system.filesystem.missing", "1", 0, isMissing ? 1 : 0, ("mountpoint", path));
        }
    }

    private List<FstabEntry> ReadFstab()
    {
        using var file = new KernelFile($"{root}/etc/fstab", initialBufferSize: 1024);
        List<FstabEntry> entries = [];
        var isUnreadable = false;
        try
        {
            if (PathProbe.GetKind(file.Path) != PathKind.Missing)
            {
                entries = FstabReader.Parse(file.Read(), isContainer: File.Exists($"{root}/run/systemd/container"));
            }
        }
        catch (IOException)
        {
            isUnreadable = true;
        }

        SetError(inventory.ShouldReport("file", "/etc/fstab", isUnreadable)
            ? new("mounts", "cannot read /etc/fstab; make it readable, or run `clustermonitor agent hardware forget /etc/fstab`")
            : null);
        return entries;
    }

    private void RememberOptionalMounts(IEnumerable<FstabEntry> entries)
    {
        foreach (var entry in entries)
        {
            var mount = filesystems.Mounts.FirstOrDefault(m => m.Mountpoint == entry.Mountpoint);
            if (mount is null || !IsOnBlockDevice(mount) || IsOnFixedDisk(mount))
            {
                inventory.UpdateBestState(FstabType, entry.Mountpoint, 1);
            }
        }
    }

    private void RememberManualMounts(HashSet<string> fstabPaths, long tick)
    {
        var mounts = filesystems.Mounts
            .Where(m => m is { Mountpoint: not "/", IsTransient: false, IdleTimeoutSeconds: 0 } && !fstabPaths.Contains(m.Mountpoint))
            .ToList();
        _mountedSinceTicks = mounts.ToDictionary(m => m.Mountpoint, m => _mountedSinceTicks.GetValueOrDefault(m.Mountpoint, tick));
        foreach (var mount in mounts.Where(m => tick - _mountedSinceTicks[m.Mountpoint] >= PermanentAfterTicks))
        {
            if (IsOnBlockDevice(mount) && IsOnFixedDisk(mount))
            {
                inventory.UpdateBestState(ManualType, mount.Mountpoint, 1);
            }
        }
    }

    private static bool IsOnBlockDevice(Mount mount) => mount.Device.StartsWith("/dev/", StringComparison.Ordinal);

    /// <summary>Returns false if the device cannot be found, because it may have just been unplugged.</summary>
    private bool IsOnFixedDisk(Mount mount) => BlockDevices.Find(root, mount) is { } device && !IsRemovable(device);

    /// <summary>Returns true for a disk image, a USB disk, and a volume on top of either, such as an encrypted backup disk.</summary>
    private static bool IsRemovable(string device) => Sysfs.IsUsbDevice(device)
        || Directory.Exists($"{device}/loop")
        || Sysfs.GetDirectories($"{device}/slaves", "*").Any(IsRemovable);

    /// <summary>The kernel lists a mount under its real path, such as /var/home for /home on some distributions.</summary>
    /// <param name="mounted">The mount points, and whether each of them can block a lookup.</param>
    private string ResolveLinks(string path, Dictionary<string, bool> mounted)
    {
        var remaining = new Stack<string>(Enumerable.Reverse(path.Split('/')));
        var current = "/";
        var isRemote = false;
        var linkCount = 0;
        while (!mounted.ContainsKey(path) && remaining.TryPop(out var name))
        {
            var next = Path.GetFullPath(Path.Join(current, name));
            isRemote |= mounted.GetValueOrDefault(next);
            if (isRemote || new FileInfo(root + next).LinkTarget is not { } target || ++linkCount > MaxLinks)
            {
                current = next;
                continue;
            }

            if (target.StartsWith('/'))
            {
                current = "/";
            }

            foreach (var part in Enumerable.Reverse(target.Split('/')))
            {
                remaining.Push(part);
            }
        }

        return linkCount == 0 ? path : current;
    }
}
