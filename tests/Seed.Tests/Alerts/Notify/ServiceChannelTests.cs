using ClusterMonitor.Seed.Alerts.Notify.Sending;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>Requests to chats, push services and on-call services, checked against what these document.</summary>
public sealed class ServiceChannelTests
{
    private const string Link = "https://monitor.example/alerts?id=a1";
    private static readonly ChannelDependencies World = Pages.World(("TOKEN", "s3cret"), ("USER", "u-1"));

    private static readonly Notification End = Pages.Of("i1-5/ops/2", kind: NotificationKind.Resolved);

    /// <summary>A service limits the UTF-16 units of one text, or the bytes of the whole.</summary>
    [Theory]
    [InlineData("discord", 2_000, int.MaxValue)]
    [InlineData("teams", int.MaxValue, 28 * 1024)]
    [InlineData("matrix, token = \"env:TOKEN\", room = \"!r:example.org\"", int.MaxValue, 65_536)]
    [InlineData("pagerduty, key = \"env:TOKEN\"", int.MaxValue, 512 * 1024)]
    [InlineData("opsgenie, key = \"env:TOKEN\"", 15_000, int.MaxValue)]
    public async Task The_longest_message_fits_whatever_its_letters(string type, int mostOfText, int mostOfBody)
    {
        foreach (var word in new[] { "Привет_", "磁盘快满了", "🔥\"\n<&*" })
        {
            await using var server = HttpDouble.Always("200 OK", "{}");
            var text = string.Concat(Enumerable.Repeat(word, 100));
            var alerts = Enumerable.Range(0, 500).Select(i => Pages.Alert($"a{i}", $"node-{i}", text)).ToArray();

            await Pages.Receiver($"type = {type}, url = \"{server.Url}\"", World).TryAsync(Pages.Of(title: text, alerts: alerts), World);

            var body = Assert.Single(server.Seen).Body;
            Assert.InRange(Encoding.UTF8.GetByteCount(body), 1_500, mostOfBody);
            Assert.InRange(Texts(JsonDocument.Parse(body).RootElement).Max(t => t.Length), 100, mostOfText);
            Assert.Matches(@"and \d+ more", body);
        }
    }

    [Fact]
    public async Task Discord_has_the_end_below_the_first_message_and_as_a_new_one()
    {
        await using var discord = new HttpDouble((_, visit) => ("200 OK", $$"""{"id":"{{visit}}","content":"…"}"""));
        var receiver = Pages.Receiver($"type = discord, url = \"{discord.Url}/api/webhooks/7/abc?thread_id=9\"", World);

        var first = await receiver.TryAsync(Pages.Of("i1-5/ops/1") with { Link = Link }, World);
        await receiver.TryAsync(End with { FirstMessage = first.MessageId }, World);

        Assert.Equal(
            [
                "POST /api/webhooks/7/abc?thread_id=9&wait=true",
                "PATCH /api/webhooks/7/abc/messages/1?thread_id=9",
                "POST /api/webhooks/7/abc?thread_id=9&wait=true",
            ],
            discord.Seen.Select(r => $"{r.Method} {r.Target}"));
        Assert.Contains(Link, discord.Seen[0].Json.GetProperty("content").GetString(), StringComparison.Ordinal);
        var end = discord.Seen[1].Json.GetProperty("embeds")[0].GetProperty("title").GetString()!;
        Assert.StartsWith("RESOLVED: ", end, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Discord_gets_the_end_also_when_the_first_message_was_deleted()
    {
        await using var discord = new HttpDouble((request, _) => request.Method == "PATCH"
            ? ("404 Not Found", """{"message":"Unknown Message","code":10008}""")
            : ("200 OK", """{"id":"2"}"""));
        var receiver = Pages.Receiver($"type = discord, url = \"{discord.Url}\"");

        var delivery = await receiver.TryAsync(End with { FirstMessage = $"{receiver.Channel.Where}: 1" }, World);

        Assert.Equal((DeliveryOutcome.Delivered, 2), (delivery.Outcome, discord.Seen.Count));
    }

    [Fact]
    public async Task Discord_mentions_nobody_and_makes_no_link_of_a_name()
    {
        await using var discord = HttpDouble.Always("200 OK", "{}");

        var notification = Pages.Of(title: "<@123> @everyone [x](http://evil.example) `/x`");
        await Pages.TryAsync($"type = discord, url = \"{discord.Url}\"", notification: notification);

        var body = discord.Seen.Single().Json;
        Assert.Equal("[]", body.GetProperty("allowed_mentions").GetProperty("parse").GetRawText());
        var text = body.GetProperty("content").GetString()!;
        Assert.DoesNotContain("@everyone", text, StringComparison.Ordinal);
        Assert.DoesNotContain("http://", text, StringComparison.Ordinal);
        Assert.Contains(@"\[x\]\(", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_Discord_webhook_is_reported_at_once_and_not_called_for_an_hour()
    {
        await using var discord = HttpDouble.Always("404 Not Found", """{"message":"Unknown Webhook","code":10015}""");
        var lane = new ReceiverQueue(RetryPolicy.Default);
        lane.Add(Pages.Of(), TimeSpan.Zero);

        var delivery = await Pages.TryAsync($"type = discord, url = \"{discord.Url}\"", notification: lane.Next(TimeSpan.Zero));

        Assert.IsType<ReceiverFailed>(lane.Ended(delivery, TimeSpan.Zero, Pages.At, 0.5).News);
        Assert.Null(lane.Next(TimeSpan.FromMinutes(59)));
        Assert.NotNull(lane.Next(TimeSpan.FromMinutes(60)));
        Assert.Matches(@"^DiscordBot \(.+, .+\)$", discord.Seen.Single().Headers["User-Agent"]);
    }

    [Fact]
    public async Task Matrix_has_one_event_for_a_repeated_message_and_the_end_answers_it()
    {
        // The server knows a transaction by its id, and gives the event that it made of it.
        await using var matrix = new HttpDouble((r, _) => ("200 OK", $$"""{"event_id":"${{r.Target.Split('/')[^1]}}"}"""));
        var receiver = Pages.Receiver($"type = matrix, token = \"env:TOKEN\", room = \"!r:example.org\", url = \"{matrix.Url}/\"", World);

        var first = await receiver.TryAsync(Pages.Of("i1-5/ops/1", title: "@ann:example.org <b>") with { Link = Link }, World);
        await receiver.TryAsync(End with { FirstMessage = first.MessageId }, World);

        var (start, end) = (matrix.Seen[0], matrix.Seen[1]);
        Assert.Equal(
            ("PUT", "/_matrix/client/v3/rooms/%21r%3Aexample.org/send/m.room.message/i1-5-ops-1", "Bearer s3cret"),
            (start.Method, start.Target, start.Headers["Authorization"]));
        var html = start.Json.GetProperty("formatted_body").GetString()!;
        Assert.StartsWith("<code>CRITICAL: @ann:example.org &lt;b&gt;</code>", html, StringComparison.Ordinal);
        Assert.Equal("{}", start.Json.GetProperty("m.mentions").GetRawText());
        Assert.False(start.Json.TryGetProperty("m.relates_to", out _));
        Assert.Equal("$i1-5-ops-1", end.Json.GetProperty("m.relates_to").GetProperty("m.in_reply_to").GetProperty("event_id").GetString());
    }

    [Fact]
    public async Task Teams_gets_a_card_of_plain_text_with_a_button()
    {
        await using var teams = HttpDouble.Always("202 Accepted");

        var delivery = await Pages.Receiver($"type = teams, url = \"{teams.Url}/workflows/1?sig=x\"", World)
            .TryAsync(Pages.Of(title: "**x** <at>ann</at>") with { Link = Link }, World);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        var card = teams.Seen.Single().Json.GetProperty("attachments")[0].GetProperty("content");
        Assert.All(card.GetProperty("body").EnumerateArray(), b => Assert.Equal("RichTextBlock", b.GetProperty("type").GetString()));
        Assert.Equal("CRITICAL: **x** <at>ann</at>", card.GetProperty("body")[0].GetProperty("inlines")[0].GetProperty("text").GetString());
        var action = card.GetProperty("actions")[0];
        Assert.Equal(("Action.OpenUrl", Link), (action.GetProperty("type").GetString(), action.GetProperty("url").GetString()));
    }

    [Fact]
    public async Task Gotify_gets_plain_text_with_priority_and_a_link()
    {
        await using var gotify = HttpDouble.Always("200 OK", """{"id":25}""");

        await Pages.Receiver($"type = gotify, token = \"env:TOKEN\", url = \"{gotify.Url}/push/\"", World)
            .TryAsync(Pages.Of() with { Link = Link }, World);

        var request = Assert.Single(gotify.Seen);
        Assert.Equal(("/push/message", "s3cret"), (request.Target, request.Headers["X-Gotify-Key"]));
        var body = request.Json;
        Assert.Equal("CRITICAL: web-1: /var is 93 % full", body.GetProperty("title").GetString());
        Assert.Equal(8, body.GetProperty("priority").GetInt32());
        var extras = body.GetProperty("extras");
        Assert.Equal("text/plain", extras.GetProperty("client::display").GetProperty("contentType").GetString());
        Assert.Equal(Link, extras.GetProperty("client::notification").GetProperty("click").GetProperty("url").GetString());
    }

    [Fact]
    public async Task Pushover_rings_until_the_alerts_are_over()
    {
        await using var pushover = HttpDouble.Always("200 OK", """{"status":1}""");
        var receiver = Pushover(pushover);

        await receiver.TryAsync(Pages.Of("i1-5/ops/1", alerts: [.. Pages.Big(500).Alerts]) with { Link = Link }, World);
        await receiver.TryAsync(End, World);

        Assert.Equal(
            ["/1/messages.json", "/1/receipts/cancel_by_tag/i1-5-ops.json", "/1/messages.json"], pushover.Seen.Select(r => r.Target));
        var form = pushover.Seen[0].Form;
        Assert.Equal(
            ("s3cret", "u-1", "2", "60", "10800", "i1-5-ops", Link),
            (form["token"], form["user"], form["priority"], form["retry"], form["expire"], form["tags"], form["url"]));
        Assert.InRange(form["message"].Length, 500, 1_024);
        Assert.Equal("0", pushover.Seen[2].Form["priority"]);
    }

    [Fact]
    public async Task An_emergency_that_could_not_be_cancelled_is_cancelled_later()
    {
        await using var pushover = HttpDouble.Always("503 Busy");

        var delivery = await Pushover(pushover).TryAsync(End, World);

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Equal("/1/receipts/cancel_by_tag/i1-5-ops.json", Assert.Single(pushover.Seen).Target);
    }

    [Fact]
    public async Task PagerDuty_resolves_what_the_first_message_triggered()
    {
        await using var duty = HttpDouble.Always("202 Accepted", """{"status":"success"}""");
        var receiver = Pages.Receiver($"type = pagerduty, key = \"env:TOKEN\", url = \"{duty.Url}\"", World);

        await receiver.TryAsync(Pages.Of("i1-5/ops/1") with { Link = Link }, World);
        await receiver.TryAsync(End, World);

        var bodies = duty.Seen.Select(r => r.Json).ToList();
        Assert.All(duty.Seen, r => Assert.Equal("/v2/enqueue", r.Target));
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
        await using var opsgenie = HttpDouble.Always("202 Accepted", """{"result":"Request will be processed"}""");
        var receiver = Pages.Receiver($"type = opsgenie, key = \"env:TOKEN\", url = \"{opsgenie.Url}/jsm/ops/integration\"", World);

        await receiver.TryAsync(Pages.Of("i1-5/ops/1", title: new string('x', 200)), World);
        await receiver.TryAsync(End, World);

        Assert.Equal(
            ["/jsm/ops/integration/v2/alerts", "/jsm/ops/integration/v2/alerts/i1-5-ops/close?identifierType=alias"],
            opsgenie.Seen.Select(r => r.Target));
        Assert.All(opsgenie.Seen, r => Assert.Equal("GenieKey s3cret", r.Headers["Authorization"]));
        var alert = opsgenie.Seen[0].Json;
        Assert.Equal(("i1-5-ops", "P1"), (alert.GetProperty("alias").GetString(), alert.GetProperty("priority").GetString()));
        Assert.Equal(130, alert.GetProperty("message").GetString()!.Length);
    }

    private static Receiver Pushover(HttpDouble server) => Pages.Receiver(
        $"type = pushover, token = \"env:TOKEN\", user = \"env:USER\", emergency = on, url = \"{server.Url}\"", World);

    private static IEnumerable<string> Texts(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.String => [json.GetString()!],
        JsonValueKind.Object => json.EnumerateObject().SelectMany(p => Texts(p.Value)),
        JsonValueKind.Array => json.EnumerateArray().SelectMany(Texts),
        _ => [],
    };
}
