namespace ClusterMonitor.NodeAgent.Tests;

public sealed class ReconnectPolicyTests
{
    private readonly TestClock _clock = new(DateTimeOffset.UnixEpoch);
    private readonly List<string> _ends = [];

    [Theory]
    [InlineData(UplinkReport.SeedReplaced)]
    [InlineData(UplinkReport.SeedEnded)]
    internal void A_seed_that_has_ended_ends_the_actor_system_at_once(UplinkReport report)
    {
        var patience = New();
        patience.Hear(UplinkReport.Accepted);
        Assert.False(patience.ClusterIsGone);
        patience.Hear(report);
        Assert.Single(_ends);
        Assert.True(patience.ClusterIsGone);
    }

    [Fact]
    public void A_seed_that_was_lost_for_a_minute_ends_it_and_one_that_comes_back_in_time_does_not()
    {
        var patience = New();
        patience.Hear(UplinkReport.Accepted);
        patience.Hear(UplinkReport.Lost);
        _clock.Advance(TimeSpan.FromSeconds(59));
        patience.Hear(UplinkReport.Unanswered);
        patience.Hear(UplinkReport.Accepted);
        _clock.Advance(TimeSpan.FromSeconds(59));
        patience.Hear(UplinkReport.Lost);
        patience.Hear(UplinkReport.Unanswered);
        Assert.Empty(_ends);
        _clock.Advance(TimeSpan.FromSeconds(61));
        patience.Hear(UplinkReport.Unanswered);
        Assert.Single(_ends);
    }

    [Fact]
    public void A_seed_that_never_answers_ends_it_after_a_minute_and_a_refusal_is_an_answer()
    {
        var (unheard, refused) = (New(), New());
        _clock.Advance(TimeSpan.FromSeconds(61));
        refused.Hear(UplinkReport.Refused);
        refused.Hear(UplinkReport.Unanswered);
        Assert.Empty(_ends);
        unheard.Hear(UplinkReport.Unanswered);
        Assert.Single(_ends);
    }

    [Fact]
    public void Pauses_grow_from_nothing_to_about_ten_seconds()
    {
        var backoff = new Backoff(new Random(1));
        var pauses = Enumerable.Range(0, 12).Select(_ => backoff.Next().TotalSeconds).ToList();
        Assert.Equal(0, pauses[0]);
        Assert.InRange(pauses[1], 0.4, 0.6);
        Assert.InRange(pauses[^1], 8, 12);
        backoff.Reset();
        Assert.Equal(TimeSpan.Zero, backoff.Next());
    }

    private ReconnectPolicy New() => new(_clock, _ends.Add);
}
