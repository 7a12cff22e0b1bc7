namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

/// <summary>Tests the reported start time of a check's state. The probe interval is 10 seconds.</summary>
public sealed class CheckStartTimeTests
{
    private const long MinuteMs = 60_000;
    private const string Shop = "shop { http = \"https://shop.example/\", retries = 1 }";

    private readonly ChecksScenario _scenario = new ChecksScenario(Shop, "a").ProbeSuccessfully(2);

    private long SinceMs => _scenario.Shop.ToInfo(_scenario.Now.WallMs, [], includeHistory: false).Status.StartMs;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Restarts_do_not_change_the_start_time(bool isDown, bool useSnapshot)
    {
        Probe(isDown);
        var expectedMs = SinceMs;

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

    [Fact]
    public void A_check_is_down_since_the_start_of_its_listed_outage()
    {
        var firstFailureMs = _scenario.Fail(1).Now.WallMs;
        _scenario.Fail(2);

        var info = _scenario.Shop.ToInfo(_scenario.Now.WallMs, [], includeHistory: true);
        Assert.Equal((firstFailureMs, firstFailureMs), (info.Status.StartMs, Assert.Single(info.Outages).FromMs));
    }

    [Theory]
    [InlineData(false, 61 * MinuteMs, false)]
    [InlineData(true, 61 * MinuteMs, true)]
    [InlineData(true, 5 * MinuteMs, false)]
    public void A_state_starts_with_the_first_result_after_a_long_gap_or_an_unobserved_recovery(bool wasDown, long offlineMs, bool isDown)
    {
        Probe(wasDown);
        Restart(offlineMs);
        var firstResultMs = (isDown ? _scenario.Fail(1) : _scenario.ProbeSuccessfully()).Now.WallMs;
        Probe(isDown);

        Assert.Equal(firstResultMs, SinceMs);
    }

    [Fact]
    public void An_outage_after_a_gap_starts_with_the_first_failed_probe()
    {
        var firstFailureMs = Restart(5 * MinuteMs).Fail(1).Now.WallMs;
        _scenario.Fail(2);

        Assert.Equal(firstFailureMs, SinceMs);
    }

    [Fact]
    public void An_outage_that_the_seed_missed_resets_the_start_time()
    {
        var stoppedMs = _scenario.Now.WallMs;
        Restart(5 * MinuteMs).ProbeSuccessfully();
        _scenario.Shop.History.Add(
            new AvailabilityCorrection { State = AvailabilityDown, FromMs = stoppedMs + MinuteMs, ToMs = stoppedMs + (2 * MinuteMs) });

        Assert.Equal(_scenario.Now.WallMs, SinceMs);
    }

    private void Probe(bool isDown) => _ = isDown ? _scenario.Fail(3) : _scenario.ProbeSuccessfully(3);

    private ChecksScenario Restart(long offlineMs, bool useSnapshot = false) =>
        _scenario.Restart(Shop, offlineMs, useSnapshot).SetNodeState("a", AvailabilityUp);
}
