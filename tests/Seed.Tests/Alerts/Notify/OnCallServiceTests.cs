using ClusterMonitor.Seed.Alerts.Grouping;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>From alerts to the requests that PagerDuty and Opsgenie get. Both keep an alert open until it is resolved.</summary>
public sealed class OnCallServiceTests
{
    private const string Rules = """
        rules.disk { metric = system.filesystem.utilization, above = 90% }
        rules.away { state = [unreachable], severity = critical }
        grouping { by = [node], interval = 30s, repeat = 0s }
        """;

    private static readonly ChannelDependencies World = Pages.World(("KEY", "s3cret"));

    [Theory]
    [InlineData("pagerduty")]
    [InlineData("opsgenie")]
    public void An_open_alert_is_resolved_during_quiet_hours_and_no_summary_follows(string type)
    {
        var s = Begin($"type = {type}, quiet {{ from = \"22:00\", to = \"07:00\" }}").Nodes("x", "y");
        s.StepClock(new DateTimeOffset(2026, 3, 1, 21, 50, 0, TimeSpan.Zero) - DateTimeOffset.FromUnixTimeMilliseconds(s.WallMs));
        s.Full("x", 0.95).Pass(900, stepMs: 1000).Full("y", 0.95).Pass(60);

        s.Full("x", 0.1).Full("y", 0.1).Pass(5);

        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], s.Pages.Select(p => (NotificationKind)p.Kind));
        s.Pass(10 * 3600, stepMs: 60_000);
        Assert.Equal(2, s.Pages.Count);
        Assert.Empty(s.Book.Held);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PagerDuty_gets_a_new_alert_when_the_severity_rises_and_both_are_resolved(bool fromSnapshot)
    {
        await using var server = HttpDouble.Always("202 Accepted", "{}");
        var s = Begin($"type = pagerduty, url = \"{server.Url}\"").Nodes("x");
        s.Full("x", 0.95).Pass(5).State("x", AvailabilityUnreachable).Pass(40).Restart(TimeSpan.Zero, fromSnapshot);
        s.State("x", AvailabilityUp).Full("x", 0.1).Pass(5);

        var key = await SendAllAsync(s);

        Assert.Equal(
            [$"trigger {key}", $"trigger {key}-critical", $"resolve {key}", $"resolve {key}-critical"],
            server.Seen.Select(r => $"{r.Json.GetProperty("event_action")} {r.Json.GetProperty("dedup_key")}"));
    }

    [Fact]
    public async Task Opsgenie_gets_the_priority_and_text_of_all_alerts_when_one_joins()
    {
        await using var server = HttpDouble.Always("202 Accepted", "{}");
        var s = Begin($"type = opsgenie, url = \"{server.Url}\"").Nodes("x");
        s.Full("x", 0.95).Pass(5).Full("x", 0.95, column: 1).Pass(40);

        var alias = await SendAllAsync(s);

        Assert.Equal(
            [
                "POST /v2/alerts",
                "POST /v2/alerts",
                $"PUT /v2/alerts/{alias}/priority?identifierType=alias",
                $"PUT /v2/alerts/{alias}/message?identifierType=alias",
                $"PUT /v2/alerts/{alias}/description?identifierType=alias",
            ],
            server.Seen.Select(r => $"{r.Method} {r.Target}"));
        Assert.Equal("P3", server.Seen[2].Json.GetProperty("priority").GetString());
        Assert.Equal("disk: 2 on x", server.Seen[3].Json.GetProperty("message").GetString());
        Assert.Equal(2, server.Seen[4].Json.GetProperty("description").GetString()!.Count(c => c == '•'));
    }

    private static AlertScenario Begin(string receiver)
    {
        var receivers = $"ops {{ key = \"env:KEY\", {receiver} }}";
        return new AlertScenario(AlertScenario.Read($"receivers {{ {receivers} }}\n{Rules}") with
        {
            Channels = Pages.Receivers(receivers, World),
        });
    }

    /// <returns>The thread of the notifications.</returns>
    private static async Task<string> SendAllAsync(AlertScenario scenario)
    {
        foreach (var planned in scenario.Pages)
        {
            var delivery = await scenario.Rules.Channels.ByName["ops"].TryAsync(NotificationBuilder.Write(planned, scenario.Book), World);
            Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        }

        return Notification.ThreadOf(scenario.Pages[0].Key);
    }
}
