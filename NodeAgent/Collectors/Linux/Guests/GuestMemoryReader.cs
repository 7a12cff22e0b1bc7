using ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Guests;

/// <summary>The values that lxcfs omits or prints as 0, in bytes. An unknown value is <see cref="MetricValue.Missing"/>.</summary>
/// <param name="KernelCaches">The kernel memory that counts as available.</param>
internal readonly record struct GuestMemory(
    long KernelCaches, long Dirty, long ReclaimableSlab, long UnreclaimableSlab, long SwapUsed, long SwapLimit);

/// <summary>Reads the root cgroup of an LXC guest. See admin-guide/cgroup-v2 in the kernel documentation.</summary>
internal sealed class GuestMemoryReader(CgroupTree cgroups) : IDisposable
{
    private readonly KernelFile? _stat = Find(cgroups, "memory.stat");
    private readonly KernelFile? _kernelUsage = Find(cgroups, "memory.kmem.usage_in_bytes");
    private readonly KernelFile? _swapUsage = Find(cgroups, "memory.swap.current");
    private readonly KernelFile? _swapLimit = Find(cgroups, "memory.swap.max");

    public GuestMemory Read()
    {
        var stat = _stat is null ? [] : _stat.Read();
        var slab = KernelTextReader.FindNumber(stat, "\nslab_reclaimable "u8);

        // Cgroup v1 only reports the total kernel memory. If that is large, it mostly consists of reclaimable caches.
        return new GuestMemory(
            KernelCaches: cgroups.IsV2 ? slab : ReadNumber(_kernelUsage),
            Dirty: KernelTextReader.FindNumber(stat, cgroups.IsV2 ? "\nfile_dirty "u8 : "\ntotal_dirty "u8),
            ReclaimableSlab: slab,
            UnreclaimableSlab: KernelTextReader.FindNumber(stat, "\nslab_unreclaimable "u8),
            SwapUsed: ReadNumber(_swapUsage),
            SwapLimit: ReadNumber(_swapLimit));
    }

    public void Dispose()
    {
        _stat?.Dispose();
        _kernelUsage?.Dispose();
        _swapUsage?.Dispose();
        _swapLimit?.Dispose();
    }

    private static KernelFile? Find(CgroupTree cgroups, string name)
    {
        var path = cgroups.GetDirectory("", "memory") + name;
        return File.Exists(path) ? new KernelFile(path) : null;
    }

    /// <summary>Returns <see cref="MetricValue.Missing"/> if the file does not exist or contains "max".</summary>
    private static long ReadNumber(KernelFile? file) =>
        file is not null && file.Read() is [>= (byte)'0' and <= (byte)'9', ..] text
            ? new KernelTextReader(text).ReadInt64()
            : MetricValue.Missing;
}
