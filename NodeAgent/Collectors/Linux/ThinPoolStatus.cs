namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>The state of a thin pool. See admin-guide/device-mapper/thin-provisioning in the kernel documentation.</summary>
/// <param name="State">The health of the pool, or null if it is unknown. A full pool does not count as failed.</param>
internal sealed record ThinPoolStatus(string Name, HardwareState? State) : DeviceMapperStatus(ComponentType, Name, State)
{
    public const string ComponentType = "thin pool";

    /// <summary>Gets the share of the data blocks in use, in permyriad.</summary>
    public long DataUtilization { get; init; } = MetricValue.Missing;

    /// <summary>Gets the share of the metadata blocks in use, in permyriad.</summary>
    public long MetadataUtilization { get; init; } = MetricValue.Missing;

    /// <summary>
    /// Parses "TRANSACTION USED/TOTAL USED/TOTAL FLAGS", where metadata precedes data. Returns null if the status has a different format.
    /// </summary>
    public static ThinPoolStatus? Parse(string name, string[] fields) => fields switch
    {
        ["Fail" or "Error"] => new ThinPoolStatus(name, HardwareState.Failed),
        [_, var metadata, var data, .. var flags] =>
            new ThinPoolStatus(name, flags.Contains("needs_check") ? HardwareState.Failed : HardwareState.Good)
            {
                DataUtilization = ParseUtilization(data),
                MetadataUtilization = ParseUtilization(metadata),
            },
        _ => null,
    };

    public void AddTo(ReadingsBuilder readings)
    {
        readings.AddStatus(ComponentType, Name, "failed", State is { } state ? state == HardwareState.Failed : null);
        var isFull = Math.Max(DataUtilization, MetadataUtilization) > PoolThresholds.Full;
        readings.AddStatus(ComponentType, Name, "full", State is null ? null : isFull);
        readings.AddStatus(ComponentType, Name, "unknown", State is null && Error is null ? null : Error is not null);
        foreach (var (resource, value) in new[] { ("data", DataUtilization), ("metadata", MetadataUtilization) })
        {
            readings.AddGauge(
                "hw.thin_pool.utilization", "1", -4, value, ("type", ComponentType), ("device", Name), ("resource", resource));
        }
    }

    private static long ParseUtilization(string field) =>
        field.Split('/') is [var used, var total]
            ? PermyriadMath.FromRatio(long.Parse(used, CultureInfo.InvariantCulture), long.Parse(total, CultureInfo.InvariantCulture))
            : throw new FormatException($"unexpected block counts from dmsetup: {field}");
}
