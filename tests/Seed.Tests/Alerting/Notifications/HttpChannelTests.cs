using ClusterMonitor.Seed.Alerting.Notifications.Channels;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Verifies webhook, Twilio and ntfy requests against their published formats, using a local HTTP server.</summary>
public sealed class HttpChannelTests
{
    private const string Account = "ACaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";

    private static readonly ChannelDependencies Dependencies = NotificationTestData.CreateDependencies(("TOKEN", "s3cret"));

    [Fact]
    public async Task Webhook_posts_the_notification_as_JSON_with_an_idempotency_key()
    {
        await using var server = FakeHttpServer.WithResponse("204 No Content");
        var dependencies = NotificationTestData.CreateDependencies(("AUTH", "Bearer xyz"));

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = webhook, url = \"{server.Url}/hook?a=b\", authorization = \"env:AUTH\"", dependencies);

        Assert.Equal(DeliveryResult.Delivered(), delivery);
        var request = Assert.Single(server.Requests);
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
    public void Slack_text_escapes_control_sequences()
    {
        var text = FormatChatText("slack", NotificationTestData.CreateWithInjectionPayload());

        Assert.DoesNotContain("<", text, StringComparison.Ordinal);
        Assert.Contains("&lt;!channel&gt;", text, StringComparison.Ordinal);
        Assert.DoesNotContain("\u202e", text, StringComparison.Ordinal);
        Assert.StartsWith("*CRITICAL: ", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(":smile: :+1:", ":\u200bsmile: :\u200b+1:")]
    [InlineData("*b* ~s~", "\u00ad*\u00adb\u00ad*\u00ad \u00ad~\u00ads\u00ad~\u00ad")]
    [InlineData("_i_", "\u00ad_\u00adi\u00ad_\u00ad")]
    [InlineData("http://x.example", "http:\u200b//x.example")]
    [InlineData("snake_case at 20:15:00 on db:5432", "snake_case at 20:15:00 on db:5432")]
    public void Slack_text_renders_markup_in_labels_literally(string title, string expectedText) =>
        Assert.StartsWith(
            $"*CRITICAL: {expectedText}*\n", FormatChatText("slack", NotificationTestData.Create(title: title)), StringComparison.Ordinal);

    [Fact]
    public void Mattermost_text_contains_no_mentions_or_links()
    {
        var text = FormatChatText(
            "mattermost", NotificationTestData.CreateWithInjectionPayload() with { Title = "[x](http://evil) `@all" });

        Assert.DoesNotContain("@all", text, StringComparison.Ordinal);
        Assert.Contains("\\[x\\]\\(http:\u200b//evil", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Mattermost_text_uses_only_supported_backslash_escapes()
    {
        var text = FormatChatText("mattermost", NotificationTestData.Create(title: "web-1: a@b & <c> $d$ :smile: 50 % ~ ok"));

        // Mattermost recognizes only these escapes (lib/marked.js in mattermost/marked) and renders any other backslash literally.
        Assert.DoesNotMatch(@"(?<!\\)(?:\\\\)*\\[^\\`*{}\[\]()#+\-.!_>|~]", text);
        Assert.StartsWith(
            "**CRITICAL: web\\-1: a@\u200bb & <\u200bc\\> $\u200bd$ :\u200bsmile: 50 % \\~ ok**", text, StringComparison.Ordinal);
        Assert.StartsWith(
            @"**CRITICAL: C:\u200b\temp \\\srv\_x \\**".Replace(@"\u200b", "\u200b", StringComparison.Ordinal),
            FormatChatText("mattermost", NotificationTestData.Create(title: @"C:\temp \\srv_x \")),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Chat_message_does_not_repeat_the_subject_in_the_body()
    {
        var text = FormatChatText(
            "slack", NotificationTestData.Create(alerts: NotificationTestData.CreateAlert(text: "/var is 93 % full")));

        Assert.Equal("*CRITICAL: web-1: /var is 93 % full*\nAcknowledge: clustermonitor alert ack a1", text);
    }

    [Theory]
    [InlineData(1, "*CRITICAL: web-1: /var is 93 % full*")]
    [InlineData(90, "*CRITICAL: web-1: /var is 93 % full (2026-11-21 20:15:00 UTC)*")]
    public async Task Delayed_notification_includes_its_original_timestamp(int minutes, string subject)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");
        var dependencies = NotificationTestData.CreateDependencies() with
        {
            Clock = new ManualTimeProvider(NotificationTestData.Timestamp.AddMinutes(minutes)),
        };

        var delivery = await NotificationTestData.TrySendAsync($"type = webhook, format = slack, url = \"{server.Url}\"", dependencies);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        Assert.StartsWith(subject, server.Requests.Single().Json.GetProperty("text").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Chat_message_lists_the_alerts_that_fit_and_counts_the_rest()
    {
        var text = FormatChatText("slack", NotificationTestData.CreateWithAlerts(10_000));

        Assert.InRange(text.Length, 500, 4_000);
        Assert.Contains("and 9,955 more", text, StringComparison.Ordinal);
        Assert.Equal(45, text.Count(c => c == '•'));
    }

    [Fact]
    public async Task Twilio_posts_a_form_to_the_Messages_resource_with_basic_authentication()
    {
        await using var server = FakeHttpServer.WithResponse("201 Created", "{\"sid\":\"SM1\",\"status\":\"queued\"}");

        var delivery = await CreateTwilioReceiver(server).TrySendToFirstAsync(NotificationTestData.Create(), Dependencies);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        var request = Assert.Single(server.Requests);
        Assert.Equal($"/2010-04-01/Accounts/{Account}/Messages.json", request.Target);
        Assert.Equal("application/x-www-form-urlencoded", request.Headers["Content-Type"]);
        Assert.Equal($"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Account}:s3cret"))}", request.Headers["Authorization"]);
        var form = request.Form;
        Assert.Equal(["Body", "From", "To"], form.Keys.Order());
        Assert.Equal(("+15005550006", "+4930123456"), (form["From"], form["To"]));
        Assert.StartsWith("CRITICAL: web-1: /var is 93 % full", form["Body"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Twilio_reports_a_result_for_each_number()
    {
        await using var server = new FakeHttpServer((r, _) => r.Form["To"] == "+4930999999" ? ("503 Busy", "") : ("201 Created", "{}"));

        var summary = await CreateTwilioReceiver(server).TrySendToAllAsync(NotificationTestData.Create(), Dependencies);

        Assert.False(summary.IsDelivered);
        Assert.Equal("+4930999999: server returned HTTP 503; accepted for +4930123456", summary.FormatFailure(hideResponses: true));
        Assert.Equal(2, server.Requests.Count);
    }

    [Theory]
    [InlineData("""{"status":"delivered","error_code":null}""", true, "Twilio has confirmed the delivery")]
    [InlineData("""{"status":"undelivered","error_code":30034}""", false, "could not deliver it; see https://www.twilio.com/docs/api/")]
    public async Task Twilio_test_waits_for_the_final_status(string status, bool isDelivered, string reason)
    {
        await using var server = new FakeHttpServer((_, number) => ("200 OK", number < 3 ? """{"sid":"SM1","status":"sent"}""" : status));

        var delivery = await CreateTwilioReceiver(server)
            .TrySendToFirstAsync(NotificationTestData.Create(kind: NotificationKind.Test), Dependencies);

        Assert.Equal(isDelivered, delivery.Outcome == DeliveryOutcome.Delivered);
        Assert.Contains(reason, delivery.Reason, StringComparison.Ordinal);
        var request = server.Requests[^1];
        Assert.Equal(("GET", $"/2010-04-01/Accounts/{Account}/Messages/SM1.json"), (request.Method, request.Target));
        Assert.Equal(server.Requests[0].Headers["Authorization"], request.Headers["Authorization"]);
    }

    [Theory]
    [InlineData("true", true, "Opsgenie has created the alert")]
    [InlineData("false", false, "Opsgenie accepted the request but did not create the alert: Team not found")]
    public async Task Opsgenie_test_waits_until_the_request_is_processed(string isSuccess, bool isDelivered, string reason)
    {
        await using var server = new FakeHttpServer((_, number) => number switch
        {
            1 => ("202 Accepted", """{"requestId":"r-1"}"""),
            2 => ("404 Not Found", "{}"),
            _ => ("200 OK", $$$"""{"data":{"isSuccess":{{{isSuccess}}},"status":"Team not found"}}"""),
        });

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = opsgenie, key = \"env:TOKEN\", url = \"{server.Url}\"",
            Dependencies,
            NotificationTestData.Create(kind: NotificationKind.Test));

        Assert.Equal((isDelivered, reason), (delivery.Outcome == DeliveryOutcome.Delivered, delivery.Reason));
        Assert.Equal("/v2/alerts/requests/r-1", server.Requests[^1].Target);
    }

    [Fact]
    public async Task An_accepted_test_without_a_final_status_succeeds_with_a_note()
    {
        using var timeout = new CancellationTokenSource();

        var delivery = await DeliveryStatusPoller.WaitAsync("Twilio", GetStatusAsync, TimeProvider.System, timeout.Token);

        Assert.Equal(DeliveryResult.Delivered("Twilio has not confirmed the delivery; check its logs"), delivery);

        async Task<DeliveryResult?> GetStatusAsync()
        {
            await timeout.CancelAsync();
            return null;
        }
    }

    [Fact]
    public async Task Twilio_error_message_is_reported_with_the_secret_redacted()
    {
        await using var server = FakeHttpServer.WithResponse(
            "400 Bad Request", "{\"code\":21211,\"message\":\"The number +49 with token s3cret is not valid\",\"status\":400}");

        var delivery = await CreateTwilioReceiver(server).TrySendToFirstAsync(NotificationTestData.Create(), Dependencies);

        Assert.Equal(DeliveryOutcome.Rejected, delivery.Outcome);
        Assert.Contains("The number +49 with token *** is not valid", delivery.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void SMS_body_is_truncated_and_has_no_control_characters()
    {
        var channel = (TwilioChannel)CreateTwilioReceiver(FakeHttpServer.WithResponse("200 OK")).Channel;
        string GetSmsBody(Notification notification) => channel.CreateFormFields(notification, "+1").Single(f => f.Key == "Body").Value;

        Assert.InRange(GetSmsBody(NotificationTestData.CreateWithAlerts(40)).Length, 100, 306);
        Assert.Matches(@" \+\d+$", GetSmsBody(NotificationTestData.CreateWithAlerts(40)));
        Assert.DoesNotContain(GetSmsBody(NotificationTestData.CreateWithInjectionPayload()), char.IsControl);
    }

    [Fact]
    public async Task Ntfy_posts_JSON_with_a_priority_and_a_bearer_token()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "{}");

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = ntfy, topic = ops, token = \"env:TOKEN\", url = \"{server.Url}\"", Dependencies);

        Assert.Equal(DeliveryOutcome.Delivered, delivery.Outcome);
        var request = Assert.Single(server.Requests);
        Assert.Equal(("POST", "/", "Bearer s3cret"), (request.Method, request.Target, request.Headers["Authorization"]));
        var json = request.Json;
        Assert.Equal(("ops", 5), (json.GetProperty("topic").GetString(), json.GetProperty("priority").GetInt32()));
        Assert.Equal("CRITICAL: web-1: /var is 93 % full", json.GetProperty("title").GetString());
        Assert.Contains("/var is 93 % full", json.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Equal("rotating_light", json.GetProperty("tags")[0].GetString());
    }

    [Fact]
    public void Ntfy_message_omits_alerts_to_keep_their_count_and_the_acknowledge_command()
    {
        var alerts = Enumerable.Range(0, 100).Select(i => NotificationTestData.CreateAlert($"a{i}", "node", new string('€', 300)));

        var payload = NtfyChannel.CreatePayload(NotificationTestData.Create(alerts: [.. alerts]) with { GroupId = "i1" }, "ops");

        var message = JsonDocument.Parse(payload).RootElement.GetProperty("message").GetString()!;
        Assert.EndsWith("€\nand 96 more\n\nAcknowledge: clustermonitor alert ack i1\n", message, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(message), 3_000, 3_900);
    }

    [Theory]
    [InlineData("Привет")]
    [InlineData("磁盘快满了")]
    [InlineData("🔥\"\n")]
    public void Ntfy_body_stays_within_the_size_limits_for_multibyte_text(string word)
    {
        var text = string.Concat(Enumerable.Repeat(word, 100));
        var alerts = Enumerable.Range(0, 100).Select(i => NotificationTestData.CreateAlert($"a{i}", "node", text));
        var size = MeasureNtfyBody(NotificationTestData.Create(title: text, alerts: [.. alerts]));

        Assert.InRange(size.All, 3_000, 8_192);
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
    public void No_proxy_list_matches_addresses_networks_and_subdomains(string host, string noProxy, bool isDirect)
    {
        var url = new Uri($"http://{host}/hook");
        Assert.Equal(isDirect, NoProxyList.Contains(noProxy, url.IdnHost, url.Port));
    }

    [Fact]
    public void Rejects_a_URL_with_credentials_and_redacts_them_in_errors()
    {
        foreach (var url in new[] { "ann:s3cret@example.org/hook", "ann:s3/c@ret@example.org/hook", "s3cret@example.org" })
        {
            var error = Assert.Throws<HoconException>(() => NotificationTestData.ParseReceiver($"type = webhook, url = \"https://{url}\""));
            Assert.Contains("https://***@example.org", error.Message, StringComparison.Ordinal);
            Assert.Contains("without credentials", error.Message, StringComparison.Ordinal);
        }

        var emailError = Assert.Throws<HoconException>(() => NotificationTestData.ParseReceiver(
            "type = email, server = \"ann:s3cret@mx.example.org\", from = \"a@b.c\", to = \"a@b.c\""));
        Assert.DoesNotContain("s3cret", emailError.Message, StringComparison.Ordinal);
        Assert.Equal(
            "the proxy 'http://***@10.0.0.1:3128/' said 407",
            new SecretRedactor(_ => null).Scrub("the proxy 'http://ann:s3cret@10.0.0.1:3128/' said 407"));
    }

    [Theory]
    [InlineData(DeliveryOutcome.Rejected, 400, 413, 422)]
    [InlineData(DeliveryOutcome.Retry, 301, 401, 404, 409, 500, 503)]
    public void Maps_the_HTTP_status_code_to_a_delivery_outcome(object outcome, params int[] statuses) =>
        Assert.All(statuses, s => Assert.Equal(outcome, HttpNotificationSender.ClassifyError((HttpStatusCode)s, null, "x").Outcome));

    [Fact]
    public async Task Retries_when_the_server_stalls_disconnects_or_refuses_the_connection()
    {
        await using var stallingServer = FakeHttpServer.WithResponse("stall");
        await using var disconnectingServer = new FakeHttpServer((_, _) => null);
        using var closedPort = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closedPort.Bind(new IPEndPoint(IPAddress.Loopback, 0)); // Reserves the port without listening.

        var stalled = await NotificationTestData.TrySendAsync($"type = webhook, url = \"{stallingServer.Url}\", timeout = 1s");
        var disconnected = await NotificationTestData.TrySendAsync($"type = webhook, url = \"{disconnectingServer.Url}\"");
        var refused = await NotificationTestData.TrySendAsync($"type = webhook, url = \"http://{closedPort.LocalEndPoint}\"");

        // On a busy machine, the timeout can expire before the connection is established.
        Assert.Contains(
            stalled,
            new[] { DeliveryResult.Retry("timed out after 1s") with { MayHaveArrived = true }, DeliveryResult.ConnectTimeout });
        Assert.True(stalled.MayHaveArrived || stallingServer.Requests.Count == 0);
        Assert.Equal((DeliveryOutcome.Retry, true), (disconnected.Outcome, disconnected.MayHaveArrived));
        Assert.Equal((DeliveryOutcome.Retry, false), (refused.Outcome, refused.MayHaveArrived));
        Assert.Contains("refused", refused.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_cannot_have_arrived_if_the_TLS_handshake_or_the_proxy_tunnel_stalls()
    {
        await using var server = new ScriptedServer(connection => connection.StallAsync());
        var config = $"type = webhook, url = \"https://127.0.0.1:{server.Port}\", timeout = 1s";
        var proxied = NotificationTestData.CreateDependencies(("https_proxy", $"http://127.0.0.1:{server.Port}"));

        var results = await Task.WhenAll(NotificationTestData.TrySendAsync(config), NotificationTestData.TrySendAsync(config, proxied));

        Assert.All(results, result => Assert.Equal(DeliveryResult.ConnectTimeout, result));
    }

    [Fact]
    public async Task Error_does_not_reveal_a_secret_URL()
    {
        var dependencies = NotificationTestData.CreateDependencies(("HOOK", "http://127.0.0.1:9/services/T000/B000/XXXX"));

        var delivery = await NotificationTestData.TrySendAsync("type = webhook, url = \"env:HOOK\", format = slack", dependencies);

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.DoesNotContain("XXXX", delivery.Reason, StringComparison.Ordinal);
    }

    private static Receiver CreateTwilioReceiver(FakeHttpServer server) => NotificationTestData.ParseReceiver(
        $"type = twilio, account = {Account}, token = \"env:TOKEN\", from = \"+15005550006\", to = [\"+4930123456\", \"+4930999999\"], url "
            + $"= \"{server.Url}\"",
        Dependencies);

    /// <summary>Returns the size of the request body and of its message field, in bytes.</summary>
    private static (int All, int OfMessage) MeasureNtfyBody(Notification notification)
    {
        var body = NtfyChannel.CreatePayload(notification, "ops");
        return (body.Length, Encoding.UTF8.GetByteCount(JsonDocument.Parse(body).RootElement.GetProperty("message").GetString()!));
    }

    private static string FormatChatText(string format, Notification notification)
    {
        var channel = (WebhookChannel)NotificationTestData.ParseReceiver($"type = webhook, url = \"http://x\", format = {format}").Channel;
        return JsonDocument.Parse(channel.CreatePayload(notification)).RootElement.GetProperty("text").GetString()!;
    }
}
