namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes.Volumes;

/// <summary>Defines the file system series of a volume claim, whose name takes the place of the mount point.</summary>
internal static class VolumeSeries
{
    private static readonly Column[] Columns =
    [
        new("system.filesystem.usage", "By", "used", usage => usage.UsedBytes),
        new("system.filesystem.usage", "By", "free", usage => usage.AvailableBytes),
        new("system.filesystem.usage", "By", "reserved", usage => Math.Max(0, usage.CapacityBytes - usage.UsableBytes)),
        new("system.filesystem.limit", "By", null, usage => usage.CapacityBytes),
        new("system.filesystem.utilization", "1", null, usage => PermyriadMath.FromRatio(usage.UsedBytes, usage.UsableBytes)),
        new("system.filesystem.inodes.usage", "{inode}", "used", usage => GetInodeValue(usage, usage.UsedInodes)),
        new("system.filesystem.inodes.usage", "{inode}", "free", usage => GetInodeValue(usage, usage.FreeInodes)),
        new("system.filesystem.inodes.utilization", "1", null,
            usage => GetInodeValue(usage, PermyriadMath.FromRatio(usage.UsedInodes, usage.Inodes))),
    ];

    public static IEnumerable<MetricDescriptor> CreateDescriptors(string claim, VolumeStatus volume)
    {
        var device = volume.IsNfs ? "NFS share" : "PersistentVolumeClaim";
        foreach (var column in Columns)
        {
            List<(string, string)> attributes =
                [("device", device), ("mountpoint", claim), ("namespace", claim.Split('/')[0]), ("type", "pvc")];
            if (column.State is { } state)
            {
                attributes.Add(("state", state));
            }

            yield return MetricDescriptor.Of(column.Metric, column.Unit, MetricKind.Gauge, column.Unit == "1" ? -4 : 0, [.. attributes]);
        }
    }

    public static IEnumerable<long> GetValues(VolumeStatus volume)
    {
        // NFS servers often report synthetic inode counts.
        var usage = volume is { IsNfs: true, Usage: { } share } ? share with { Inodes = 0 } : volume.Usage;
        return Columns.Select(column => usage is null ? MetricValue.Missing : column.GetValue(usage));
    }

    // Btrfs and CephFS have no inode limit. They report no inodes, or more free inodes than the total.
    private static long GetInodeValue(VolumeUsage usage, long value) =>
        usage.Inodes > 0 && usage.FreeInodes <= usage.Inodes ? value : MetricValue.Missing;

    private sealed record Column(string Metric, string Unit, string? State, Func<VolumeUsage, long> GetValue);
}
