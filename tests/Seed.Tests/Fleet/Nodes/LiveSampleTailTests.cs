using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class LiveSampleTailTests
{
    private readonly LiveSampleTail _tail = new(budget: null);

    private void Add(long first, int count = 1, ulong incarnation = 7, MetricSchema? schema = null)
    {
        foreach (var s in NodeTestData.CreateSamples(first, count))
        {
            _tail.Add(new LiveSampleEntry(incarnation, schema ?? NodeTestData.Schema, s));
        }
    }

    [Fact]
    public void Removes_samples_that_are_covered_by_a_stored_block()
    {
        Add(0, 15);
        _tail.MarkStored(7, NodeTestData.T0, NodeTestData.T0 + 9_000);
        Add(5);

        Assert.Equal(NodeTestData.CreateSamples(10, 5).Select(s => s.TimeMs), _tail.ToArray().Select(e => e.TimeMs));
    }

    [Fact]
    public void Keeps_an_open_long_block_even_if_the_budget_is_exceeded()
    {
        var tail = new LiveSampleTail(new MemoryBudget(() => 0), blockSeconds: 60);

        foreach (var sample in NodeTestData.CreateSamples(0, 70))
        {
            tail.Add(new LiveSampleEntry(7, NodeTestData.Schema, sample));
        }

        Assert.Equal((70, null), (tail.Count, tail.Gap));
    }

    [Fact]
    public void Ignores_a_duplicate_sample()
    {
        Add(1);
        Add(1);
        Assert.Single(_tail.ToArray());
    }

    [Fact]
    public void Seals_the_remaining_samples_of_an_incarnation_losslessly()
    {
        Add(0, incarnation: 6);
        Add(1, 5);
        var block = Assert.Single(_tail.SealIntoBlocks("n1", 7));
        var samples = SampleBlock.Open(block.Block.Memory).ReadSamples();

        Assert.Equal((NodeTestData.T0 + 1000, NodeTestData.T0 + 5000, 5), (block.FirstMs, block.LastMs, block.Samples));
        Assert.Equal(NodeTestData.CreateSamples(1, 5).SelectMany(s => s.Values), samples.SelectMany(s => s.Values));
    }

    [Fact]
    public void Starts_a_new_block_on_a_schema_change_or_a_backward_clock_step()
    {
        var other = new MetricSchema(NodeTestData.Schema.Descriptors.Reverse());
        Add(10);
        Add(11, schema: other);
        Add(3, schema: other);

        Assert.Equal([1, 1, 1], _tail.SealIntoBlocks("n1", 7).Select(b => b.Samples));
        Assert.Empty(_tail.SealIntoBlocks("n1", 8));
    }

    [Fact]
    public void Retains_at_most_ten_minutes_of_samples()
    {
        Add(0, 1000);
        Assert.Equal(LiveSampleTail.MaxEntries, _tail.Count);
        Assert.Equal(NodeTestData.T0 + 999_000, _tail.ToArray()[^1].TimeMs);
    }

    [Fact]
    public void Tails_share_one_budget_and_record_what_they_drop()
    {
        var budget = new MemoryBudget(() => 100 * SampleSize.Estimate(NodeTestData.Schema.Count));
        LiveSampleTail[] tails = [new(budget), new(budget), new(budget), new(budget)];
        foreach (var sample in NodeTestData.CreateSamples(0, 300))
        {
            foreach (var tail in tails)
            {
                tail.Add(new LiveSampleEntry(7, NodeTestData.Schema, sample));
                Assert.False(budget.IsExceeded);
            }
        }

        Assert.All(tails, tail => Assert.Equal(25, tail.Count));
        Assert.All(tails, tail => Assert.Equal(new HistoryGap(NodeTestData.T0, NodeTestData.T0 + 274_000), tail.Gap));
    }
}
