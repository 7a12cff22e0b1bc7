using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Tests.Alerting.Alerts;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>
/// End-to-end tests from alert evaluation to PagerDuty and Opsgenie requests. Both services keep an alert open until it is explicitly
/// resolved.
/// </summary>
public sealed class OnCallServiceTests
{
    private const string Rules = """
        rules.disk { metric = system.filesystem.utilization, above = 90% }
        rules.away { state = [unreachable], severity = critical }
        grouping { by = [node], interval = 30s, repeat = 0s }
        """;

    private static readonly ChannelDependencies Dependencies = NotificationTestData.CreateDependencies(("KEY", "s3cret"));

    [Theory]
    [InlineData("pagerduty")]
    [InlineData("opsgenie")]
    public void Resolves_an_open_alert_during_quiet_hours_without_a_later_summary(string type)
    {
        var scenario = CreateScenario($"type = {type}, quiet {{ from = \"22:00\", to = \"07:00\" }}").AddNodes("x", "y");
        scenario.StepClock(
            new DateTimeOffset(2026, 3, 1, 21, 50, 0, TimeSpan.Zero) - DateTimeOffset.FromUnixTimeMilliseconds(scenario.WallMs));
        scenario.SetDiskUsage("x", 0.95).Advance(900, stepMs: 1000).SetDiskUsage("y", 0.95).Advance(60);

        scenario.SetDiskUsage("x", 0.1).SetDiskUsage("y", 0.1).Advance(5);

        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], scenario.Notifications.Select(p => (NotificationKind)p.Kind));
        scenario.Advance(10 * 3600, stepMs: 60_000);
        Assert.Equal(2, scenario.Notifications.Count);
        Assert.Empty(scenario.EngineState.Notifications.DeferredAlerts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PagerDuty_triggers_a_new_alert_on_higher_severity_and_resolves_both(bool fromSnapshot)
    {
        await using var server = FakeHttpServer.WithResponse("202 Accepted", "{}");
        var scenario = CreateScenario($"type = pagerduty, url = \"{server.Url}\"").AddNodes("x");
        scenario.SetDiskUsage("x", 0.95).Advance(5).SetNodeState("x", AvailabilityUnreachable).Advance(40)
            .Restart(TimeSpan.Zero, fromSnapshot);
        scenario.SetNodeState("x", AvailabilityUp).SetDiskUsage("x", 0.1).Advance(5);

        var key = await SendAllAsync(scenario);

        Assert.Equal(
            [$"trigger {key}", $"trigger {key}-critical", $"resolve {key}", $"resolve {key}-critical"],
            server.Requests.Select(r => $"{r.Json.GetProperty("event_action")} {r.Json.GetProperty("dedup_key")}"));
    }

    [Fact]
    public async Task Opsgenie_updates_priority_message_and_description_when_an_alert_joins_the_group()
    {
        await using var server = FakeHttpServer.WithResponse("202 Accepted", "{}");
        var scenario = CreateScenario($"type = opsgenie, url = \"{server.Url}\"").AddNodes("x");
        scenario.SetDiskUsage("x", 0.95).Advance(5).SetDiskUsage("x", 0.95, seriesIndex: 1).Advance(40);

        var alias = await SendAllAsync(scenario);

        Assert.Equal(
            [
                "POST /v2/alerts",
                "POST /v2/alerts",
                $"PUT /v2/alerts/{alias}/priority?identifierType=alias",
                $"PUT /v2/alerts/{alias}/message?identifierType=alias",
                $"PUT /v2/alerts/{alias}/description?identifierType=alias",
            ],
            server.Requests.Select(r => $"{r.Method} {r.Target}"));
        Assert.Equal("P3", server.Requests[2].Json.GetProperty("priority").GetString());
        Assert.Equal("disk on x (2 firing)", server.Requests[3].Json.GetProperty("message").GetString());
        Assert.Equal(2, server.Requests[4].Json.GetProperty("description").GetString()!.Count(c => c == '•'));
    }

    private static AlertScenario CreateScenario(string receiver)
    {
        var receivers = $"ops {{ key = \"env:KEY\", {receiver} }}";
        return new AlertScenario(AlertScenario.ParseRules($"receivers {{ {receivers} }}\n{Rules}") with
        {
            Channels = NotificationTestData.ParseReceivers(receivers, Dependencies),
        });
    }

    /// <returns>The thread key that the notifications share.</returns>
    private static async Task<string> SendAllAsync(AlertScenario scenario)
    {
        foreach (var planned in scenario.Notifications)
        {
            var delivery = await scenario.Rules.Channels.ByName["ops"].TrySendAsync(
                NotificationBuilder.Build(planned, scenario.EngineState), Dependencies);
            Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        }

        return Notification.GetThreadId(scenario.Notifications[0].Key);
    }
}
