using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class SlowCheckTests
{
    private const string Definition = "shop { http = \"https://shop.example\", warn-slower-than = 1s }";

    private readonly AlertScenario _alerts = new(
        AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules });

    private ChecksScenario _checks = new(Definition, "a", "b", "c");

    [Fact]
    public void The_first_slow_response_after_startup_is_not_described_as_OK()
    {
        _checks.Probe(_ => null, 1500);

        var check = Assert.Single(_checks.Engine.DrainChangedChecks());
        Assert.StartsWith("response time 1.5s", check.Reason, StringComparison.Ordinal);
        Assert.Null(check.SlowWarning);
    }

    [Fact]
    public void A_slow_check_stays_up_and_warns_after_its_retries()
    {
        Probe(1, 1500);
        Assert.Empty(_alerts.EngineState.OpenAlerts);

        Probe(3, 1500);
        Assert.Equal(AvailabilityUp, _checks.State);
        Assert.Contains("is slow: response time 1.5s", Assert.Single(_alerts.EngineState.OpenAlerts.Values).Text, StringComparison.Ordinal);

        Probe(8, 50);
        Assert.Empty(_alerts.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void The_warning_flag_is_set_until_a_slow_check_recovers(int slowProbes)
    {
        Probe(slowProbes, 1500);
        Assert.True(_checks.Shop.ToInfo(_checks.Now.WallMs, [], includeHistory: false).HasWarning);

        Probe(1, 50);
        Assert.False(_checks.Shop.ToInfo(_checks.Now.WallMs, [], includeHistory: false).HasWarning);
    }

    [Fact]
    public void A_seed_restart_neither_resolves_nor_repeats_the_warning()
    {
        Probe(4, 1500);
        _alerts.Restart(TimeSpan.FromSeconds(10));
        _checks = new ChecksScenario(Definition, "a", "b", "c");

        Probe(4, 1500, secondsPerProbe: 120);

        Assert.Single(_alerts.Notifications);
    }

    private void Probe(int count, int durationMs, int secondsPerProbe = 10)
    {
        for (var probe = 0; probe < count; probe++)
        {
            _checks.Probe(_ => null, durationMs);
            foreach (var check in _checks.Engine.DrainChangedChecks())
            {
                _alerts.Apply(check.ToStatusChange(_alerts.WallMs));
            }

            _alerts.Advance(secondsPerProbe);
        }
    }
}
