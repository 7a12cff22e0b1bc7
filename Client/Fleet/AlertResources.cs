namespace ClusterMonitor.Client.Fleet;

/// <summary>A resource whose top consumers are listed with an alert.</summary>
internal enum AlertResource
{
    None,
    Memory,
    Disk,
}

internal static class AlertResources
{
    public static AlertResource Get(AlertInfo alert) => Get(alert.Metric, alert.Attributes);

    public static AlertResource Get(string metric, IReadOnlyDictionary<string, string> attributes) => metric.Split('.') switch
    {
        ["system", "memory" or "paging", ..] or ["system", "linux", "memory", ..] => AlertResource.Memory,
        ["program" or "user", "memory", ..] => AlertResource.Memory,
        ["system", "linux", "psi", ..] when attributes.GetValueOrDefault("resource") == "memory" => AlertResource.Memory,
        ["system", "linux", "psi", ..] when attributes.GetValueOrDefault("resource") == "io" => AlertResource.Disk,
        ["system", "disk", ..] when attributes.GetValueOrDefault("direction") != "read" => AlertResource.Disk,
        ["system", "filesystem", "usage" or "utilization" or "inodes" or "metadata", ..] => AlertResource.Disk,
        _ => AlertResource.None,
    };

    /// <summary>Returns the mount point if a series measures the space or inodes of a file system; otherwise, null.</summary>
    public static string? FindFullMountpoint(string metric, IReadOnlyDictionary<string, string> attributes) =>
        metric is "system.filesystem.usage" or "system.filesystem.utilization"
            or "system.filesystem.inodes.usage" or "system.filesystem.inodes.utilization"
            ? attributes.GetValueOrDefault("mountpoint")
            : null;

    /// <summary>Control groups do not account for writes to tmpfs, ZFS or network file systems, whose source is not in /dev.</summary>
    public static bool HasWriters(string metric, IReadOnlyDictionary<string, string> attributes) =>
        !metric.StartsWith("system.filesystem.", StringComparison.Ordinal)
        || !attributes.TryGetValue("device", out var device) || device.StartsWith("/dev/", StringComparison.Ordinal);
}
