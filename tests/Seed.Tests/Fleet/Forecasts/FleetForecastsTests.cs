using ClusterMonitor.Seed.Fleet.Forecasts;

namespace ClusterMonitor.Seed.Tests.Fleet.Forecasts;

public sealed class FleetForecastsTests
{
    private const long MinuteMs = 60_000;

    private static readonly MetricSchema Schema = new([Describe("/", "ext4"), Describe("/data", "xfs"), Describe("/share", "nfs4")]);

    private readonly FleetForecasts _forecasts = new();

    [Fact]
    public void A_node_is_read_only_if_a_local_file_system_changes()
    {
        Add("a", 0, data: 0.5);
        Add("a", 10 * MinuteMs, data: 0.5, share: 0.9);
        Assert.Null(_forecasts.TryStartRead(0));

        Add("a", 11 * MinuteMs, data: 0.5001);
        Assert.Equal(["/", "/data"], _forecasts.TryStartRead(MinuteMs)!.Mountpoints);
        _forecasts.Complete("a", []);

        Add("a", 12 * MinuteMs, data: 0.5002);
        Assert.Null(_forecasts.TryStartRead(2 * MinuteMs));
    }

    [Fact]
    public void Reads_are_limited_and_start_with_the_node_that_used_most_of_its_free_space()
    {
        foreach (var (node, before, after) in new[] { ("slow", 0.1, 0.11), ("tight", 0.95, 0.96), ("fast", 0.1, 0.15) })
        {
            Add(node, 0, before);
            Add(node, MinuteMs, after);
        }

        Assert.Equal("tight", _forecasts.TryStartRead(0)!.NodeId);
        _forecasts.Complete("tight", []);
        Assert.Null(_forecasts.TryStartRead(FleetForecasts.ReadIntervalMs - 1));
        Assert.Equal("fast", _forecasts.TryStartRead(FleetForecasts.ReadIntervalMs)!.NodeId);
        Assert.Null(_forecasts.TryStartRead(MinuteMs));
    }

    [Fact]
    public void The_earliest_forecast_counts_down_and_ends_when_the_growth_stops()
    {
        var growth = new Growth(new(0, 0.5), new(MinuteMs, 0.6));
        Add("a", 0, data: 0.5);
        Add("a", MinuteMs, data: 0.6);
        Assert.NotNull(_forecasts.TryStartRead(0));
        _forecasts.Complete(
            "a", [new("/image", MinuteMs), new("/", 90 * MinuteMs) { Growth = growth }, new("/data", 5 * MinuteMs) { Growth = growth }]);

        var summary = Add("a", 2 * MinuteMs, data: 0.6);
        Assert.Equal(("/data", 180f), (summary.FillingMountpoint, summary.DiskFullInS));

        Assert.NotNull(_forecasts.TryStartRead(MinuteMs));
        _forecasts.Complete("a", [new("/data", 0)]);
        Assert.False(Add("a", 3 * MinuteMs, data: 0.6).HasDiskFullInS);
    }

    [Fact]
    public void A_failed_read_is_retried_until_the_node_is_removed()
    {
        Add("a", 0, data: 0.5);
        for (var minute = 1; minute <= 2; minute++)
        {
            Add("a", minute * MinuteMs, data: 0.6);
            Assert.NotNull(_forecasts.TryStartRead(minute * MinuteMs));
            _forecasts.Complete("a", trends: null);
        }

        Add("a", 3 * MinuteMs, data: 0.6);
        _forecasts.Remove("a");
        Assert.Null(_forecasts.TryStartRead(3 * MinuteMs));
    }

    private static MetricDescriptor Describe(string mountpoint, string type) =>
        MetricDescriptor.Of(SummaryColumn.Disk.Metric, "1", MetricKind.Gauge, -4, ("mountpoint", mountpoint), ("type", type));

    private NodeSummary Add(string node, long timeMs, double data, double share = 0.1)
    {
        var sample = new Sample(timeMs, [2000, (long)Math.Round(data * 10_000), (long)Math.Round(share * 10_000)], []);
        return _forecasts.Add(new NodeSampleReceived(node, 1, Schema, sample, new NodeSummary()));
    }
}
