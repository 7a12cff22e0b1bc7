using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Tests.Sampling;
using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.NodeAgent.Tests.Buffering;

public sealed class OutboxTests
{
    private static readonly MetricSchema TwoMetricSchema = Samples.CreateSchema();

    [Fact]
    public void Seals_a_block_every_ten_samples_with_sequence_numbers_starting_at_one()
    {
        var outbox = new Outbox(new OutboxLimits());
        var sealResults = Enumerable.Range(1, 25).Select(s => outbox.Add(TwoMetricSchema, Samples.CreateSample(s))).ToList();
        Assert.Equal([10, 20], sealResults.Select((sealedOne, i) => (sealedOne, i)).Where(s => s.sealedOne).Select(s => s.i + 1));
        outbox.GetOrCreateCursor("s").BeginSession(0, 10);
        Assert.True(outbox.GetOrCreateCursor("s").TryGetNext(out var first));
        Assert.Equal((1, 1000, 10_000, 10), (first.Block!.Sequence, first.Block.FirstMs, first.Block.LastMs, first.Block.Samples));
        Assert.True(outbox.GetOrCreateCursor("s").TryGetNext(out var second));
        Assert.Equal(2, second.Block!.Sequence);
        Assert.False(outbox.GetOrCreateCursor("s").TryGetNext(out _));
    }

    [Fact]
    public void Seals_the_open_block_on_a_schema_change_clock_rollback_or_long_gap()
    {
        var outbox = new Outbox(new OutboxLimits());
        outbox.Add(TwoMetricSchema, Samples.CreateSample(100));
        Assert.True(outbox.Add(Samples.CreateSchema(2, "other"), Samples.CreateSample(101)));
        Assert.True(outbox.Add(Samples.CreateSchema(2, "other"), Samples.CreateSample(50)));
        Assert.True(outbox.Add(Samples.CreateSchema(2, "other"), Samples.CreateSample(500)));
        Assert.Equal(3, outbox.Counters.Blocks);
        var savedBlocks = outbox.CreateSnapshot().Blocks;
        Assert.Equal([(50_000, 50_000), (500_000, 500_000)], savedBlocks.TakeLast(2).Select(b => (b.FirstMs, b.LastMs)));
    }

    [Fact]
    public void Sends_only_during_a_session_and_within_the_window()
    {
        var outbox = CreateFilledOutbox(100);
        Assert.False(outbox.GetOrCreateCursor("s").TryGetNext(out _));
        outbox.GetOrCreateCursor("s").BeginSession(0, 3);
        Assert.Equal(3, Drain(outbox).Count);
        outbox.GetOrCreateCursor("s").Acknowledge(1);
        Assert.Equal([4L], Drain(outbox).Select(i => i.Block!.Sequence));
        outbox.GetOrCreateCursor("s").EndSession();
        outbox.GetOrCreateCursor("s").Acknowledge(4);
        Assert.False(outbox.GetOrCreateCursor("s").TryGetNext(out _));
    }

    [Fact]
    public void New_session_resends_from_the_first_uncommitted_block()
    {
        var outbox = CreateFilledOutbox(60);
        outbox.GetOrCreateCursor("s").BeginSession(0, 4);
        Drain(outbox);
        outbox.GetOrCreateCursor("s").BeginSession(2, 4);
        Assert.Equal([3L, 4L, 5L, 6L], Drain(outbox).Select(i => i.Block!.Sequence));
    }

    [Fact]
    public void Ack_of_discarded_blocks_by_a_new_seed_is_not_a_rollback()
    {
        var outbox = CreateFilledOutbox(50);
        outbox.GetOrCreateCursor("s").BeginSession(0, 2);
        Assert.Equal([1L, 2L], Drain(outbox).Select(i => i.Block!.Sequence));
        outbox.GetOrCreateCursor("s").Acknowledge(2);

        Assert.False(outbox.GetOrCreateCursor("new").IsRolledBack(2));
        Assert.True(outbox.GetOrCreateCursor("new").IsRolledBack(3));
    }

    [Fact]
    public void Ack_for_unsent_blocks_does_not_discard_them()
    {
        var outbox = CreateFilledOutbox(50);
        outbox.GetOrCreateCursor("s").BeginSession(999, 2);
        Assert.Equal([1L, 2L], Drain(outbox).Select(i => i.Block!.Sequence));
        outbox.GetOrCreateCursor("s").Acknowledge(5);
        Assert.Equal(3, outbox.Counters.Blocks);
    }

    [Fact]
    public void Full_outbox_downsamples_the_oldest_samples_and_counts_them()
    {
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 12_000, DownsampleBlockCount: 6));
        Fill(outbox, 1, 1000);
        var counters = outbox.Counters;
        Assert.InRange(counters.Bytes, 1, 12_000);
        Assert.True(counters.DownsampledSamples > 0);
        Assert.Equal(0, counters.DroppedSamples);

        outbox.GetOrCreateCursor("s").BeginSession(0, 1000);
        var items = Drain(outbox);
        var first = items.First(i => i.Block is not null).Block!;
        Assert.True(first.IsDownsampled);
        var averages = SampleBlock.Open(first.Bytes).ReadSamples();
        Assert.Equal([6, 100], averages[0].Values);
        Assert.Equal(10_000, averages[0].TimeMs);
        Assert.All(averages, m => Assert.Equal(SampleFlags.Thinned, m.Flags));

        // All 1000 seconds are present, either as raw samples or as ten-second averages.
        Assert.Equal(1000, items.Where(i => i.Block is not null).Sum(i => i.Block!.Samples * (i.Block.IsDownsampled ? 10 : 1)));
    }

    [Fact]
    public void Drops_the_oldest_samples_and_reports_the_count_when_downsampling_is_exhausted()
    {
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 3_000, DownsampleBlockCount: 2));
        Fill(outbox, 1, 5000);
        var counters = outbox.Counters;
        Assert.True(counters.DroppedSamples > 0);
        Assert.InRange(counters.Bytes, 1, 3_000);
        outbox.GetOrCreateCursor("s").BeginSession(0, 1000);
        var items = Drain(outbox);
        Assert.Equal(counters.DroppedSamples, items.Sum(i => i.AbandonedSamples));
        Assert.Equal(500, items[^1].Block!.Sequence);
    }

    [Fact]
    public void Previously_sent_blocks_are_never_downsampled()
    {
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 6_000, DownsampleBlockCount: 4));
        Fill(outbox, 1, 50);
        outbox.GetOrCreateCursor("s").BeginSession(0, 3);
        var sent = Drain(outbox).Select(i => i.Block!.Sequence).ToList();
        outbox.GetOrCreateCursor("s").EndSession();
        Fill(outbox, 51, 500);
        outbox.GetOrCreateCursor("s").BeginSession(0, 1000);
        var resent = Drain(outbox).Where(i => i.Block is not null).Select(i => i.Block!).ToList();
        Assert.All(resent.Where(b => sent.Contains(b.Sequence)), b => Assert.False(b.IsDownsampled));
        Assert.Equal(sent, resent.Select(b => b.Sequence).Take(3));
    }

    [Fact]
    public void Block_is_retained_until_every_remaining_seed_acknowledges_it()
    {
        var outbox = new Outbox(new OutboxLimits());
        var (a, b) = (outbox.GetOrCreateCursor("a"), outbox.GetOrCreateCursor("b"));
        Fill(outbox, 1, 50);
        a.BeginSession(0, 10);
        Assert.Equal(5, Drain(a).Count);
        a.Acknowledge(5);
        Assert.Equal((5, 0L), (outbox.Counters.Blocks, outbox.Counters.AckedSequence));
        b.BeginSession(0, 10);
        Assert.Equal([1L, 2, 3, 4, 5], Drain(b).Select(i => i.Block!.Sequence));
        b.Acknowledge(2);
        Assert.Equal(3, outbox.Counters.Blocks);
        Assert.False(a.TryGetNext(out _));

        outbox.RetainCursors(["a"]);
        Assert.Equal((0, 5L), (outbox.Counters.Blocks, outbox.Counters.AckedSequence));
    }

    [Fact]
    public void Downsampling_for_an_unavailable_seed_is_not_counted_when_another_seed_has_the_data()
    {
        var outbox = new Outbox(new OutboxLimits(MaxBytes: 6_000, DownsampleBlockCount: 4));
        var (available, unavailable) = (outbox.GetOrCreateCursor("here"), outbox.GetOrCreateCursor("away"));
        available.BeginSession(0, 1000);
        for (var s = 1; s <= 600; s += 10)
        {
            Fill(outbox, s, s + 9);
            Assert.Equal(1, Drain(available).Count(i => i.Block is { IsDownsampled: false }));
            available.Acknowledge(outbox.Counters.LastSequence);
        }

        Assert.Equal((0L, 0L), (outbox.Counters.DownsampledSamples, outbox.Counters.DroppedSamples));
        unavailable.BeginSession(0, 1000);
        var backlog = Drain(unavailable).Where(i => i.Block is not null).Select(i => i.Block!).ToList();
        Assert.True(backlog[0].IsDownsampled);
        Assert.Equal(600, backlog.Sum(b => b.Samples * (b.IsDownsampled ? 10 : 1)));
    }

    [Fact]
    public void Seed_receives_each_block_once_and_in_order_despite_link_failures()
    {
        Prop.ForAll(GenerateSteps().ToArbitrary(), steps =>
        {
            var outbox = new Outbox(new OutboxLimits(SamplesPerBlock: 2));
            var seed = new FakeSeed();
            var second = 0L;
            foreach (var step in steps)
            {
                ApplyStep(step, outbox, seed, ref second);
            }

            // Once the link is stable, all remaining blocks must arrive.
            outbox.Flush();
            outbox.GetOrCreateCursor("s").BeginSession(seed.Committed, 4);
            while (outbox.Counters.Blocks > 0)
            {
                foreach (var block in Drain(outbox))
                {
                    seed.Receive(block);
                }

                seed.Commit(int.MaxValue);
                outbox.GetOrCreateCursor("s").Acknowledge(seed.Committed);
            }

            Assert.Equal(Enumerable.Range(1, (int)second).Select(s => s * 1000L), seed.Times);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(300));
    }

    [Fact]
    public void Every_sample_in_a_full_outbox_is_delivered_downsampled_or_counted_as_dropped()
    {
        Prop.ForAll(GenerateSteps().ToArbitrary(), steps =>
        {
            var outbox = new Outbox(new OutboxLimits(SamplesPerBlock: 2, MaxBytes: 1600, DownsampleBlockCount: 3, DownsampleFactor: 2));
            var seed = new FakeSeed();
            var second = 0L;
            foreach (var step in steps.Concat(steps).Concat(steps))
            {
                ApplyStep(step, outbox, seed, ref second);
            }

            outbox.Flush();
            outbox.GetOrCreateCursor("s").BeginSession(seed.Committed, 1000);
            foreach (var block in Drain(outbox))
            {
                seed.Receive(block);
            }

            seed.Commit(int.MaxValue);
            outbox.GetOrCreateCursor("s").Acknowledge(seed.Committed);
            Assert.Equal(0, outbox.Counters.Blocks);
            Assert.Equal(seed.Times.Order(), seed.Times);
            Assert.Equal(seed.Times.Distinct().Count(), seed.Times.Count);

            // A dropped block may already have been committed if its acknowledgment was lost.
            var counters = outbox.Counters;
            Assert.InRange(seed.Times.Count, second - counters.DownsampledSamples - counters.DroppedSamples, second);
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(300));
    }

    private static void ApplyStep(Step step, Outbox outbox, FakeSeed seed, ref long second)
    {
        switch (step.Kind)
        {
            case 0:
                Fill(outbox, (int)second + 1, (int)second + step.Amount);
                second += step.Amount;
                break;
            case 1:
                outbox.GetOrCreateCursor("s").BeginSession(seed.Committed, step.Amount);

                // The seed commits every block that it receives; only the acknowledgment can be lost.
                seed.Commit(int.MaxValue);
                break;
            case 2:
                outbox.GetOrCreateCursor("s").EndSession();
                break;
            case 3:
                for (var i = 0; i < step.Amount && outbox.GetOrCreateCursor("s").TryGetNext(out var item); i++)
                {
                    seed.Receive(item);
                }

                break;
            case 4:
                // Simulate a block that is lost in transit when the link fails.
                outbox.GetOrCreateCursor("s").TryGetNext(out _);
                outbox.GetOrCreateCursor("s").EndSession();
                break;
            case 5:
                seed.Commit(step.Amount);
                break;
            default:
                outbox.GetOrCreateCursor("s").Acknowledge(seed.Committed);
                break;
        }
    }

    private static Gen<Step[]> GenerateSteps() =>
        (from kind in Gen.Choose(0, 6) from amount in Gen.Choose(1, 9) select new Step(kind, amount)).ArrayOf(60);

    private static void Fill(Outbox outbox, int from, int to)
    {
        for (var s = from; s <= to; s++)
        {
            outbox.Add(TwoMetricSchema, Samples.CreateSample(s));
        }
    }

    private static Outbox CreateFilledOutbox(int samples)
    {
        var outbox = new Outbox(new OutboxLimits());
        Fill(outbox, 1, samples);
        return outbox;
    }

    private static List<OutboxItem> Drain(Outbox outbox) => Drain(outbox.GetOrCreateCursor("s"));

    private static List<OutboxItem> Drain(OutboxCursor outbox)
    {
        var items = new List<OutboxItem>();
        while (outbox.TryGetNext(out var item))
        {
            items.Add(item);
        }

        return items;
    }

    private readonly record struct Step(int Kind, int Amount);

    /// <summary>Receives blocks as the protocol requires: in order, ignoring duplicates, and skipping abandoned sequence numbers.</summary>
    private sealed class FakeSeed
    {
        private readonly Queue<OutboxBlock> _received = new();
        private long _lastSequence;

        public long Committed { get; private set; }

        public List<long> Times { get; } = [];

        public void Receive(OutboxItem item)
        {
            if (item.Block is not { } block)
            {
                _lastSequence = Math.Max(_lastSequence, item.AbandonedUpTo);
                if (_received.Count == 0)
                {
                    Committed = Math.Max(Committed, _lastSequence);
                }
            }
            else if (block.Sequence == _lastSequence + 1)
            {
                _received.Enqueue(block);
                _lastSequence = block.Sequence;
            }
            else
            {
                Assert.True(
                    block.Sequence <= _lastSequence, $"Block {block.Sequence} skips ahead of the last sequence number {_lastSequence}.");
            }
        }

        public void Commit(int count)
        {
            for (; count > 0 && _received.TryDequeue(out var block); count--)
            {
                Times.AddRange(SampleBlock.Open(block.Bytes).Times);
                Committed = block.Sequence;
            }
        }
    }
}
