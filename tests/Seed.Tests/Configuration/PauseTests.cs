using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class PauseTests : ConfigTestBase
{
    private const string Email = """type = email, server = mail.example, from = "a@shop.example", to = "b@shop.example", report {}""";
    private const string NodeDownRule = "rules.away { state = [unreachable, down], for = 10s }\n";

    [Fact]
    public void Paused_receivers_remain_valid_in_routes_but_get_no_alerts_or_reports()
    {
        File.WriteAllText(Folder.RulesFile, $"receivers.filed {{ {Email}, enabled = off }}");
        Put("receivers", "stored", $"{Email}, enabled = false");
        Put("routes", "all", "receivers = [filed, stored]");

        var rules = CreateRulesFile().Read();
        Assert.Empty(rules.Receivers);
        Assert.Empty(rules.Channels.ByName);
        Assert.Empty(rules.Reports);
        Assert.Empty(rules.Warnings);
        Assert.Contains("\"enabled\":false", Service.Get("receivers", "stored").Body, StringComparison.Ordinal);
        Assert.Equal("stored", CreateRulesFile().ReadReceiver("stored").Name);

        Put("receivers", "stored", Email);
        Assert.Equal(["stored"], CreateRulesFile().Read().Channels.ByName.Keys);
    }

    [Fact]
    public void Paused_routes_are_validated_and_skipped()
    {
        Put("receivers", "mail", Email);
        File.WriteAllText(Folder.RulesFile, "routes = [{ receivers = [], enabled = off }]");
        Assert.Contains("all routes are paused", Assert.Single(Put("routes", "a", "receivers = [], enabled = false").Warnings));
        Assert.True(Assert.Single(CreateRulesFile().Read().Routes).IsDefault);

        Assert.Empty(Put("routes", "b", "receivers = mail").Warnings);
        Assert.False(Assert.Single(CreateRulesFile().Read().Routes).IsDefault);
        Assert.Equal("receivers", PutInvalid("routes", "c", "receivers = nobody, enabled = false").Field);
        Assert.Equal("enabled", PutInvalid("routes", "c", "receivers = mail, enabled = maybe").Field);
        Assert.Equal("enabled", PutInvalid("receivers", "mail", $"{Email}, enabled = maybe").Field);
    }

    [Fact]
    public void Warns_if_all_receivers_of_a_route_are_paused()
    {
        Put("receivers", "a", Email);
        Put("receivers", "b", Email);
        Put("routes", "all", "receivers = [a, b]");

        Assert.Empty(Put("receivers", "a", $"{Email}, enabled = false").Warnings);
        Assert.Contains("route all are paused", Assert.Single(Put("receivers", "b", $"{Email}, enabled = false").Warnings));
        Assert.Contains("route first are paused", Assert.Single(Put("routes", "first", "order = -1, receivers = a").Warnings));
    }

    [Fact]
    public void Pausing_the_initial_receiver_starts_the_escalation_at_once()
    {
        var scenario = new AlertScenario(AlertScenario.Receivers + NodeDownRule
            + "receivers.ops.enabled = off\nroutes = [{ receivers = ops, escalate = [{ after = 5m, receivers = boss }] }]");
        scenario.AddNodes("a").SetNodeState("a", AvailabilityState.AvailabilityUnreachable).Advance(60);

        Assert.Equal(["boss"], scenario.Notifications.Select(notification => notification.Receiver));
    }

    [Fact]
    public void Number_of_owed_alerts_is_unknown_if_the_leader_does_not_report_it() =>
        Assert.Null(Client.Dtos.ReceiverStatusDto.From(new ReceiverStatus { Name = "ops", Queued = 1 }).OwedAlerts);

    [Fact]
    public void Status_has_the_queue_error_and_last_delivery_of_enabled_receivers()
    {
        var scenario = AlertScenario.WithOpsRoute(NodeDownRule + "receivers.boss.enabled = off");
        scenario.Respond = _ => DeliveryResult.Retry("HTTP 500: down");
        scenario.AddNodes("a").SetNodeState("a", AvailabilityState.AvailabilityUnreachable).Advance(60);
        scenario.Restart(TimeSpan.Zero, snapshot: true);
        var sinceMs = scenario.Attempts[0].TimeMs;
        Assert.Equal(
            new ReceiverStatus { Name = "ops", Queued = 1, OwedAlerts = 1, Error = "HTTP 500: down", FailingSinceMs = sinceMs },
            GetStatus());

        scenario.Respond = _ => DeliveryResult.Delivered();
        scenario.Advance(75).Restart(TimeSpan.Zero, snapshot: true);
        Assert.Equal(new ReceiverStatus { Name = "ops", OwedAlerts = 0, LastDeliveryMs = scenario.Attempts[^1].TimeMs }, GetStatus());

        ReceiverStatus GetStatus() => Assert.Single(ReceiverStatusReader.Read(scenario.EngineState, scenario.Rules).Items);
    }
}
