namespace ClusterMonitor.NodeAgent.Collectors.Linux.Btrfs;

/// <summary>Reads /sys/fs/btrfs. See "Sysfs interface" in btrfs(5).</summary>
internal static class BtrfsSysfs
{
    /// <summary>Returns the directory of a file system, or null if its device is not found.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static string? FindDirectory(string root, Mount mount) =>
        BlockDevices.Find(root, mount) is { } device
            ? Sysfs.GetDirectories($"{root}/sys/fs/btrfs", "*-*")
                .FirstOrDefault(directory => Directory.Exists($"{directory}/devices/{Path.GetFileName(device)}"))
            : null;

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
