using ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Reports the recorded errors of ext4, the metadata usage of btrfs, and file systems that cannot be measured.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class FilesystemHealthCollector(string root, FilesystemCollector filesystems, HardwareInventory inventory)
    : LowFrequencyCollector("filesystem-health", 30)
{
    private const string DeniedType = "inaccessible";
    private const string UnreadableBtrfsType = "btrfs";

    protected override void Poll(ReadingsBuilder readings, long tick, TimeSpan elapsed)
    {
        foreach (var type in (string[])[DeniedType, UnreadableBtrfsType, BtrfsMonitor.ShutDownType])
        {
            inventory.RemoveAllExcept(type, filesystems.Mounts.Select(mount => mount.Mountpoint));
        }

        var errors = new List<CollectorError>();
        var deniedBefore = inventory.GetIds(DeniedType);
        foreach (var (index, mount) in filesystems.Mounts.Index())
        {
            (string, string)[] attributes = [("device", mount.Device), ("mountpoint", mount.Mountpoint), ("type", mount.Type)];

            // Container engines and desktops hide their mounts on purpose, and so do services with a private tmpfs, such as Ceph.
            var isDenied = filesystems.GetStatus(index) == MountStatus.Denied
                && mount is { IsTransient: false, IsPrivate: false, Type: not "tmpfs" };
            if (isDenied || deniedBefore.Contains(mount.Mountpoint))
            {
                var value = inventory.ShouldReport(DeniedType, mount.Mountpoint, isDenied) ? 1 : 0;
                readings.AddGauge("system.filesystem.denied", "1", 0, value, attributes);
            }

            if (filesystems.IsUnmeasured(index))
            {
                readings.AddGauge("system.filesystem.unmeasured", "1", 0, 1, attributes);
            }

            var btrfs = filesystems.GetBtrfsMonitor(index);
            if (filesystems.GetStatus(index) == MountStatus.Hung || btrfs?.Health == BtrfsHealth.Hung)
            {
                readings.AddGauge("system.filesystem.hung", "1", 0, 1, attributes);
            }

            if (ReadExt4ErrorCount(mount) is >= 0 and var errorCount)
            {
                readings.AddGauge("system.filesystem.recorded_errors", "{error}", 0, errorCount, attributes);
            }

            if (mount.Type == "btrfs")
            {
                var utilization = btrfs?.MetadataUtilization ?? MetricValue.Missing;
                readings.AddGauge("system.filesystem.metadata.utilization", "1", -4, utilization, attributes);
                if (btrfs is not null && GetBtrfsError(btrfs) is { } error)
                {
                    errors.Add(new($"btrfs on {mount.Mountpoint}", error));
                }
            }
        }

        SetErrors(errors);
    }

    private string? GetBtrfsError(BtrfsMonitor btrfs)
    {
        if (btrfs.HelperError is { } error)
        {
            return error;
        }

        var forgetCommand = $"`sudo clustermonitor agent hardware forget {ShellQuoting.QuoteIfNeeded(btrfs.Mount.Mountpoint)}`";
        if (btrfs is { Health: BtrfsHealth.Unknown, WasShutDown: true })
        {
            return $"cannot check whether it is still shut down; enable the btrfs helper task, or run {forgetCommand}";
        }

        // Treating a pending probe as healthy would undo `hardware forget`, and the accepted fault would be reported again.
        if (btrfs is { IsMetadataDenied: true, MetadataUtilization: null })
        {
            IsResponsePending = true;
            return null;
        }

        var isUnreadable = btrfs is { IsMetadataDenied: true, MetadataUtilization: MetricValue.Missing, Mount.IsTransient: false };
        if (!inventory.ShouldReport(UnreadableBtrfsType, btrfs.Mount.Mountpoint, isUnreadable))
        {
            return null;
        }

        return $"cannot measure metadata usage; make the mount point readable, enable the btrfs helper task, or run {forgetCommand}";
    }

    /// <summary>The count remains in the superblock until e2fsck has repaired the file system.</summary>
    private long ReadExt4ErrorCount(Mount mount) =>
        mount.Type is "ext2" or "ext3" or "ext4" && new FileInfo($"{root}/sys/dev/block/{mount.DeviceNumber}").LinkTarget is { } device
            ? Sysfs.ReadNumber($"{root}/sys/fs/ext4/{Path.GetFileName(device)}/errors_count")
            : MetricValue.Missing;
}
