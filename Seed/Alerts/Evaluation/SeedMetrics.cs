namespace ClusterMonitor.Seed.Alerts.Evaluation;

internal static class SeedMetrics
{
    /// <summary>The per-node metrics computed by the seed: clock skew and the number of failed collectors.</summary>
    public static MetricSchema NodeSchema { get; } = new(
    [
        MetricDescriptor.Of("monitor.clock.skew", "s", MetricKind.Gauge, -3),
        MetricDescriptor.Of("monitor.collectors.failed", "{collector}", MetricKind.Gauge, 0),
    ]);

    /// <summary>The seed's own metrics, apart from those of <see cref="SeedProblemSeries"/>.</summary>
    public static MetricSchema SeedSchema { get; } = new(
    [
        MetricDescriptor.Of("monitor.seed.disk.utilization", "1", MetricKind.Gauge, -4),
        MetricDescriptor.Of("monitor.seed.lag", "s", MetricKind.Gauge, -3),
        MetricDescriptor.Of("monitor.seed.database.up", "{database}", MetricKind.Gauge, 0),
    ]);

    public static Sample CreateNodeSample(long timeMs, long skewMs, int failedCollectors) =>
        new(timeMs, [Math.Abs(skewMs), failedCollectors], []);

    /// <param name="diskUsage">The used fraction of the disk, from 0 to 1, or NaN if unknown.</param>
    public static Sample CreateSeedSample(long timeMs, double diskUsage, long lagMs, bool isDatabaseUp) => new(
        timeMs,
        [
            double.IsNaN(diskUsage) ? MetricValue.Missing : (long)Math.Round(diskUsage * 10_000),
            lagMs,
            isDatabaseUp ? 1 : 0,
        ],
        []);
}
