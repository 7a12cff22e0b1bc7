using System.Buffers.Binary;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;

/// <summary>Reads /sys/fs/btrfs. See "Sysfs interface" in btrfs(5).</summary>
internal static class BtrfsSysfs
{
    /// <summary>Returns the directory of a file system, or null if it is not found.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static string? FindDirectory(string root, Mount mount)
    {
        var directories = Sysfs.GetDirectories($"{root}/sys/fs/btrfs", "*-*").ToList();
        if (BlockDevices.Find(root, mount) is { } device
            && directories.Find(directory => Directory.Exists($"{directory}/devices/{Path.GetFileName(device)}")) is { } match)
        {
            return match;
        }

        // After a disk is lost, the source in the mount table can be "<missing disk>".
        return !mount.CanBlockIndefinitely && NativeMethods.TryGetFileSystemSize(mount.Path, out var size)
            ? directories.Find(directory => MatchesId(Path.GetFileName(directory), size.Id))
            : null;
    }

    /// <summary>btrfs_statfs derives the low half of the ID in statvfs(3) from the first and third words of the UUID.</summary>
    public static bool MatchesId(string uuid, ulong id)
    {
        if (!Guid.TryParse(uuid, out var guid))
        {
            return false;
        }

        var bytes = guid.ToByteArray(bigEndian: true);
        var lowHalf = BinaryPrimitives.ReadUInt32BigEndian(bytes) ^ BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(8));
        return lowHalf == (id & uint.MaxValue);
    }

    /// <summary>
    /// Returns how long the current commit has been running, or 0 if there is none. The value is missing before Linux 6.17.
    /// </summary>
    public static long ReadCommitMilliseconds(string? directory)
    {
        var path = $"{directory}/commit_stats";
        if (directory is null || !File.Exists(path))
        {
            return MetricValue.Missing;
        }

        try
        {
            return KernelTextReader.FindNumber(KernelFile.ReadAllBytes(path), "cur_commit_ms "u8);
        }
        catch (IOException) when (!File.Exists(path))
        {
            return MetricValue.Missing; // The file system has just been unmounted.
        }
    }
}
