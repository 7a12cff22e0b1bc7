using ClusterMonitor.NodeAgent.Buffering;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

public sealed class ReadClockTests
{
    [Fact]
    [LinuxOnly]
    public async Task A_frequent_program_marks_the_sample_that_delivers_its_run()
    {
        using var harness = new CustomMetricsHarness { Time = new ManualTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1000)) };
        harness.WriteProgram("queue.30s.sh", "#!/bin/sh\necho 'queue 1'\necho 'shared{a=\"1\"} 1'");
        harness.WriteProgram("backup.1h.sh", "#!/bin/sh\necho 'backup 1'\necho 'shared{a=\"2\"} 1'");
        var collector = harness.CreateCollector();
        await collector.LoadAsync();
        using var set = harness.CreateSet(collector);

        var (schema, values, _) = set.Collect();
        var clock = Assert.Single(schema.Descriptors, ReadClocks.IsClock);
        Assert.Equal(ReadClocks.ForMetric("queue", TimeSpan.FromSeconds(30)), clock);
        Assert.Equal(1_000_000, values[schema.IndexOf(clock)]);
        Assert.Equal(MetricValue.Missing, set.Collect().Values[schema.IndexOf(clock)]);
    }

    [Fact]
    public void Downsampling_keeps_the_last_reading_with_its_time()
    {
        var polled = MetricDescriptor.Of("queue", "", MetricKind.Gauge, 0);
        var schema = new MetricSchema([polled with { Name = "load" }, polled, ReadClocks.ForMetric("queue", TimeSpan.FromSeconds(2))]);
        Sample[] samples =
        [
            new(1000, [10, 10, 500], []), new(2000, [10, 10, MetricValue.Missing], []),
            new(3000, [30, 30, 2500], []), new(4000, [30, 30, MetricValue.Missing], []),
        ];

        Assert.Equal([20, 30, 2500], Assert.Single(Downsampler.Downsample(schema, samples, 4)).Values);
        Assert.Equal(
            [20, 30, 2500, 20, 30, MetricValue.Missing], Downsampler.DownsampleAggregates(schema, samples).SelectMany(s => s.Values));
    }
}
