namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class SequenceWatermarksTests
{
    private readonly SequenceWatermarks _marks = new(window: 4);

    [Fact]
    public void Blocks_are_stored_in_sequence_and_each_once()
    {
        Assert.Equal(BlockDecision.Store, _marks.Offer(7, 1));
        Assert.Equal(BlockDecision.InFlight, _marks.Offer(7, 1));
        Assert.Equal(BlockDecision.OutOfOrder, _marks.Offer(7, 3));
        Assert.Equal(BlockDecision.Store, _marks.Offer(7, 2));
        _marks.Stored(7, 1, 1000);
        Assert.Equal(BlockDecision.Acked, _marks.Offer(7, 1));
        Assert.Equal(1, _marks.Acked(7));
    }

    [Fact]
    public void No_more_than_the_window_is_in_flight()
    {
        var marks = new SequenceWatermarks(window: 2);
        Assert.Equal([BlockDecision.Store, BlockDecision.Store, BlockDecision.OutOfOrder], new[] { 1L, 2, 3 }.Select(n => marks.Offer(7, n)));
        marks.Stored(7, 1, 1000);
        Assert.Equal(BlockDecision.Store, marks.Offer(7, 3));
    }

    [Fact]
    public void What_the_agent_no_longer_has_is_passed_over()
    {
        _marks.Abandon(7, 40);
        Assert.Equal(BlockDecision.Store, _marks.Offer(7, 41));
        _marks.Abandon(7, 3);
        Assert.Equal(40, _marks.Acked(7));
    }

    [Fact]
    public void What_is_gone_for_good_is_not_acked_before_what_was_offered_ahead_of_it_is_stored()
    {
        Assert.Equal([BlockDecision.Store, BlockDecision.Store], new[] { 1L, 2 }.Select(n => _marks.Offer(7, n)));
        Assert.False(_marks.Skip(7, 3, 40)); // the third was lost on the way
        Assert.True(_marks.Skip(7, 2, 40));
        Assert.Equal(0, _marks.Acked(7));
        Assert.Equal(BlockDecision.Store, _marks.Offer(7, 41));

        _marks.Stored(7, 1, 1000);
        _marks.Stored(7, 2, 2000);
        Assert.Equal(2, _marks.Acked(7));
        _marks.Abandon(7, 40);
        Assert.Equal(40, _marks.Acked(7));
        Assert.Equal(
            [BlockDecision.Store, BlockDecision.Store, BlockDecision.Store, BlockDecision.OutOfOrder],
            new[] { 42L, 43, 44, 45 }.Select(n => _marks.Offer(7, n)));
    }

    [Fact]
    public void Marks_survive_a_snapshot_and_old_incarnations_are_forgotten()
    {
        for (var incarnation = 1UL; incarnation <= 20; incarnation++)
        {
            _marks.Stored(incarnation, (long)incarnation, 1000);
        }

        var again = new SequenceWatermarks(window: 4);
        again.Restore(_marks.All);

        Assert.Equal(16, again.All.Count());
        Assert.Equal(0, again.Acked(1));
        Assert.Equal(20, again.Acked(20));
        Assert.Equal(BlockDecision.Store, again.Offer(20, 21));
    }
}
