namespace ClusterMonitor.Seed.Alerts.Evaluation;

internal static class SeedMetrics
{
    /// <summary>Of a node: how far its clock is off, and how many of its collectors fail.</summary>
    public static MetricSchema OfNode { get; } = new(
    [
        MetricDescriptor.Of("monitor.clock.skew", "s", MetricKind.Gauge, -3),
        MetricDescriptor.Of("monitor.collectors.failed", "{collector}", MetricKind.Gauge, 0),
    ]);

    /// <summary>Metrics of the seed: use of the disk with its data, the delay of processing a sample, and database writes.</summary>
    public static MetricSchema OfSeed { get; } = new(
    [
        MetricDescriptor.Of("monitor.seed.disk.utilization", "1", MetricKind.Gauge, -4),
        MetricDescriptor.Of("monitor.seed.lag", "s", MetricKind.Gauge, -3),
        MetricDescriptor.Of("monitor.seed.database.up", "{database}", MetricKind.Gauge, 0),
    ]);

    public static Sample Node(long timeMs, long skewMs, int failedCollectors) => new(timeMs, [Math.Abs(skewMs), failedCollectors], []);

    /// <param name="diskUsed">0 to 1; NaN = not known.</param>
    /// <param name="lagMs">The longest that a sample took from the node's aggregate to the rules, in milliseconds.</param>
    public static Sample Seed(long timeMs, double diskUsed, long lagMs, bool isDatabaseUp) => new(
        timeMs, [double.IsNaN(diskUsed) ? MetricValue.Missing : (long)Math.Round(diskUsed * 10_000), lagMs, isDatabaseUp ? 1 : 0], []);
}
