using ClusterMonitor.Seed.Alerting.Checks.Quorum;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

/// <summary>Tests the reported start time of a check's state. The probe interval is 10 seconds.</summary>
public sealed class StateStartFinderTests
{
    private const long MinuteMs = 60_000;
    private const string Shop = "shop { http = \"https://shop.example/\", retries = 1 }";

    private readonly ChecksScenario _scenario = new ChecksScenario(Shop, "a").ProbeSuccessfully(2);

    private long SinceMs => _scenario.Shop.ToInfo(_scenario.Now.WallMs, [], includeHistory: false).Standing.SinceMs;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Restarts_do_not_change_the_time(bool isDown, bool useSnapshot)
    {
        Probe(isDown);
        var expectedMs = _scenario.Shop.History.Transitions[^1].TimeMs;

        for (var i = 0; i < 2; i++)
        {
            Restart(5 * MinuteMs, useSnapshot);
            Probe(isDown);
        }

        Assert.Equal(isDown ? AvailabilityDown : AvailabilityUp, _scenario.State);
        Assert.Equal(expectedMs, SinceMs);
        Assert.Equal(expectedMs, _scenario.Shop.ToState().SinceMs);
        Assert.Equal(expectedMs, _scenario.Shop.ToStateAt(_scenario.Now.WallMs).SinceMs);
    }

    [Theory]
    [InlineData(false, 61 * MinuteMs, false)]
    [InlineData(true, 61 * MinuteMs, true)]
    [InlineData(true, 5 * MinuteMs, false)]
    public void The_time_is_unknown_after_a_long_gap_or_an_unobserved_recovery(bool wasDown, long offlineMs, bool isDown)
    {
        Probe(wasDown);
        Restart(offlineMs);
        Probe(isDown);

        Assert.Equal(0, SinceMs);
    }

    [Fact]
    public void A_recovery_during_a_quick_restart_has_the_time_of_the_first_result()
    {
        Probe(isDown: true);
        Restart(5_000).ProbeSuccessfully();

        Assert.Equal(_scenario.Now.WallMs, SinceMs);
    }

    [Fact]
    public void An_outage_that_starts_in_a_gap_has_the_time_of_the_first_failed_probe()
    {
        var firstFailureMs = Restart(5 * MinuteMs).Fail(1).Now.WallMs;
        _scenario.Fail(2);

        Assert.Equal(firstFailureMs, SinceMs);
    }

    [Fact]
    public void A_check_is_up_since_the_end_of_an_outage_that_the_seed_missed()
    {
        var stoppedMs = _scenario.Now.WallMs;
        Restart(5 * MinuteMs).ProbeSuccessfully();
        _scenario.Shop.History.Add(
            new AvailabilityCorrection { State = AvailabilityDown, FromMs = stoppedMs + MinuteMs, ToMs = stoppedMs + (2 * MinuteMs) });

        Assert.Equal(stoppedMs + (2 * MinuteMs), SinceMs);
    }

    [Fact]
    public void The_time_is_unknown_if_the_change_is_no_longer_retained()
    {
        Restart(0).ProbeSuccessfully();
        _scenario.Shop.History.Compact(_scenario.Now.WallMs + AvailabilityHistory.RetentionMs);

        Assert.Null(StateStartFinder.Find(_scenario.Shop.History));
    }

    private void Probe(bool isDown) => _ = isDown ? _scenario.Fail(3) : _scenario.ProbeSuccessfully(3);

    private ChecksScenario Restart(long offlineMs, bool useSnapshot = false) =>
        _scenario.Restart(Shop, offlineMs, useSnapshot).SetNodeState("a", AvailabilityUp);
}
