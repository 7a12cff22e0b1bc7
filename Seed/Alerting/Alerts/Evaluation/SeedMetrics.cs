using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

internal static class SeedMetrics
{
    public const string LagMetric = "monitor.seed.lag";

    private const long RebootReportMs = 600_000;

    /// <summary>The per-node metrics computed by the seed.</summary>
    public static MetricSchema NodeSchema { get; } = new(
    [
        MetricDescriptor.Of("monitor.clock.skew", "s", MetricKind.Gauge, -3),
        MetricDescriptor.Of("monitor.collectors.failed", "{collector}", MetricKind.Gauge, 0),
        MetricDescriptor.Of(AlertFormatter.RebootMetric, "s", MetricKind.Gauge, -3),
    ]);

    /// <summary>The seed's own metrics, apart from those of <see cref="SeedProblemSeries"/>.</summary>
    public static MetricSchema SeedSchema { get; } = new(
    [
        MetricDescriptor.Of("monitor.seed.disk.utilization", "1", MetricKind.Gauge, -4),
        MetricDescriptor.Of(LagMetric, "s", MetricKind.Gauge, -3),
        MetricDescriptor.Of("monitor.seed.database.up", "{database}", MetricKind.Gauge, 0),
    ]);

    public static Sample CreateNodeSample(NodeEvaluationState node, NodeSampleReceived sampled, long nowMs)
    {
        var downtimeMs = node.UncleanReboot is { } reboot && Math.Abs(nowMs - reboot.TimeMs) < RebootReportMs
            ? reboot.ToMs - reboot.FromMs
            : 0;
        return new Sample(sampled.Sample.TimeMs, [Math.Abs(sampled.ClockSkewMs), node.FailedCollectors.Count, downtimeMs], []);
    }

    /// <param name="diskUsage">The used fraction of the disk, from 0 to 1, or NaN if unknown.</param>
    public static Sample CreateSeedSample(long timeMs, double diskUsage, long lagMs, bool? isDatabaseUp) => new(
        timeMs,
        [
            double.IsNaN(diskUsage) ? MetricValue.Missing : (long)Math.Round(diskUsage * 10_000),
            lagMs,
            isDatabaseUp is { } isUp ? (isUp ? 1 : 0) : MetricValue.Missing,
        ],
        []);
}
