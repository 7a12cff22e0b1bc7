using ClusterMonitor.Seed.Tests.Alerting.Checks;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class UnassignedCheckAlertTests
{
    private const string Shop = """shop { tcp = "shop.example:80", from = a }""";

    private readonly AlertScenario _alerts = AlertScenario.WithOpsRoute("rules.unassigned { service-warning = unassigned, for = 5m }");

    [Fact]
    public void Inconclusive_probe_raises_a_warning_and_keeps_its_location()
    {
        var checks = new ChecksScenario("""shop { tcp = "shop.example:80", locations = 1, quorum = 1 }""", "a", "b");
        var location = checks.Locations.Single();
        var report = ChecksScenario.CreateReport($"id-{location}", checks.Shop.Check.Task, 1, CheckOutcome.NotRun, "status 503", 1, 0);
        report.Results[0].Inconclusive = true;
        checks.Engine.Apply(report, checks.Now);
        Publish(checks.Advance(1000));
        Assert.Equal((AvailabilityUnknown, location), (checks.State, checks.Locations.Single()));
        Assert.Equal("warning: shop: status 503 (shop.example:80)", Assert.Single(_alerts.Notifications).Title);

        Publish(checks.ProbeSuccessfully());
        Assert.Empty(_alerts.EngineState.OpenAlerts);
    }

    [Fact]
    public void Alert_stays_open_across_a_restart_until_the_check_has_a_result()
    {
        Publish(new ChecksScenario(Shop, "a").Probe(_ => "not allowed"));
        _alerts.Restart(TimeSpan.FromHours(1));
        var checks = new ChecksScenario(Shop, "a");
        Publish(checks);
        Assert.Equal(
            "warning: shop: no agent can run this check: a: not allowed (shop.example:80)", Assert.Single(_alerts.Notifications).Title);

        Publish(checks.ProbeSuccessfully());
        Assert.Empty(_alerts.EngineState.OpenAlerts);
    }

    [Fact]
    public void Checks_and_devices_share_one_notification()
    {
        var id = DeviceNode.GetId("ups");
        _alerts.AddNode(id).SetNodeState(id, AvailabilityUnknown);
        Publish(new ChecksScenario(Shop + "\nups { snmp = ups.example, community = public, from = a }", "b"));
        const string Reason = "no node matches \"Run from\"";
        Assert.Equal(2, _alerts.EngineState.OpenAlerts.Values.Count(a => a.Text.Contains(Reason, StringComparison.Ordinal)));
        Assert.Contains(" on 1 node and 1 check: ", Assert.Single(_alerts.Notifications).Title, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(AvailabilityUp)] // No result yet
    [InlineData(AvailabilityExpectedOff)]
    [InlineData(AvailabilityDown)]
    public void Does_not_fire_if_a_suitable_agent_exists(AvailabilityState agentState)
    {
        var checks = new ChecksScenario(Shop);
        Publish(checks, seconds: 10);
        Publish(checks.SetNodeState("a", agentState));
        Assert.Empty(_alerts.EngineState.OpenAlerts);
    }

    [Fact]
    public void Maintenance_delays_the_notification_until_it_ends()
    {
        var checks = new ChecksScenario(Shop, "b");
        Publish(checks, seconds: 10);
        checks.Engine.ApplyMaintenance(checks.Shop, new SetMaintenance { ForMs = 600_000 }, checks.Now);
        Publish(checks);
        Assert.Empty(_alerts.Notifications);
        Assert.Single(_alerts.Advance(300).Notifications);
    }

    [Fact]
    public void Pausing_the_check_drops_the_pending_alert()
    {
        Publish(new ChecksScenario(Shop, "b"), seconds: 10);
        Assert.Empty(_alerts.SetKnownChecks(new ChecksConfigured([], [new() { Name = "shop" }])).Advance(400).Notifications);
    }

    private void Publish(ChecksScenario checks, int seconds = 400)
    {
        foreach (var check in checks.Engine.DrainChangedChecks())
        {
            _alerts.Apply(check.ToStatusChange(checks.Now.WallMs));
        }

        _alerts.Advance(seconds);
    }
}
