
namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Verifies requests to chat, push, and on-call services against their documented APIs.</summary>
public sealed class ServiceChannelTests
{
    private const string Link = "https://monitor.example/alerts?id=a1";
    private static readonly ChannelDependencies Dependencies = NotificationTestData.CreateDependencies(
        ("TOKEN", "s3cret"), ("USER", "u-1"));

    private static readonly Notification ResolvedNotification = NotificationTestData.Create("i1-5/ops/2", kind: NotificationKind.Resolved);

    /// <summary>
    /// Each service limits either the length of a text field in UTF-16 code units or the size of the request body in bytes.
    /// </summary>
    [Theory]
    [InlineData("discord", 2_000, int.MaxValue)]
    [InlineData("teams", int.MaxValue, 28 * 1024)]
    [InlineData("matrix, token = \"env:TOKEN\", room = \"!r:example.org\"", int.MaxValue, 65_536)]
    [InlineData("pagerduty, key = \"env:TOKEN\"", int.MaxValue, 512 * 1024)]
    [InlineData("opsgenie, key = \"env:TOKEN\"", 15_000, int.MaxValue)]
    public async Task Largest_message_stays_within_service_limits_for_multibyte_and_escaped_text(
        string type, int maxTextLength, int maxBodyBytes)
    {
        foreach (var word in new[] { "Привет_", "磁盘快满了", "🔥\"\n<&*" })
        {
            await using var server = FakeHttpServer.WithResponse("200 OK", "{}");
            var text = string.Concat(Enumerable.Repeat(word, 100));
            var alerts = Enumerable.Range(0, 500).Select(i => NotificationTestData.CreateAlert($"a{i}", $"node-{i}", text)).ToArray();

            await NotificationTestData.ParseReceiver($"type = {type}, url = \"{server.Url}\"", Dependencies)
                .TrySendAsync(NotificationTestData.Create(title: text, alerts: alerts), Dependencies);

            var body = Assert.Single(server.Requests).Body;
            Assert.InRange(Encoding.UTF8.GetByteCount(body), 1_500, maxBodyBytes);
            Assert.InRange(EnumerateStrings(JsonDocument.Parse(body).RootElement).Max(t => t.Length), 100, maxTextLength);
            Assert.Matches(@"and \d+ more", body);
        }
    }

    [Fact]
    public async Task Discord_edits_the_first_message_and_posts_a_new_one_on_resolve()
    {
        await using var discord = new FakeHttpServer((_, requestNumber) => ("200 OK", $$"""{"id":"{{requestNumber}}","content":"…"}"""));
        var receiver = NotificationTestData.ParseReceiver(
            $"type = discord, url = \"{discord.Url}/api/webhooks/7/abc?thread_id=9\"", Dependencies);

        var first = await receiver.TrySendAsync(NotificationTestData.Create("i1-5/ops/1") with { Link = Link }, Dependencies);
        await receiver.TrySendAsync(ResolvedNotification with { FirstMessageId = first.MessageId }, Dependencies);

        Assert.Equal(
            [
                "POST /api/webhooks/7/abc?thread_id=9&wait=true",
                "PATCH /api/webhooks/7/abc/messages/1?thread_id=9",
                "POST /api/webhooks/7/abc?thread_id=9&wait=true",
            ],
            discord.Requests.Select(r => $"{r.Method} {r.Target}"));
        Assert.Contains(Link, discord.Requests[0].Json.GetProperty("content").GetString(), StringComparison.Ordinal);
        var resolvedTitle = discord.Requests[1].Json.GetProperty("embeds")[0].GetProperty("title").GetString()!;
        Assert.StartsWith("RESOLVED: ", resolvedTitle, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Discord_delivers_the_resolved_notification_when_the_first_message_was_deleted()
    {
        await using var discord = new FakeHttpServer((request, _) => request.Method == "PATCH"
            ? ("404 Not Found", """{"message":"Unknown Message","code":10008}""")
            : ("200 OK", """{"id":"2"}"""));
        var receiver = NotificationTestData.ParseReceiver($"type = discord, url = \"{discord.Url}\"");

        var delivery = await receiver.TrySendAsync(
            ResolvedNotification with { FirstMessageId = $"{receiver.Channel.Destination}: 1" }, Dependencies);

        Assert.Equal((DeliveryOutcome.Delivered, 2), (delivery.Outcome, discord.Requests.Count));
    }

    [Fact]
    public async Task Discord_disables_mentions_and_escapes_links()
    {
        await using var discord = FakeHttpServer.WithResponse("200 OK", "{}");

        var notification = NotificationTestData.Create(title: "<@123> @everyone [x](http://evil.example) `/x`");
        await NotificationTestData.TrySendAsync($"type = discord, url = \"{discord.Url}\"", notification: notification);

        var body = discord.Requests.Single().Json;
        Assert.Equal("[]", body.GetProperty("allowed_mentions").GetProperty("parse").GetRawText());
        var text = body.GetProperty("content").GetString()!;
        Assert.DoesNotContain("@everyone", text, StringComparison.Ordinal);
        Assert.DoesNotContain("http://", text, StringComparison.Ordinal);
        Assert.Contains(@"\[x\]\(", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Discord_fails_immediately_and_backs_off_for_an_hour_when_the_webhook_is_deleted()
    {
        await using var discord = FakeHttpServer.WithResponse("404 Not Found", """{"message":"Unknown Webhook","code":10015}""");

        var delivery = await NotificationTestData.TrySendAsync($"type = discord, url = \"{discord.Url}\"");

        Assert.Equal((true, TimeSpan.FromHours(1)), (delivery.IsConfigError, delivery.RetryAfter));
        Assert.Matches(@"^DiscordBot \(.+, .+\)$", discord.Requests.Single().Headers["User-Agent"]);
    }

    [Fact]
    public async Task Matrix_uses_the_key_as_transaction_id_and_replies_to_the_first_event_on_resolve()
    {
        // The fake server derives the event ID from the transaction ID, because Matrix deduplicates requests by transaction ID.
        await using var matrix = new FakeHttpServer((r, _) => ("200 OK", $$"""{"event_id":"${{r.Target.Split('/')[^1]}}"}"""));
        var receiver = NotificationTestData.ParseReceiver(
            $"type = matrix, token = \"env:TOKEN\", room = \"!r:example.org\", url = \"{matrix.Url}/\"", Dependencies);

        var first = await receiver.TrySendAsync(
            NotificationTestData.Create("i1-5/ops/1", title: "@ann:example.org <b>") with { Link = Link }, Dependencies);
        await receiver.TrySendAsync(ResolvedNotification with { FirstMessageId = first.MessageId }, Dependencies);

        var (firingRequest, resolvedRequest) = (matrix.Requests[0], matrix.Requests[1]);
        Assert.Equal(
            ("PUT", "/_matrix/client/v3/rooms/%21r%3Aexample.org/send/m.room.message/i1-5-ops-1", "Bearer s3cret"),
            (firingRequest.Method, firingRequest.Target, firingRequest.Headers["Authorization"]));
        var html = firingRequest.Json.GetProperty("formatted_body").GetString()!;
        Assert.StartsWith("<code>CRITICAL: @ann:example.org &lt;b&gt;</code>", html, StringComparison.Ordinal);
        Assert.Equal("{}", firingRequest.Json.GetProperty("m.mentions").GetRawText());
        Assert.False(firingRequest.Json.TryGetProperty("m.relates_to", out _));
        Assert.Equal("$i1-5-ops-1", resolvedRequest.Json.GetProperty("m.relates_to").GetProperty("m.in_reply_to").GetProperty("event_id")
            .GetString());
    }

    [Fact]
    public async Task Teams_sends_a_plain_text_card_with_a_link_button()
    {
        await using var teams = FakeHttpServer.WithResponse("202 Accepted");

        var delivery = await NotificationTestData.ParseReceiver($"type = teams, url = \"{teams.Url}/workflows/1?sig=x\"", Dependencies)
            .TrySendAsync(NotificationTestData.Create(title: "**x** <at>ann</at>") with { Link = Link }, Dependencies);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        var card = teams.Requests.Single().Json.GetProperty("attachments")[0].GetProperty("content");
        Assert.All(card.GetProperty("body").EnumerateArray(), b => Assert.Equal("RichTextBlock", b.GetProperty("type").GetString()));
        Assert.Equal("CRITICAL: **x** <at>ann</at>", card.GetProperty("body")[0].GetProperty("inlines")[0].GetProperty("text").GetString());
        var action = card.GetProperty("actions")[0];
        Assert.Equal(("Action.OpenUrl", Link), (action.GetProperty("type").GetString(), action.GetProperty("url").GetString()));
    }

    [Fact]
    public async Task Gotify_sends_plain_text_with_a_priority_and_a_link()
    {
        await using var gotify = FakeHttpServer.WithResponse("200 OK", """{"id":25}""");

        await NotificationTestData.ParseReceiver($"type = gotify, token = \"env:TOKEN\", url = \"{gotify.Url}/push/\"", Dependencies)
            .TrySendAsync(NotificationTestData.Create() with { Link = Link }, Dependencies);

        var request = Assert.Single(gotify.Requests);
        Assert.Equal(("/push/message", "s3cret"), (request.Target, request.Headers["X-Gotify-Key"]));
        var body = request.Json;
        Assert.Equal("CRITICAL: web-1: /var is 93 % full", body.GetProperty("title").GetString());
        Assert.Equal(8, body.GetProperty("priority").GetInt32());
        var extras = body.GetProperty("extras");
        Assert.Equal("text/plain", extras.GetProperty("client::display").GetProperty("contentType").GetString());
        Assert.Equal(Link, extras.GetProperty("client::notification").GetProperty("click").GetProperty("url").GetString());
    }

    [Fact]
    public async Task Pushover_sends_emergency_priority_and_cancels_it_on_resolve()
    {
        await using var pushover = FakeHttpServer.WithResponse("200 OK", """{"status":1}""");
        var receiver = CreatePushoverReceiver(pushover);

        await receiver.TrySendAsync(NotificationTestData.Create(
            "i1-5/ops/1", alerts: [.. NotificationTestData.CreateWithAlerts(500).Alerts]) with
        { Link = Link }, Dependencies);
        await receiver.TrySendAsync(ResolvedNotification, Dependencies);

        Assert.Equal(
            ["/1/messages.json", "/1/receipts/cancel_by_tag/i1-5-ops.json", "/1/messages.json"], pushover.Requests.Select(r => r.Target));
        var form = pushover.Requests[0].Form;
        Assert.Equal(
            ("s3cret", "u-1", "2", "60", "10800", "i1-5-ops", Link),
            (form["token"], form["user"], form["priority"], form["retry"], form["expire"], form["tags"], form["url"]));
        Assert.InRange(form["message"].Length, 500, 1_024);
        Assert.Equal("0", pushover.Requests[2].Form["priority"]);
    }

    [Fact]
    public async Task Pushover_retries_when_canceling_an_emergency_fails()
    {
        await using var pushover = FakeHttpServer.WithResponse("503 Busy");

        var delivery = await CreatePushoverReceiver(pushover).TrySendAsync(ResolvedNotification, Dependencies);

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Equal("/1/receipts/cancel_by_tag/i1-5-ops.json", Assert.Single(pushover.Requests).Target);
    }

    [Fact]
    public async Task PagerDuty_triggers_and_resolves_with_the_same_dedup_key()
    {
        await using var pagerDuty = FakeHttpServer.WithResponse("202 Accepted", """{"status":"success"}""");
        var receiver = NotificationTestData.ParseReceiver(
            $"type = pagerduty, key = \"env:TOKEN\", url = \"{pagerDuty.Url}\"", Dependencies);

        await receiver.TrySendAsync(NotificationTestData.Create("i1-5/ops/1") with { Link = Link }, Dependencies);
        await receiver.TrySendAsync(ResolvedNotification, Dependencies);

        var bodies = pagerDuty.Requests.Select(r => r.Json).ToList();
        Assert.All(pagerDuty.Requests, r => Assert.Equal("/v2/enqueue", r.Target));
        Assert.Equal(
            ["s3cret trigger i1-5-ops", "s3cret resolve i1-5-ops"],
            bodies.Select(b => $"{b.GetProperty("routing_key")} {b.GetProperty("event_action")} {b.GetProperty("dedup_key")}"));
        var payload = bodies[0].GetProperty("payload");
        Assert.Equal(
            ["web-1: /var is 93 % full", "web-1", "critical"],
            new[] { "summary", "source", "severity" }.Select(key => payload.GetProperty(key).GetString()));
        Assert.Equal(Link, bodies[0].GetProperty("links")[0].GetProperty("href").GetString());
    }

    [Fact]
    public async Task Opsgenie_closes_the_alert_by_its_alias()
    {
        await using var opsgenie = FakeHttpServer.WithResponse("202 Accepted", """{"result":"Request will be processed"}""");
        var receiver = NotificationTestData.ParseReceiver(
            $"type = opsgenie, key = \"env:TOKEN\", url = \"{opsgenie.Url}/jsm/ops/integration\"", Dependencies);

        await receiver.TrySendAsync(NotificationTestData.Create("i1-5/ops/1", title: new string('x', 200)), Dependencies);
        await receiver.TrySendAsync(ResolvedNotification, Dependencies);

        Assert.Equal(
            ["/jsm/ops/integration/v2/alerts", "/jsm/ops/integration/v2/alerts/i1-5-ops/close?identifierType=alias"],
            opsgenie.Requests.Select(r => r.Target));
        Assert.All(opsgenie.Requests, r => Assert.Equal("GenieKey s3cret", r.Headers["Authorization"]));
        var alert = opsgenie.Requests[0].Json;
        Assert.Equal(("i1-5-ops", "P1"), (alert.GetProperty("alias").GetString(), alert.GetProperty("priority").GetString()));
        Assert.Equal(130, alert.GetProperty("message").GetString()!.Length);
    }

    private static Receiver CreatePushoverReceiver(FakeHttpServer server) => NotificationTestData.ParseReceiver(
        $"type = pushover, token = \"env:TOKEN\", user = \"env:USER\", emergency = on, url = \"{server.Url}\"", Dependencies);

    private static IEnumerable<string> EnumerateStrings(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.String => [json.GetString()!],
        JsonValueKind.Object => json.EnumerateObject().SelectMany(p => EnumerateStrings(p.Value)),
        JsonValueKind.Array => json.EnumerateArray().SelectMany(EnumerateStrings),
        _ => [],
    };
}
