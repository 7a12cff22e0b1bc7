using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Tests.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Buffering;

/// <summary>Verifies that an agent retains at least one day of samples while no seed is reachable.</summary>
public sealed class OutboxRetentionTests
{
    private static readonly MetricSchema TwoMetricSchema = Samples.CreateSchema();

    [Fact]
    public void Downsamples_to_keep_the_retention_period_and_logs_the_resolution()
    {
        const int RetentionSeconds = 40_000;
        var logMessages = new List<string>();
        var limits = new OutboxLimits(MaxBytes: 12_000) { MinRetention = TimeSpan.FromSeconds(RetentionSeconds) };
        var outbox = new Outbox(limits) { Log = logMessages.Add };
        for (var s = 1; s <= 2 * RetentionSeconds; s++)
        {
            outbox.Add(TwoMetricSchema, Samples.CreateSample(s));
            if (s == RetentionSeconds - 10)
            {
                Assert.Equal(0, outbox.Counters.DroppedSamples);
            }
        }

        var blocks = outbox.CreateSnapshot().Blocks;
        Assert.InRange(outbox.Counters.Bytes, 1, 12_000);
        Assert.InRange(blocks[0].FirstMs, 0, (RetentionSeconds + 7200) * 1000L);
        Assert.Contains("10s averages", logMessages[0], StringComparison.Ordinal);
        Assert.Contains("to retain one day", logMessages[1], StringComparison.Ordinal);

        // Samples are kept in pairs ten seconds apart so that rates can be computed, and the block's time range matches its first and last
        // sample.
        var times = SampleBlock.Open(blocks[0].Bytes).ReadSamples().Select(m => m.TimeMs).ToList();
        Assert.Equal((blocks[0].FirstMs, blocks[0].LastMs), (times[0], times[^1]));
        Assert.All(times.Chunk(2), pair => Assert.Equal(10_000, pair[1] - pair[0]));
    }

    [Fact]
    public void Keeps_the_retention_period_when_devices_are_added_and_removed()
    {
        const int RetentionSeconds = 40_000;
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 150_000) { MinRetention = TimeSpan.FromSeconds(RetentionSeconds) });
        for (var minute = 0; minute < RetentionSeconds / 60; minute++)
        {
            var schema = new MetricSchema([.. TwoMetricSchema.Descriptors, CreateDeviceMetric(minute)]);
            for (var s = minute * 60; s < (minute + 1) * 60; s++)
            {
                outbox.Add(schema, Samples.CreateSample(s + 1, s, 10 * s, minute));
            }
        }

        Assert.Equal(0, outbox.Counters.DroppedSamples);
        Assert.InRange(outbox.Counters.Bytes, 1, 150_000);

        // Each device must retain its own values and contain none from another device.
        var blocks = outbox.CreateSnapshot().Blocks;
        foreach (var minute in new[] { 0, 17, 400 })
        {
            var device = CreateDeviceMetric(minute);
            var values = blocks
                .Where(b => b.Schema.ToSchema().IndexOf(device) >= 0)
                .SelectMany(b => SampleBlock.Open(b.Bytes).ReadSamples().Select(s => s.Values[b.Schema.ToSchema().IndexOf(device)]))
                .Distinct()
                .ToList();
            Assert.Contains(minute, values);
            Assert.Empty(values.Except([minute, MetricValue.Missing]));
        }

        static MetricDescriptor CreateDeviceMetric(int minute) => MetricDescriptor.Of($"veth{minute}", "1", MetricKind.Gauge, 0);
    }

    [Fact]
    public void One_day_of_120_metrics_at_full_resolution_fits_the_default_size_limit()
    {
        // The estimate of 1.3 bytes per value is an upper bound for a block of 120 metrics with its process table. Messages.Tests measures
        // 0.91 bytes per value.
        var schema = Samples.CreateSchema(1);
        var outbox = new Outbox(new OutboxLimits());
        outbox.Add(schema, Samples.CreateSample(1, 1));
        outbox.Flush();
        var overhead = outbox.Counters.Bytes;
        Assert.True((86_400 / 10) * (overhead + (long)(120 * 10 * 1.3)) < new OutboxLimits()
            .MaxBytes, "One day of samples exceeds the outbox capacity.");
    }
}
