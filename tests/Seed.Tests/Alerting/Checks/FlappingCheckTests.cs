using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Alerting.Checks;

public sealed class FlappingCheckTests
{
    private const string Definition = "shop { http = \"https://shop.example\" }";

    private readonly AlertScenario _alerts = new(
        AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules });

    private ChecksScenario _checks = new(Definition, "a", "b", "c");

    [Fact]
    public void A_check_that_fails_every_second_probe_warns_once_and_shows_the_share()
    {
        Probe(100, (probe, _) => probe % 2 == 0);

        Assert.Equal("50% of recent probes failed: HTTP 502", _checks.Shop.Reason);
        Assert.Equal("check-flapping", Assert.Single(_alerts.EngineState.OpenAlerts.Values).Rule);
        Assert.Single(_alerts.Notifications);
        Assert.All(_checks.Shop.LocationStates, location => Assert.Equal(15, location.ToProto().RecentFailures));

        Probe(70, (_, _) => false);
        Assert.Empty(_alerts.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(12)]
    [InlineData(40)]
    public void One_outage_that_has_ended_does_not_warn(int failedProbes)
    {
        Probe(60, (probe, _) => probe >= 10 && probe < 10 + failedProbes);

        Assert.DoesNotContain(_alerts.Journal.OfType<AlertFired>(), fired => fired.Alert.Rule == "check-flapping");
    }

    [Fact]
    public void Failures_at_fewer_locations_than_the_quorum_do_not_warn()
    {
        Probe(60, (probe, location) => probe % 2 == 0 && location == "a");

        Assert.Empty(_alerts.Notifications);
    }

    [Fact]
    public void A_location_that_always_reaches_a_broken_backend_warns()
    {
        Probe(60, (_, location) => location == "a");

        Assert.Equal("33% of recent probes failed: HTTP 502", _checks.Shop.Reason);
        Assert.Equal("check-flapping", Assert.Single(_alerts.EngineState.OpenAlerts.Values).Rule);
        Assert.Single(_alerts.Notifications);
    }

    [Fact]
    public void A_location_that_cannot_connect_does_not_warn()
    {
        Probe(60, (_, location) => location == "a", reason: "connection refused");

        Assert.Empty(_alerts.Notifications);
    }

    [Fact]
    public void Failures_during_maintenance_are_not_counted()
    {
        _checks.Engine.ApplyMaintenance(_checks.Shop, new SetMaintenance { ForMs = 300_000 }, _checks.Now);

        Probe(40, (probe, _) => probe < 28 && probe % 2 == 0);

        Assert.Empty(_alerts.Journal.OfType<AlertFired>());
    }

    [Theory]
    [InlineData("shop", false)]
    [InlineData("blog", true)]
    public void Only_an_outage_of_the_same_check_inhibits_the_warning(string failedCheck, bool isSent)
    {
        _alerts.AddNode("web").SetCheckState(failedCheck, AvailabilityDown, node: "web");
        var status = new NodeStatus { State = failedCheck == "shop" ? AvailabilityDown : AvailabilityUp, SinceMs = _alerts.WallMs };
        _alerts.Apply(new CheckStatusChanged("shop", new Dictionary<string, string>(), "web", status) { FlappingWarning = "50%" });

        _alerts.Advance(60);

        var warning = Assert.Single(_alerts.EngineState.OpenAlerts.Values, alert => alert.Rule == "check-flapping");
        Assert.Equal(isSent, _alerts.Notifications.Any(notification => notification.Alerts.Contains(warning.Id)));
    }

    [Fact]
    public void A_seed_restart_neither_resolves_nor_repeats_the_warning()
    {
        Probe(40, (probe, _) => probe % 4 == 0);
        _alerts.Restart(TimeSpan.FromSeconds(10));
        _checks = new ChecksScenario(Definition, "a", "b", "c");

        Probe(60, (probe, _) => probe % 4 == 3, secondsPerProbe: 60);

        Assert.Single(_alerts.Notifications);
    }

    private void Probe(int count, Func<int, string, bool> fails, int secondsPerProbe = 10, string reason = "HTTP 502")
    {
        for (var probe = 0; probe < count; probe++)
        {
            _checks.Probe(location => fails(probe, location) ? reason : null);
            foreach (var check in _checks.Engine.DrainChangedChecks())
            {
                _alerts.Apply(check.ToStatusChange(_alerts.WallMs));
            }

            _alerts.Advance(secondsPerProbe);
        }
    }
}
