namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Shares equal descriptors between schemas. Hosts differ in a few devices, so most of their descriptors are the same. A descriptor
/// replaces the one in its slot, which bounds the cache without a lock.
/// </summary>
internal static class DescriptorCache
{
    private const int SlotCount = 4096;

    /// <summary>Limits the cache to 2 MiB.</summary>
    private const int MaxDescriptorBytes = 512;

    private static readonly MetricDescriptor?[] Slots = new MetricDescriptor[SlotCount];

    /// <summary>Returns an equal instance that may be shared.</summary>
    public static MetricDescriptor Share(MetricDescriptor descriptor)
    {
        // Program names keep changing, and would displace the descriptors that hosts have in common.
        if (ProgramMetrics.IsProgramMetric(descriptor.Name) || descriptor.Name == ProgramMetrics.MemoryEstimated)
        {
            return descriptor;
        }

        ref var slot = ref Slots[(uint)descriptor.GetHashCode() % SlotCount];
        if (Volatile.Read(ref slot) is { } cached && cached.Equals(descriptor))
        {
            return cached;
        }

        if (descriptor.EstimateBytes() <= MaxDescriptorBytes)
        {
            Volatile.Write(ref slot, descriptor);
        }

        return descriptor;
    }
}
