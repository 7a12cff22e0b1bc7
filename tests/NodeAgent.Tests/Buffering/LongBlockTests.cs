using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Tests.Sampling;

namespace ClusterMonitor.NodeAgent.Tests.Buffering;

public sealed class LongBlockTests
{
    private static readonly MetricSchema Schema = Samples.CreateSchema();

    [Theory]
    [InlineData(new[] { 60 }, 60)]
    [InlineData(new[] { 60, 30 }, 30)]
    [InlineData(new[] { 60, 0 }, 10)]
    [InlineData(new[] { 3600 }, 60)]
    [InlineData(new[] { -1 }, 10)]
    public void Uses_the_shortest_length_that_a_seed_announced(int[] announced, int expected)
    {
        var outbox = CreateOutbox(new OutboxLimits(), announced);

        Add(outbox, 1, 180);

        Assert.All(outbox.Blocks, block => Assert.Equal(expected, block.Samples));
        Assert.Equal(180 / expected, outbox.Blocks.Count);
    }

    [Fact]
    public void Blocks_end_at_the_phase_of_the_node()
    {
        var outbox = CreateOutbox(new OutboxLimits(), 60);
        outbox.BlockPhase = 45;

        Add(outbox, 1, 180);

        Assert.Equal([15_000, 75_000, 135_000], outbox.Blocks.Select(block => block.LastMs));
    }

    [Fact]
    public void A_wide_node_keeps_the_default_length()
    {
        var outbox = CreateOutbox(new OutboxLimits(), 60);
        var schema = Samples.CreateSchema(BlockLength.MaxSeriesForLongBlocks + 1);

        foreach (var second in Enumerable.Range(1, 20))
        {
            outbox.Add(schema, new Sample(second * 1000L, new long[schema.Count], []));
        }

        Assert.Equal([10, 10], outbox.Blocks.Select(block => block.Samples));
    }

    [Fact]
    public void A_clock_jump_that_is_shorter_than_the_block_seals_it()
    {
        var outbox = CreateOutbox(new OutboxLimits(), 60);

        Add(outbox, 1, 5);
        Add(outbox, 20, 1);

        Assert.Equal(5, Assert.Single(outbox.Blocks).Samples);
    }

    [Fact]
    public void A_downsampled_block_covers_the_same_time_as_with_the_default_length()
    {
        var outbox = CreateOutbox(new OutboxLimits(MaxBytes: 12_000) { MinRetention = TimeSpan.FromDays(1) }, 60);

        for (var second = 1; outbox.Counters.DownsampledSamples == 0; second++)
        {
            Add(outbox, second, 1);
        }

        Assert.Equal((true, 360_000), (outbox.Blocks[0].IsDownsampled, outbox.Blocks[0].LastMs));
    }

    private static Outbox CreateOutbox(OutboxLimits limits, params int[] announcedSeconds)
    {
        var outbox = new Outbox(limits);
        foreach (var (index, seconds) in announcedSeconds.Index())
        {
            outbox.GetOrCreateCursor($"seed-{index}").BlockSeconds = seconds;
        }

        return outbox;
    }

    private static void Add(Outbox outbox, int firstSecond, int count)
    {
        foreach (var second in Enumerable.Range(firstSecond, count))
        {
            outbox.Add(Schema, Samples.CreateSample(second));
        }
    }
}
