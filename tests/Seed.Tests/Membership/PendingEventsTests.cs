using ClusterMonitor.Seed.Journal;

namespace ClusterMonitor.Seed.Tests.Membership;

public sealed class PendingEventsTests
{
    private static IReadOnlyList<IMessage> Events(params int[] times) => [.. times.Select(t => new SeedWatched { TimeMs = t })];

    private static IEnumerable<long> TimesOf(PendingEvents unwritten) => unwritten.All.Cast<SeedWatched>().Select(e => e.TimeMs);

    [Fact]
    public void A_journal_that_wrote_half_of_what_it_was_given_is_given_the_other_half()
    {
        var unwritten = new PendingEvents(100);
        unwritten.Written(40);
        Assert.Equal(41, unwritten.Add(Events(1, 2), null));
        Assert.Equal(43, unwritten.Add(Events(3, 4), null));

        // It failed; the next one found these.
        unwritten.Written(43);
        Assert.Equal([4], TimesOf(unwritten));
        Assert.Equal(44, unwritten.FirstSequenceNr);
        Assert.Equal(45, unwritten.Add(Events(5), null));
    }

    [Fact]
    public void What_waits_for_a_commit_is_done_once_and_only_when_all_of_it_is_committed()
    {
        var unwritten = new PendingEvents(100);
        var done = 0;
        unwritten.Add(Events(1, 2), () => done++);
        unwritten.Written(1);
        Assert.Equal(0, done);
        unwritten.Written(2);
        unwritten.Written(2);
        Assert.Equal(1, done);
        Assert.True(unwritten.IsEmpty);
    }

    [Fact]
    public void More_than_is_remembered_needs_the_whole_state_and_goes_on_behind_it()
    {
        var unwritten = new PendingEvents(3);
        unwritten.Written(10);
        unwritten.Add(Events(1, 2, 3), null);
        Assert.False(unwritten.Overflowed);
        unwritten.Add(Events(4), null);
        Assert.True(unwritten.Overflowed);
        unwritten.Add(Events(5), null);
        Assert.True(unwritten.IsEmpty);

        unwritten.Written(11);
        unwritten.StartAnew();
        Assert.Equal(12, unwritten.Add(Events(6), null));
        Assert.Equal([6], TimesOf(unwritten));
    }
}
