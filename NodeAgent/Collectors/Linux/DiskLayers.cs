namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Finds disks that do I/O of their own, so that a byte is counted once: in /sys/block/NAME they have a <c>device</c> and no
/// <c>slaves</c>. Device mapper, md, bcache, zvols, loop and RAM disks have none; what goes through them is I/O of disks below, or of none.
/// </summary>
/// <param name="by">How disks are named: <c>block</c>, or <c>dev/block</c> for their numbers, such as 8:0.</param>
internal sealed class DiskLayers(string sys, string by = "block")
{
    private readonly DeviceInfo<bool> _disks = new(name => IsDisk($"{sys}/{by}", name));

    /// <param name="major">Its driver, as far as such numbers are fixed (kernel: admin-guide/devices.txt).</param>
    public bool HasOwnTraffic(long major, ReadOnlySpan<byte> name) => major switch
    {
        1 or 7 or 9 or 147 or 230 => false, // RAM disks, loop, md, DRBD, and ZFS's volumes
        43 => true, // a disk on the network (nbd) has no device here
        _ => _disks.Of(name),
    };

    public void Forget() => _disks.Forget();

    private static bool IsDisk(string folder, string name)
    {
        if (!Directory.Exists(folder))
        {
            return true; // nothing is known
        }

        // cciss/c0d0 is listed there as cciss!c0d0. A name that is missing there is a partition.
        var at = $"{folder}/{name.Replace('/', '!')}";
        return Directory.Exists($"{at}/device") && !KernelFile.HasAny($"{at}/slaves", "*");
    }
}
