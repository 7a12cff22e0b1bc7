namespace ClusterMonitor.NodeAgent.Collectors.Linux;

internal static class BlockDevices
{
    /// <summary>Returns the sysfs directory of the device that holds a file system, or null if there is none.</summary>
    /// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
    public static string? Find(string root, Mount mount)
    {
        // btrfs uses an anonymous device number, so look up the device by name. The name can be a symbolic link in /dev/disk.
        var name = Path.GetFileName(mount.Device);
        var targetName = Path.GetFileName(new FileInfo(root + mount.Device).LinkTarget) ?? name;
        string[] candidates = [$"{root}/sys/dev/block/{mount.DeviceNumber}", $"{root}/sys/class/block/{targetName}"];
        return Array.Find(candidates, Directory.Exists)
            ?? Sysfs.GetDirectories($"{root}/sys/block", "dm-*").FirstOrDefault(dm => KernelFile.ReadTextOrNull($"{dm}/dm/name") == name);
    }
}
