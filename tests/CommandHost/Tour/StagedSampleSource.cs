using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Collectors;

namespace ClusterMonitor.CommandHost.Tour;

/// <summary>Reports constant values and rates. The data volume of the database is nearly full.</summary>
internal sealed class StagedSampleSource : ISampleSource
{
    private const long Gib = 1L << 30;

    private readonly List<(MetricDescriptor Metric, long Value)> _series = [];
    private readonly MetricSchema _schema;
    private long _sampleCount;

    public StagedSampleSource(string name)
    {
        var (cpu, memory, disk) = name switch
        {
            TourNodes.Database => (62, 78, 41),
            TourNodes.Cache => (11, 64, 18),
            TourNodes.Failing => (87, 55, 23),
            _ => (34, 46, 37),
        };
        AddRatio("system.cpu.utilization", cpu, ("state", "user"));
        AddRatio("system.cpu.utilization", 100 - cpu, ("state", "idle"));
        AddRatio("system.memory.utilization", memory, ("state", "used"));
        AddRatio("system.paging.utilization", 2, ("state", "used"));
        _series.Add((MetricDescriptor.Of("system.cpu.load_average.1m", "{thread}", MetricKind.Gauge, -2), cpu * 8));
        AddCounter("system.network.io", cpu * 41_000, ("device", "eth0"), ("direction", "receive"));
        AddCounter("system.network.io", cpu * 69_000, ("device", "eth0"), ("direction", "transmit"));
        AddFilesystem("/dev/vda1", "/", 80 * Gib, disk);
        if (name == TourNodes.Database)
        {
            AddFilesystem("/dev/mapper/data-postgresql", "/var/lib/postgresql", 500 * Gib, 93);
        }

        if (name == TourNodes.Cache)
        {
            AddRatio("application.up", 100, ("application", "kubernetes"), ("type", "kubernetes"));
        }

        _schema = new MetricSchema(_series.Select(series => series.Metric));
    }

    public IReadOnlyList<CollectorError> Failures => [];

    public CollectedValues Collect()
    {
        _sampleCount++;
        var values = _series.ToDictionary(s => s.Metric, s => s.Metric.Kind == MetricKind.Counter ? s.Value * _sampleCount : s.Value);
        return new CollectedValues(
            _schema,
            [.. _schema.Descriptors.Select(metric => values[metric])],
            [
                new ProcessSample(812, "postgres", 14_200, Gib, 1) { User = "postgres" },
                new ProcessSample(0, "nginx", 2100, 90 << 20, 5) { User = UserMetrics.SystemAccounts, Count = 5, IsMemoryEstimated = true },
            ]);
    }

    public void Dispose()
    {
    }

    private void AddRatio(string name, int percent, params (string, string)[] attributes) =>
        _series.Add((MetricDescriptor.Of(name, "1", MetricKind.Gauge, -2, attributes), percent));

    private void AddCounter(string name, long bytesPerSecond, params (string, string)[] attributes) =>
        _series.Add((MetricDescriptor.Of(name, "By", MetricKind.Counter, 0, attributes), bytesPerSecond));

    private void AddFilesystem(string device, string mountpoint, long size, int percent)
    {
        (string, string)[] attributes = [("device", device), ("mountpoint", mountpoint), ("type", "ext4")];
        AddRatio("system.filesystem.utilization", percent, attributes);
        foreach (var (state, share) in new[] { ("used", percent), ("free", 100 - percent) })
        {
            var metric = MetricDescriptor.Of("system.filesystem.usage", "By", MetricKind.Gauge, 0, [.. attributes, ("state", state)]);
            _series.Add((metric, size * share / 100));
        }
    }
}
