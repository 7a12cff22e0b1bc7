namespace ClusterMonitor.Seed.Fleet.Changes;

internal enum FaultKind
{
    Storage,

    /// <summary>A storage pool or the metadata of a file system is running out of space.</summary>
    PoolSpace,
    Link,
    Hardware,
    Collector,

    /// <summary>Pending updates, a pending reboot or an incorrect clock.</summary>
    Maintenance,
}

/// <summary>A problem that is independent of a node's load and therefore cannot be explained by busy workloads.</summary>
/// <param name="Device">The name of the affected device, or null if there is none.</param>
internal sealed record Fault(FaultKind Kind, string? Device, string? Mountpoint)
{
    /// <summary>Returns the fault that a series indicates, or null if any change on the node could have caused its alert.</summary>
    public static Fault? Find(string metric, IReadOnlyDictionary<string, string> attributes) =>
        GetKind(metric, attributes.GetValueOrDefault("type")) is { } kind
            ? new Fault(kind, attributes.GetValueOrDefault("device"), attributes.GetValueOrDefault("mountpoint"))
            : null;

    /// <summary>Returns true for a series of the affected device, a fault of the same subsystem, or writes that can fill a pool.</summary>
    public bool IsRelated(MetricDescriptor metric) => IsSameDevice(metric) || (Kind, GetKind(metric.Name, metric.Attribute("type"))) switch
    {
        (FaultKind.PoolSpace, null) => IsWrite(metric),
        (_, null) => false,
        (FaultKind.Storage or FaultKind.PoolSpace, var other) => other is FaultKind.Storage or FaultKind.PoolSpace,
        (FaultKind.Collector, var other) => other is FaultKind.Storage or FaultKind.Hardware,
        (_, var other) => other == Kind,
    };

    public bool IsRelated(ChangeEvent e) => e.Kind switch
    {
        ChangeEventKind.Reboot or ChangeEventKind.State or ChangeEventKind.Package or ChangeEventKind.Action => true,
        ChangeEventKind.Mark => true,
        ChangeEventKind.Mount => Kind is FaultKind.Storage or FaultKind.PoolSpace or FaultKind.Collector,
        ChangeEventKind.Job or ChangeEventKind.JobFailure => Kind == FaultKind.PoolSpace,

        // Services configure the network and the clock, and collectors query services such as the container engine.
        ChangeEventKind.Unit => Kind is FaultKind.Link or FaultKind.Collector or FaultKind.Maintenance,
        _ => false,
    };

    private static FaultKind? GetKind(string metric, string? type) => metric.Split('.') switch
    {
        ["system", "filesystem", "missing" or "error" or "hung" or "denied" or "read_only" or "forced_read_only" or "recorded_errors"] =>
            FaultKind.Storage,
        ["hw", "physical_disk" or "member", ..] => FaultKind.Storage,
        ["system", "filesystem", "metadata", ..] or ["hw", "pool" or "thin_pool", ..] => FaultKind.PoolSpace,
        ["hw", "network", "up"] or ["system", "network", "errors"] => FaultKind.Link,
        ["hw", "status" or "errors"] => GetComponentKind(type),
        ["hw", "battery" or "printer", ..] or ["system", "linux", "edac", ..] => FaultKind.Hardware,
        ["monitor", "collector" or "collectors" or "log_rule" or "series", ..] => FaultKind.Collector,
        ["system", "updates" or "reboot", ..] or ["monitor", "clock", ..] => FaultKind.Maintenance,
        _ => null,
    };

    private static FaultKind? GetComponentKind(string? type) => type switch
    {
        "disk" or "raid" or "pool" or "thin pool" or "multipath" or "snapshot" => FaultKind.Storage,
        "link" => FaultKind.Link,

        // Load can cause overheating.
        "temperature" => null,
        _ => FaultKind.Hardware,
    };

    private static bool IsWrite(MetricDescriptor metric) =>
        metric.Name.EndsWith(".disk.io", StringComparison.Ordinal) && metric.Attribute("direction") == "write";

    private bool IsSameDevice(MetricDescriptor metric)
    {
        if (Mountpoint is not null && metric.Attribute("mountpoint") == Mountpoint)
        {
            return true;
        }

        return Device is not null && metric.Attribute("device") is { } other
            && (other == Device || TopConsumers.IsOnDisk(Path.GetFileName(Device), other));
    }
}
