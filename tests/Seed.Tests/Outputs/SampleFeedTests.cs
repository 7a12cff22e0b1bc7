using ClusterMonitor.Seed.Outputs;

namespace ClusterMonitor.Seed.Tests.Outputs;

public sealed class SampleFeedTests
{
    private static readonly MetricDescriptor s_io = MetricDescriptor.Of("system.disk.io", "By", MetricKind.Counter, 0, ("device", "sda"));
    private static readonly MetricDescriptor s_load = MetricDescriptor.Of("system.cpu.load_average.1m", "{thread}", MetricKind.Gauge, -2);
    private static readonly MetricSchema s_first = new([s_io, s_load]);
    private static readonly MetricSchema s_second = new([s_load, s_io]);

    private readonly OutputSource _source = new();

    [Fact]
    public async Task A_minute_waits_and_what_is_older_is_dropped_and_counted()
    {
        var feed = new SampleFeed(_source, TimeSpan.FromSeconds(10), TimeProvider.System);
        for (var i = 1; i <= 10; i++)
        {
            Take(i, s_first, [0, i * 100]);
            feed.Collect();
            feed.Collect(); // nothing is new
        }

        Assert.Equal(4, feed.Dropped);
        for (var i = 5; i <= 10; i++)
        {
            Assert.Equal(i, Assert.Single(await feed.NextAsync(default)).ValueOf(1));
            Assert.Equal(i, Assert.Single(await feed.NextAsync(default)).ValueOf(1)); // until it is done
            feed.Done(isSent: i < 10);
        }

        Assert.Equal(5, feed.Dropped);
    }

    [Theory]
    [InlineData(1_000, 3_000, 1UL, 200.0)]
    [InlineData(1_000, 900, 1UL, double.NaN)] // it started again from zero
    [InlineData(1_000, 3_000, 2UL, double.NaN)] // another process of the agent
    [InlineData(long.MinValue, 3_000, 1UL, double.NaN)]
    [InlineData(1_000, long.MinValue, 1UL, double.NaN)]
    public async Task A_counter_has_its_rate_also_when_the_columns_changed(long before, long now, ulong incarnation, double rate)
    {
        var feed = new SampleFeed(_source, TimeSpan.FromSeconds(10), TimeProvider.System);
        Take(0, s_first, [before, 1]);
        feed.Collect();
        await feed.NextAsync(default);
        feed.Done();
        Take(10, s_second, [1, now], incarnation);
        feed.Collect();
        Assert.Equal(rate, Assert.Single(await feed.NextAsync(default)).ValueOf(1));
    }

    private void Take(int second, MetricSchema schema, long[] values, ulong incarnation = 1)
    {
        _source.Tell(new NodeStatusChanged("n-1", new NodeIdentity { Name = "web-1" }, null), null);
        _source.Tell(new NodeSampled("n-1", incarnation, schema, new Sample(second * 1_000, values, []), new NodeVitals()), null);
    }
}
