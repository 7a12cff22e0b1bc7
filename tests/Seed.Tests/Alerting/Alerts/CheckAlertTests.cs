namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests alerts for checks and their interaction with alerts for the associated nodes.</summary>
public sealed class CheckAlertTests
{
    private const string Rules = AlertScenario.Receivers + """
        rules {
          away { state = [unreachable, down], for = 10s, severity = critical, inhibits { rules = "*" } }
          service-down { service = down, for = 5s, severity = critical }
        }
        routes = [ { receivers = ops } ]
        """;

    [Fact]
    public void Notifies_once_when_a_check_goes_down_and_once_when_it_recovers()
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1").SetCheckState("shop", AvailabilityUp).Advance(3);
        scenario.SetCheckState("shop", AvailabilityDown).Advance(4);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(30);
        Assert.Equal("critical: shop is down: refused", Assert.Single(scenario.Notifications).Title);
        scenario.SetCheckState("shop", AvailabilityUp).Advance(5);
        Assert.Equal("resolved: shop is up", scenario.Notifications[1].Title);
    }

    [Fact]
    public void Maintenance_neither_resolves_an_outage_nor_opens_a_second_one()
    {
        var scenario = new AlertScenario(Rules).SetCheckState("shop", AvailabilityDown).Advance(10);
        scenario.SetCheckState("shop", AvailabilityExpectedOff).Advance(60).SetCheckState("shop", AvailabilityDown).Advance(60);
        Assert.Equal("a1", Assert.Single(scenario.EngineState.OpenAlerts.Keys));
        Assert.Single(scenario.Notifications);
    }

    [Fact]
    public void Unreachable_node_inhibits_the_alerts_of_its_checks()
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1", "web-2").Advance(3);
        string[] checks = [.. Enumerable.Range(1, 12).Select(i => $"service-{i}")];
        scenario.SetNodeState("web-1", AvailabilityUnreachable);
        foreach (var n in checks)
        {
            scenario.SetCheckState(n, AvailabilityDown, node: "web-1");
        }

        scenario.Advance(60);
        Assert.Equal(13, scenario.EngineState.OpenAlerts.Count);
        Assert.Equal("critical: web-1 is unreachable: simulated failure", Assert.Single(scenario.Notifications).Title);

        // Checks that are still down after the node recovers trigger a notification.
        scenario.SetNodeState("web-1", AvailabilityUp);
        foreach (var n in checks[2..])
        {
            scenario.SetCheckState(n, AvailabilityUp, node: "web-1");
        }

        scenario.Advance(60);
        Assert.Contains(scenario.Notifications, p => p.Title == "critical: service-down on 2 checks: service-1, service-2");
    }

    [Fact]
    public void Pausing_a_check_resolves_its_alert_as_paused()
    {
        var scenario = new AlertScenario(Rules);
        scenario.SetCheckState("shop", AvailabilityDown).Advance(30);
        scenario.SetKnownChecks(new ChecksConfigured([], [new() { Name = "shop" }])).Advance(1);
        Assert.Equal("check paused", scenario.GetAlert("a1").Ended);
    }

    [Fact]
    public void Node_maintenance_and_mutes_suppress_check_alerts_and_removal_resolves_them()
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1").SetMaintenance("web-1", TimeSpan.FromMinutes(5)).Advance(3);
        scenario.SetCheckState("shop", AvailabilityDown, node: "web-1").Advance(30);
        Assert.Empty(scenario.Notifications);

        scenario.AddMute(TimeSpan.FromHours(1), node: "mail*");
        scenario.SetCheckState("mail-1", AvailabilityDown).Advance(30);
        Assert.Empty(scenario.Notifications);
        Assert.Equal(2, scenario.EngineState.OpenAlerts.Count);

        scenario.SetKnownChecks("shop").Advance(1);
        Assert.Equal("check removed", scenario.GetAlert("a2").Ended);
        Assert.Equal("a1", Assert.Single(scenario.EngineState.OpenAlerts.Values).Id);
    }

    [Fact]
    public void Node_rules_and_check_rules_match_only_their_own_targets()
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1").SetCheckState("shop", AvailabilityDown)
            .SetNodeState("web-1", AvailabilityDown).Advance(30);
        Assert.Equal(
            [("away", "web-1"), ("service-down", "shop")], scenario.EngineState.OpenAlerts.Values.Select(a => (a.Rule, a.Node)).Order());
    }
}
