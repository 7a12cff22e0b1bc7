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
        ["system", "linux", "psi", ..] when attributes.GetValueOrDefault("resource") == "memory" => AlertResource.Memory,
        ["system", "linux", "psi", ..] when attributes.GetValueOrDefault("resource") == "io" => AlertResource.Disk,
        ["system", "disk", ..] when attributes.GetValueOrDefault("direction") != "read" => AlertResource.Disk,
        ["system", "filesystem", "usage" or "utilization" or "inodes" or "metadata", ..] when IsOnBlockDevice(attributes) =>
            AlertResource.Disk,
        _ => AlertResource.None,
    };

    /// <summary>Control groups do not account for writes to tmpfs, ZFS or network file systems, whose source is not in /dev.</summary>
    private static bool IsOnBlockDevice(IReadOnlyDictionary<string, string> attributes) =>
        !attributes.TryGetValue("device", out var device) || device.StartsWith("/dev/", StringComparison.Ordinal);
}
