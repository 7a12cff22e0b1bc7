namespace ClusterMonitor.NodeAgent.Collectors.Linux;

internal enum WriteState
{
    Writable,
    ReadOnly,

    /// <summary>The file system was mounted writable, and the kernel stopped writes after an error.</summary>
    ForcedReadOnly,
}

/// <summary>
/// Determines whether and why a file system is read-only. The options of the agent's own mounts are not usable for this, because
/// ProtectSystem= and read-only container volumes set "ro" on mounts of writable file systems.
/// </summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class ReadOnlyDetector(string root)
{
    // Other file systems mark only the superblock as read-only for harmless reasons. ZFS does so when a dataset inherits readonly=on,
    // and ntfs3 when Windows is hibernated. XFS shuts down after an error instead.
    private static readonly string[] TypesThatStopWritesAfterErrors =
        ["ext2", "ext3", "ext4", "btrfs", "bcachefs", "f2fs", "vfat", "msdos", "exfat", "jfs", "nilfs2", "ocfs2", "reiserfs", "ubifs"];

    private readonly bool _hasEmergencyOption = KernelRelease.ReadRunning(root)?.IsAtLeast(6, 15) ?? false;

    public WriteState GetState(Mount mount)
    {
        var options = mount.SuperblockOptions.Split(',');
        if (options.Contains("emergency_ro"))
        {
            return WriteState.ForcedReadOnly;
        }

        if (options[0] == "ro")
        {
            if (!TypesThatStopWritesAfterErrors.Contains(mount.Type))
            {
                return WriteState.ReadOnly;
            }

            // After an error, the kernel changes only the superblock, whereas mount(8) also changes the mount.
            var modes = ReadHostMountModes(mount);
            var isMountedWritable = modes.Count > 0 ? modes.Contains("rw") : mount.IsMountedWritable;
            var isIntentional = !isMountedWritable || (modes.Contains("ro") && IsKnownToHaveNoErrors(mount));
            return isIntentional ? WriteState.ReadOnly : WriteState.ForcedReadOnly;
        }

        return mount.Type is "ext2" or "ext3" or "ext4"
            && (options.Contains("shutdown") || (!_hasEmergencyOption && HasFatalExt4Error(mount)))
            ? WriteState.ForcedReadOnly
            : WriteState.Writable;
    }

    /// <summary>Returns "ro" or "rw" for each mount of the file system outside the sandbox. Empty if hidepid hides PID 1.</summary>
    private List<string> ReadHostMountModes(Mount mount)
    {
        using var file = new KernelFile($"{root}/proc/1/mountinfo");
        if (!File.Exists(file.Path))
        {
            return [];
        }

        var modes = new List<string>();
        foreach (var line in Encoding.UTF8.GetString(file.Read()).Split('\n'))
        {
            if (line.Split(' ') is [_, _, var number, _, _, var options, ..] && number == mount.DeviceNumber)
            {
                modes.Add(options.Split(',')[0]);
            }
        }

        return modes;
    }

    /// <summary>Distinguishes an error from an intentional remount of one mount point, which also leaves the others "rw".</summary>
    private bool IsKnownToHaveNoErrors(Mount mount)
    {
        // ext4 counts its errors, but cannot record one on a write-protected device.
        var device = Path.GetFileName(new FileInfo($"{root}/sys/dev/block/{mount.DeviceNumber}").LinkTarget);
        return device is not null
            && Sysfs.ReadNumber($"{root}/sys/dev/block/{mount.DeviceNumber}/ro") != 1
            && Sysfs.ReadNumber($"{root}/sys/fs/ext4/{device}/errors_count") == 0;
    }

    /// <summary>
    /// Since commit d3476f3dad4a in Linux 6.12, which was backported to stable kernels, ext4 stops writes without setting "ro". Linux 6.15
    /// added "emergency_ro". In between, only the last error shows the state.
    /// </summary>
    private bool HasFatalExt4Error(Mount mount)
    {
        var device = Path.GetFileName(new FileInfo($"{root}/sys/dev/block/{mount.DeviceNumber}").LinkTarget);
        if (device is null || Sysfs.ReadNumber($"{root}/sys/fs/ext4/{device}/last_error_time") is not (> 0 and var errorTime))
        {
            return false;
        }

        // The error remains in the superblock until fsck repairs it. Unlike mountinfo, the options file includes the defaults.
        using var stat = new KernelFile($"{root}/proc/stat");
        using var options = new KernelFile($"{root}/proc/fs/ext4/{device}/options");
        var isJournalAborted = KernelFile.ReadTextOrNull($"{root}/sys/fs/ext4/{device}/last_error_func") == "ext4_journal_check_start";
        return errorTime >= KernelTextReader.FindNumber(stat.Read(), "\nbtime "u8)
            && (isJournalAborted || (File.Exists(options.Path) && options.Read().IndexOf("errors=remount-ro"u8) >= 0));
    }
}
