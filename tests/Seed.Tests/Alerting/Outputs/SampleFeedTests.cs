using ClusterMonitor.Seed.Alerting.Outputs;

namespace ClusterMonitor.Seed.Tests.Alerting.Outputs;

public sealed class SampleFeedTests
{
    private static readonly MetricDescriptor Io = MetricDescriptor.Of("system.disk.io", "By", MetricKind.Counter, 0, ("device", "sda"));
    private static readonly MetricDescriptor Load = MetricDescriptor.Of("system.cpu.load_average.1m", "{thread}", MetricKind.Gauge, -2);
    private static readonly MetricSchema Schema = new([Io, Load]);
    private static readonly MetricSchema ReorderedSchema = new([Load, Io]);

    private readonly OutputStateCache _source = new();

    [Fact]
    public async Task Buffers_one_minute_of_samples_and_counts_dropped_ones()
    {
        var feed = new SampleFeed(_source, TimeSpan.FromSeconds(10));
        for (var i = 1; i <= 10; i++)
        {
            PublishSample(i, Schema, [0, i * 100]);
            feed.Collect();
            feed.Collect(); // No new samples.
        }

        Assert.Equal(4, feed.DroppedCount);
        for (var i = 5; i <= 10; i++)
        {
            Assert.Equal(i, Assert.Single(await feed.PeekBatchAsync(default)).GetValue(1));
            Assert.Equal(i, Assert.Single(await feed.PeekBatchAsync(default)).GetValue(1)); // Repeats until completed.
            feed.CompleteBatch(isSent: i < 10);
        }

        Assert.Equal(5, feed.DroppedCount);
    }

    [Theory]
    [InlineData(1_000, 3_000, 1UL, 200.0)]
    [InlineData(1_000, 900, 1UL, double.NaN)] // Counter reset.
    [InlineData(1_000, 3_000, 2UL, double.NaN)] // Agent restart.
    [InlineData(long.MinValue, 3_000, 1UL, double.NaN)]
    [InlineData(1_000, long.MinValue, 1UL, double.NaN)]
    public async Task Computes_counter_rates_across_a_schema_change(long previous, long current, ulong incarnation, double rate)
    {
        var feed = new SampleFeed(_source, TimeSpan.FromSeconds(10));
        PublishSample(0, Schema, [previous, 1]);
        feed.Collect();
        await feed.PeekBatchAsync(default);
        feed.CompleteBatch();
        PublishSample(10, ReorderedSchema, [1, current], incarnation);
        feed.Collect();
        Assert.Equal(rate, Assert.Single(await feed.PeekBatchAsync(default)).GetValue(1));
    }

    private void PublishSample(int second, MetricSchema schema, long[] values, ulong incarnation = 1)
    {
        _source.Tell(new NodeStatusChanged("n-1", new NodeIdentity { Name = "web-1" }, null), null);
        _source.Tell(new NodeSampleReceived("n-1", incarnation, schema, new Sample(second * 1_000, values, []), new NodeSummary()), null);
    }
}
