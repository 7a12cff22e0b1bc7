namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Identifies physical disks so that I/O is counted only once. In /sys/block/NAME, a physical disk has a <c>device</c> entry and no
/// <c>slaves</c>. Device mapper, md, bcache, zvol, loop and RAM devices have no <c>device</c> entry, and any disk I/O they cause is counted
/// on the underlying disks.
/// </summary>
/// <param name="subdirectory">
/// The sysfs directory to search, either <c>block</c> for names or <c>dev/block</c> for device numbers such as 8:0.
/// </param>
internal sealed class PhysicalDiskFilter(string sysPath, string subdirectory = "block")
{
    private readonly DeviceInfoCache<bool> _isDiskCache = new(name => IsDisk($"{sysPath}/{subdirectory}", name));

    /// <param name="major">The major device number. Fixed assignments are listed in the kernel's admin-guide/devices.txt.</param>
    public bool IsPhysicalDisk(long major, ReadOnlySpan<byte> name) => major switch
    {
        1 or 7 or 9 or 147 or 230 => false, // RAM disk, loop, md, DRBD and ZFS volumes
        43 => true, // nbd disks have no device entry.
        _ => _isDiskCache.GetOrLoad(name),
    };

    public void ClearCache() => _isDiskCache.Clear();

    private static bool IsDisk(string directory, string name)
    {
        if (!Directory.Exists(directory))
        {
            return true; // If sysfs is unavailable, assume that the device is a physical disk.
        }

        // sysfs lists cciss/c0d0 as cciss!c0d0. A name that is not listed is a partition.
        var devicePath = $"{directory}/{name.Replace('/', '!')}";
        return Directory.Exists($"{devicePath}/device") && !KernelFile.HasEntries($"{devicePath}/slaves", "*");
    }
}
