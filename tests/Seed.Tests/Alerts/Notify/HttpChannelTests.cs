using ClusterMonitor.Seed.Alerts.Notify.Channels;
using ClusterMonitor.Seed.Tests.Trust;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>
/// Webhook, Twilio and ntfy against a web server of the test's own, checked against the request formats that these publish.
/// </summary>
public sealed class HttpChannelTests
{
    private const string Account = "ACaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";

    private static readonly ChannelDependencies World = Pages.World(("TOKEN", "s3cret"));

    [Fact]
    public async Task A_webhook_gets_the_page_as_json_with_its_key()
    {
        await using var server = HttpDouble.Always("204 No Content");
        var world = Pages.World(("AUTH", "Bearer xyz"));

        var delivery = await Pages.TryAsync($"type = webhook, url = \"{server.Url}/hook?a=b\", authorization = \"env:AUTH\"", world);

        Assert.Equal(Delivery.Delivered(), delivery);
        var request = Assert.Single(server.Seen);
        Assert.Equal(
            ("POST", "/hook?a=b", "Bearer xyz", "\"i1-mail-1\""),
            (request.Method, request.Target, request.Headers["Authorization"], request.Headers["Idempotency-Key"]));
        Assert.Equal("application/json; charset=utf-8", request.Headers["Content-Type"]);
        var json = request.Json;
        Assert.Equal("firing", json.GetProperty("kind").GetString());
        Assert.Equal("2026-11-21T20:15:00.000Z", json.GetProperty("time").GetString());
        var alert = json.GetProperty("alerts")[0];
        Assert.Equal("/var", alert.GetProperty("attributes").GetProperty("mountpoint").GetString());
        Assert.Equal("b4", alert.GetProperty("labels").GetProperty("rack").GetString());
    }

    [Fact]
    public void Slack_gets_a_text_in_which_nothing_is_a_command()
    {
        var text = Text("slack", Pages.HostileNotification());

        Assert.DoesNotContain("<", text, StringComparison.Ordinal);
        Assert.Contains("&lt;!channel&gt;", text, StringComparison.Ordinal);
        Assert.DoesNotContain("\u202e", text, StringComparison.Ordinal);
        Assert.StartsWith("*CRITICAL: ", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(":smile: :+1:", ":\u200bsmile: :\u200b+1:")]
    [InlineData("*b* ~s~ `c`", "\u00ad*\u00adb\u00ad*\u00ad \u00ad~\u00ads\u00ad~\u00ad \u00ad`\u00adc\u00ad`\u00ad")]
    [InlineData("_i_", "\u00ad_\u00adi\u00ad_\u00ad")]
    [InlineData("http://x.example", "http:\u200b//x.example")]
    [InlineData("snake_case at 20:15:00 on db:5432", "snake_case at 20:15:00 on db:5432")]
    public void Slack_shows_markup_in_labels_literally(string title, string sent) =>
        Assert.StartsWith($"*CRITICAL: {sent}*\n", Text("slack", Pages.Of(title: title)), StringComparison.Ordinal);

    [Fact]
    public void Mattermost_gets_a_text_in_which_nothing_is_a_mention_or_a_link()
    {
        var text = Text("mattermost", Pages.HostileNotification() with { Title = "[x](http://evil) `@all`" });

        Assert.DoesNotContain("@all", text, StringComparison.Ordinal);
        Assert.Contains("\\[x\\]\\(http:\u200b//evil", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Mattermost_shows_no_backslash_that_it_does_not_take_for_an_escape()
    {
        var text = Text("mattermost", Pages.Of(title: "web-1: a@b & <c> $d$ :smile: 50 % ~ ok"));

        // Its Markdown knows these escapes (lib/marked.js of mattermost/marked) and shows any other backslash.
        Assert.DoesNotMatch(@"(?<!\\)(?:\\\\)*\\[^\\`*{}\[\]()#+\-.!_>|~]", text);
        Assert.StartsWith(
            "**CRITICAL: web\\-1: a@\u200bb & <\u200bc\\> $\u200bd$ :\u200bsmile: 50 % \\~ ok**", text, StringComparison.Ordinal);
        Assert.StartsWith(
            @"**CRITICAL: C:\u200b\temp \\\srv\_x \\**".Replace(@"\u200b", "\u200b", StringComparison.Ordinal),
            Text("mattermost", Pages.Of(title: @"C:\temp \\srv_x \")),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_chat_does_not_repeat_the_words_of_the_subject()
    {
        var text = Text("slack", Pages.Of(alerts: Pages.Alert(text: "/var is 93 % full")));

        Assert.Equal("*CRITICAL: web-1: /var is 93 % full*\nTo take it on: Tui ack a1", text);
    }

    [Theory]
    [InlineData(1, "*CRITICAL: web-1: /var is 93 % full*")]
    [InlineData(90, "*CRITICAL: web-1: /var is 93 % full (2026-11-21 20:15:00 UTC)*")]
    public async Task A_message_that_waited_for_its_receiver_says_of_when_it_is(int minutes, string subject)
    {
        await using var server = HttpDouble.Always("200 OK");
        var needs = Pages.World() with { Clock = new StandingClock(Pages.At.AddMinutes(minutes)) };

        var delivery = await Pages.TryAsync($"type = webhook, format = slack, url = \"{server.Url}\"", needs);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        Assert.StartsWith(subject, server.Seen.Single().Json.GetProperty("text").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_chat_names_what_fits_and_counts_the_rest()
    {
        var text = Text("slack", Pages.Big(10_000));

        Assert.InRange(text.Length, 500, 4_000);
        Assert.Contains("and 9,955 more", text, StringComparison.Ordinal);
        Assert.Equal(45, text.Count(c => c == '•'));
    }

    [Fact]
    public async Task Twilio_gets_the_form_of_its_message_resource_with_basic_authentication()
    {
        await using var server = HttpDouble.Always("201 Created", "{\"sid\":\"SM1\",\"status\":\"queued\"}");

        var delivery = await Twilio(server).TryAsync(Pages.Of(), World);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        Assert.Equal(2, server.Seen.Count);
        var request = server.Seen[0];
        Assert.Equal($"/2010-04-01/Accounts/{Account}/Messages.json", request.Target);
        Assert.Equal("application/x-www-form-urlencoded", request.Headers["Content-Type"]);
        Assert.Equal($"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Account}:s3cret"))}", request.Headers["Authorization"]);
        var form = request.Form;
        Assert.Equal(["Body", "From", "To"], form.Keys.Order());
        Assert.Equal(("+15005550006", "+4930123456"), (form["From"], form["To"]));
        Assert.StartsWith("CRITICAL: web-1: /var is 93 % full", form["Body"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_number_that_got_its_message_does_not_get_it_again_for_the_sake_of_another()
    {
        await using var server = new HttpDouble((r, visit) => r.Form["To"] == "+4930999999" && visit < 3
            ? ("503 Busy", "")
            : ("201 Created", "{}"));
        var receiver = Twilio(server);

        var first = await receiver.TryAsync(Pages.Of(), World);
        var second = await receiver.TryAsync(Pages.Of(), World);

        Assert.Equal((DeliveryOutcome.Retry, DeliveryOutcome.Delivered), (first.Outcome, second.Outcome));
        Assert.Equal(["+4930123456", "+4930999999", "+4930999999"], server.Seen.Select(r => r.Form["To"]));
    }

    [Fact]
    public async Task Twilios_own_words_are_told_without_the_secret()
    {
        await using var server = HttpDouble.Always(
            "400 Bad Request", "{\"code\":21211,\"message\":\"The number +49 with token s3cret is not valid\",\"status\":400}");

        var delivery = await Twilio(server).TryAsync(Pages.Of(), World);

        Assert.Equal(DeliveryOutcome.Rejected, delivery.Outcome);
        Assert.Contains("The number +49 with token *** is not valid", delivery.Why, StringComparison.Ordinal);
    }

    [Fact]
    public void A_short_message_is_short_and_plain()
    {
        var channel = (TwilioChannel)Twilio(HttpDouble.Always("200 OK")).Channel;
        string Body(Notification notification) => channel.Form(notification, "+1").Single(f => f.Key == "Body").Value;

        Assert.InRange(Body(Pages.Big(40)).Length, 100, 306);
        Assert.Matches(@" \+\d+$", Body(Pages.Big(40)));
        Assert.DoesNotContain(Body(Pages.HostileNotification()), char.IsControl);
    }

    [Fact]
    public async Task Ntfy_gets_its_json_with_priority_and_token()
    {
        await using var server = HttpDouble.Always("200 OK", "{}");

        var delivery = await Pages.TryAsync($"type = ntfy, topic = ops, token = \"env:TOKEN\", url = \"{server.Url}\"", World);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        var request = Assert.Single(server.Seen);
        Assert.Equal(("POST", "/", "Bearer s3cret"), (request.Method, request.Target, request.Headers["Authorization"]));
        var json = request.Json;
        Assert.Equal(("ops", 5), (json.GetProperty("topic").GetString(), json.GetProperty("priority").GetInt32()));
        Assert.Equal("CRITICAL: web-1: /var is 93 % full", json.GetProperty("title").GetString());
        Assert.Contains("mountpoint=/var", json.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Equal("rotating_light", json.GetProperty("tags")[0].GetString());
    }

    [Fact]
    public void Ntfy_never_gets_more_than_it_shows()
    {
        var alerts = Enumerable.Range(0, 100).Select(i => Pages.Alert($"a{i}", new string('ü', 200), new string('€', 500)));

        Assert.InRange(NtfyBody(Pages.Of(alerts: [.. alerts])).OfMessage, 3_000, 3_900);
    }

    [Theory]
    [InlineData("Привет")]
    [InlineData("磁盘快满了")]
    [InlineData("🔥\"\n")]
    public void Ntfy_gets_no_body_that_it_refuses_whatever_the_letters(string word)
    {
        var text = string.Concat(Enumerable.Repeat(word, 100));
        var alerts = Enumerable.Range(0, 100).Select(i => Pages.Alert($"a{i}", "node", text));
        var size = NtfyBody(Pages.Of(title: text, alerts: [.. alerts]));

        Assert.InRange(size.All, 3_900, 8_192);
        Assert.InRange(size.OfMessage, 1_500, 4_096);
    }

    [Theory]
    [InlineData("10.1.2.3:8065", "", false)]
    [InlineData("10.1.2.3:8065", "*", true)]
    [InlineData("10.1.2.3:8065", "localhost,10.0.0.0/8", true)]
    [InlineData("10.1.2.3:8065", "10.9.9.9/8", true)]
    [InlineData("10.1.2.3:8065", "10.1.2.3", true)]
    [InlineData("10.1.2.3:8065", "10.1.2.3:8065", true)]
    [InlineData("10.1.2.3:8065", "10.1.2.3:80", false)]
    [InlineData("10.1.2.3:8065", "192.168.0.0/16, 10.1.2.0/24", true)]
    [InlineData("10.1.2.3:8065", "10.1.3.0/24", false)]
    [InlineData("10.1.2.3:8065", "10.1.2.0/99,10.1.2/24,/,:,[", false)]
    [InlineData("chat.example.org", "example.org", true)]
    [InlineData("chat.example.org", ".example.org", true)]
    [InlineData("chat.example.org", "*.example.org", true)]
    [InlineData("chat.example.org", "Chat.Example.ORG", true)]
    [InlineData("chat.example.org", "ample.org", false)]
    [InlineData("chat.example.org", "hook.chat.example.org", false)]
    [InlineData("chat.example.org", "fd00::/8", false)]
    [InlineData("[fd00::1]:8065", "fd00::/8", true)]
    [InlineData("[::1]", "[::1]", true)]
    public void No_proxy_names_addresses_networks_and_domains_with_all_below_them(string host, string list, bool direct) =>
        Assert.Equal(direct, WebProxies.IsDirect(new Uri($"http://{host}/hook"), list));

    [Fact]
    public void An_address_with_a_login_is_refused_and_the_login_not_repeated()
    {
        foreach (var url in new[] { "ann:s3cret@example.org/hook", "ann:s3/c@ret@example.org/hook", "s3cret@example.org" })
        {
            var error = Assert.Throws<HoconException>(() => Pages.Receiver($"type = webhook, url = \"https://{url}\""));
            Assert.Contains("https://***@example.org", error.Message, StringComparison.Ordinal);
            Assert.Contains("without user and password", error.Message, StringComparison.Ordinal);
        }

        var mail = Assert.Throws<HoconException>(() => Pages.Receiver(
            "type = email, server = \"ann:s3cret@mx.example.org\", from = \"a@b.c\", to = \"a@b.c\""));
        Assert.DoesNotContain("s3cret", mail.Message, StringComparison.Ordinal);
        Assert.Equal(
            "the proxy 'http://***@10.0.0.1:3128/' said 407",
            new SecretRedactor(_ => null).Scrub("the proxy 'http://ann:s3cret@10.0.0.1:3128/' said 407"));
    }

    [Theory]
    [InlineData(DeliveryOutcome.Rejected, 400, 413, 422)]
    [InlineData(DeliveryOutcome.Retry, 301, 401, 404, 409, 500, 503)]
    public void A_status_means(object outcome, params int[] statuses) =>
        Assert.All(statuses, s => Assert.Equal(outcome, HttpPost.Meaning((HttpStatusCode)s, null, "x").Outcome));

    [Fact]
    public async Task Servers_that_stall_hang_up_or_are_not_there_are_tried_again()
    {
        await using var stalls = HttpDouble.Always("stall");
        await using var cuts = new HttpDouble((_, _) => null);
        using var nobody = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        nobody.Bind(new IPEndPoint(IPAddress.Loopback, 0)); // and does not listen: nobody else can at this port

        Assert.Equal(Delivery.Retry("no answer within 1 s"), await Pages.TryAsync($"type = webhook, url = \"{stalls.Url}\", timeout = 1s"));
        Assert.Equal(DeliveryOutcome.Retry, (await Pages.TryAsync($"type = webhook, url = \"{cuts.Url}\", timeout = 30s")).Outcome);
        var refused = await Pages.TryAsync($"type = webhook, url = \"http://{nobody.LocalEndPoint}\"");
        Assert.Equal(DeliveryOutcome.Retry, refused.Outcome);
        Assert.Contains("refused", refused.Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secret_address_is_never_told()
    {
        var world = Pages.World(("HOOK", "http://127.0.0.1:9/services/T000/B000/XXXX"));

        var delivery = await Pages.TryAsync("type = webhook, url = \"env:HOOK\", format = slack", world);

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.DoesNotContain("XXXX", delivery.Why, StringComparison.Ordinal);
    }

    private static Receiver Twilio(HttpDouble server) => Pages.Receiver(
        $"type = twilio, account = {Account}, token = \"env:TOKEN\", from = \"+15005550006\", to = [\"+4930123456\", \"+4930999999\"], url "
            + $"= \"{server.Url}\"",
        World);

    /// <summary>In bytes.</summary>
    private static (int All, int OfMessage) NtfyBody(Notification notification)
    {
        var body = ((NtfyChannel)Pages.Receiver("type = ntfy, topic = ops").Channel).Body(notification);
        return (body.Length, Encoding.UTF8.GetByteCount(JsonDocument.Parse(body).RootElement.GetProperty("message").GetString()!));
    }

    private static string Text(string format, Notification notification)
    {
        var channel = (WebhookChannel)Pages.Receiver($"type = webhook, url = \"http://x\", format = {format}").Channel;
        return JsonDocument.Parse(channel.Body(notification)).RootElement.GetProperty("text").GetString()!;
    }
}
