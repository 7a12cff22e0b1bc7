namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Verifies the requests that stop and restart the escalation of PagerDuty, Opsgenie and Pushover.</summary>
public sealed class AcknowledgmentTests
{
    private const string PagerDuty = "type = pagerduty, key = \"env:KEY\"";
    private const string Opsgenie = "type = opsgenie, key = \"env:KEY\"";
    private const string Pushover = "type = pushover, token = \"env:KEY\", user = \"env:KEY\"";

    private static readonly Notification Firing = NotificationTestData.Create("i1/ops/3") with
    {
        PreviousSeverities = [Severity.Warning, Severity.Critical],
    };

    private static readonly Notification Acknowledged = Firing with
    {
        Kind = NotificationKind.Acknowledged,
        Severity = Severity.Info,
        Alerts = [new AlertInfo(NotificationTestData.CreateAlert()) { Acknowledged = new Attribution { User = "ann", Reason = "on it" } }],
    };

    [Theory]
    [InlineData(PagerDuty, true)]
    [InlineData(Opsgenie, true)]
    [InlineData(Pushover + ", emergency = on", true)]
    [InlineData(Pushover, false)]
    public void Only_services_that_escalate_accept_acknowledgments(string config, bool expected) =>
        Assert.Equal(expected, NotificationTestData.ParseReceiver(config).Channel.AcceptsAcknowledgments);

    [Fact]
    public async Task PagerDuty_acknowledges_every_open_alert() =>
        Assert.Equal(["acknowledge i1-ops", "acknowledge i1-ops-critical"], await GetPagerDutyEventsAsync(Acknowledged));

    [Fact]
    public async Task PagerDuty_resolves_an_acknowledged_alert_to_page_again() => Assert.Equal(
        ["resolve i1-ops-critical", "trigger i1-ops-critical"], await GetPagerDutyEventsAsync(Firing with { Reopens = true }));

    [Fact]
    public async Task PagerDuty_needs_no_resolve_to_page_for_a_higher_severity() => Assert.Equal(
        ["trigger i1-ops-critical"],
        await GetPagerDutyEventsAsync(Firing with { Reopens = true, PreviousSeverities = [Severity.Warning] }));

    [Fact]
    public async Task Opsgenie_acknowledges_the_alert_with_the_user_and_the_reason()
    {
        var request = Assert.Single(await SendAsync(Opsgenie, Acknowledged));

        Assert.Equal("/v2/alerts/i1-ops/acknowledge?identifierType=alias", request.Target);
        Assert.Equal("Acknowledged by ann: on it", request.Json.GetProperty("note").GetString());
    }

    [Fact]
    public async Task Opsgenie_removes_the_acknowledgment_after_it_updates_the_alert()
    {
        var requests = await SendAsync(Opsgenie, Firing with { Reopens = true });

        Assert.Equal(
            ["alerts", "priority", "message", "description", "unacknowledge"],
            requests.Select(request => request.Target.Split('?')[0].Split('/')[^1]));
    }

    [Fact]
    public async Task Pushover_cancels_the_retries_without_a_message() => Assert.Equal(
        "/1/receipts/cancel_by_tag/i1-ops.json", Assert.Single(await SendAsync(Pushover + ", emergency = on", Acknowledged)).Target);

    [Fact]
    public async Task A_resolution_without_an_accepted_trigger_pages_nobody()
    {
        var resolved = Firing with { Kind = NotificationKind.Resolved, PreviousSeverities = [] };

        Assert.Equal(["resolve i1-ops"], await GetPagerDutyEventsAsync(resolved));
        Assert.Equal("/v2/alerts/i1-ops/close?identifierType=alias", Assert.Single(await SendAsync(Opsgenie, resolved)).Target);
        Assert.Equal("0", (await SendAsync(Pushover + ", emergency = on", resolved))[^1].Form["priority"]);
    }

    private static async Task<IEnumerable<string>> GetPagerDutyEventsAsync(Notification notification) =>
        (await SendAsync(PagerDuty, notification)).Select(r => $"{r.Json.GetProperty("event_action")} {r.Json.GetProperty("dedup_key")}");

    private static async Task<IReadOnlyList<RecordedRequest>> SendAsync(string config, Notification notification)
    {
        await using var server = FakeHttpServer.WithResponse("202 Accepted", "{}");
        var delivery = await NotificationTestData.TrySendAsync(
            $"{config}, url = \"{server.Url}\"", NotificationTestData.CreateDependencies(("KEY", "s3cret")), notification);
        Assert.Equal(DeliveryResult.Delivered(), delivery);
        return server.Requests;
    }
}
