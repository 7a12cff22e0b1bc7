using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Tests.Storage;

public sealed class PendingEventBufferTests
{
    private static IReadOnlyList<IMessage> CreateEvents(params int[] times) =>
        [.. times.Select(t => new SeedLivenessMarker { TimeMs = t })];

    private static IEnumerable<long> GetTimestamps(PendingEventBuffer pending) =>
        pending.All.Cast<SeedLivenessMarker>().Select(e => e.TimeMs);

    [Fact]
    public void Continues_with_the_lower_sequence_numbers_of_a_journal_that_was_rolled_back()
    {
        var pending = new PendingEventBuffer(10);
        var isCommitted = false;
        pending.ContinueAfter(156);
        pending.Add([new SeedLivenessMarker()], () => isCommitted = true);

        pending.ContinueAfter(45);
        Assert.Equal((46, false), (pending.FirstSequenceNr, isCommitted));

        pending.ContinueAfter(46);
        Assert.True(pending.IsEmpty && isCommitted);
    }

    [Fact]
    public void Keeps_only_unwritten_events_after_a_partial_write()
    {
        var pending = new PendingEventBuffer(100);
        pending.MarkCommitted(40);
        Assert.Equal(41, pending.Add(CreateEvents(1, 2), null));
        Assert.Equal(43, pending.Add(CreateEvents(3, 4), null));

        // Simulates a failed write after which recovery finds events up to sequence number 43.
        pending.MarkCommitted(43);
        Assert.Equal([4], GetTimestamps(pending));
        Assert.Equal(44, pending.FirstSequenceNr);
        Assert.Equal(45, pending.Add(CreateEvents(5), null));
    }

    [Fact]
    public void Invokes_the_callback_once_after_all_of_its_events_are_committed()
    {
        var pending = new PendingEventBuffer(100);
        var callbackCount = 0;
        pending.Add(CreateEvents(1, 2), () => callbackCount++);
        pending.MarkCommitted(1);
        Assert.Equal(0, callbackCount);
        pending.MarkCommitted(2);
        pending.MarkCommitted(2);
        Assert.Equal(1, callbackCount);
        Assert.True(pending.IsEmpty);
    }

    [Fact]
    public void Discards_events_on_overflow_and_resumes_numbering_after_a_reset()
    {
        var pending = new PendingEventBuffer(3);
        pending.MarkCommitted(10);
        pending.Add(CreateEvents(1, 2, 3), null);
        Assert.False(pending.HasOverflowed);
        pending.Add(CreateEvents(4), null);
        Assert.True(pending.HasOverflowed);
        pending.Add(CreateEvents(5), null);
        Assert.True(pending.IsEmpty);

        pending.MarkCommitted(11);
        pending.ClearOverflow();
        Assert.Equal(12, pending.Add(CreateEvents(6), null));
        Assert.Equal([6], GetTimestamps(pending));
    }
}
