namespace ClusterMonitor.Seed.Tests.Nodes;

public sealed class SnapshotPolicyTests
{
    private readonly SnapshotPolicy _plan = new(every: 3);

    private void Store(int blocks, long firstMs = 1000)
    {
        for (var i = 0; i < blocks; i++)
        {
            _plan.NewestNr++;
            _plan.Stored(firstMs);
        }
    }

    [Fact]
    public void A_snapshot_is_due_after_so_many_blocks_and_not_while_one_is_saved()
    {
        Store(2);
        Assert.False(_plan.IsDue);
        Store(1);
        Assert.True(_plan.IsDue);
        _plan.Saving();
        Store(3);
        Assert.False(_plan.IsDue);
        _plan.Saved(3);
        Assert.True(_plan.IsDue);
    }

    [Fact]
    public void What_the_archive_wants_is_saved_at_once_and_also_when_an_older_snapshot_is_under_way()
    {
        Store(3);
        _plan.Saving();
        Store(1);
        _plan.Want(2000);
        _plan.Saved(3);
        Assert.False(_plan.HasAllWanted);
        Assert.True(_plan.IsDue);
        _plan.Saving();
        _plan.Saved(4);
        Assert.True(_plan.HasAllWanted);
    }

    [Fact]
    public void A_late_block_makes_an_archived_time_wanted_again()
    {
        _plan.Want(2000);
        _plan.Archived(2000);
        Assert.True(_plan.IsArchived(2000));
        Store(1, firstMs: 5000);
        Assert.True(_plan.IsArchived(2000));
        Store(1, firstMs: 1999);
        Assert.False(_plan.IsArchived(2000));
    }
}
