namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Defines the metrics that are common to all operating systems.</summary>
internal static class SystemMetrics
{
    /// <summary>The number of series returned by <see cref="DescribeDisk"/>.</summary>
    public const int DiskSeriesCount = 7;

    /// <summary>The number of series returned by <see cref="DescribeNetwork"/>.</summary>
    public const int NetworkSeriesCount = 8;

    public static readonly MetricDescriptor Uptime = MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, -2);

    public static readonly MetricDescriptor ProcessCount = MetricDescriptor.Of("system.processes.count", "{process}", MetricKind.Gauge, 0);

    /// <param name="core">The core index, or null for the total across all cores.</param>
    public static MetricDescriptor DescribeCpu(int? core, string state) => core is { } coreIndex
        ? MetricDescriptor.Of(
            "system.cpu.utilization",
            "1",
            MetricKind.Gauge,
            -4,
            ("cpu", coreIndex.ToString(CultureInfo.InvariantCulture)),
            ("state", state))
        : MetricDescriptor.Of("system.cpu.utilization", "1", MetricKind.Gauge, -4, ("state", state));

    /// <summary>Describes the process count of a program referenced by an alert rule.</summary>
    public static MetricDescriptor DescribeWatchedProcess(string command) =>
        MetricDescriptor.Of("process.watched.count", "{process}", MetricKind.Gauge, 0, ("command", command));

    /// <summary>
    /// Describes the bytes, operations and operation time for reads and writes, followed by the busy time. Times are stored in
    /// milliseconds.
    /// </summary>
    public static IEnumerable<MetricDescriptor> DescribeDisk(string device)
    {
        foreach (var (name, unit, scale) in new[] { ("io", "By", 0), ("operations", "{operation}", 0), ("operation_time", "s", -3) })
        {
            yield return MetricDescriptor.Of(
                $"system.disk.{name}", unit, MetricKind.Counter, scale, ("device", device), ("direction", "read"));
            yield return MetricDescriptor.Of(
                $"system.disk.{name}", unit, MetricKind.Counter, scale, ("device", device), ("direction", "write"));
        }

        yield return MetricDescriptor.Of("system.disk.io_time", "s", MetricKind.Counter, -3, ("device", device));
    }

    /// <summary>Describes the bytes, packets, errors and drops, each for receive and transmit.</summary>
    public static IEnumerable<MetricDescriptor> DescribeNetwork(string device)
    {
        foreach (var (name, unit) in new[] { ("io", "By"), ("packets", "{packet}"), ("errors", "{error}"), ("dropped", "{packet}") })
        {
            yield return MetricDescriptor.Of(
                $"system.network.{name}", unit, MetricKind.Counter, 0, ("device", device), ("direction", "receive"));
            yield return MetricDescriptor.Of(
                $"system.network.{name}", unit, MetricKind.Counter, 0, ("device", device), ("direction", "transmit"));
        }
    }
}
