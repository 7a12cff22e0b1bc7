using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Alerting.Notifications.Channels;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Tests email delivery against a real SMTP server and against fake servers that reject, stall or disconnect.</summary>
public sealed class EmailChannelTests
{
    private const string SmtpServerVariable = "MONITOR_TEST_SMTP";

    private readonly ConcurrentQueue<string> _receivedCommands = new();
    private readonly ConcurrentQueue<string> _receivedMessages = new();

    [FactRequires(SmtpServerVariable)]
    public async Task Delivers_to_a_real_server_with_STARTTLS_and_authentication()
    {
        var notification = NotificationTestData.CreateWithInjectionPayload() with { Key = CreateUniqueKey() };

        var delivery = await CreateRealServerReceiver("\"ops@mail.test\", \"boss@mail.test\"")
            .TrySendToFirstAsync(notification, CreateDependencies());

        Assert.Equal(DeliveryResult.Delivered(), delivery);
        var id = GetMessageId(notification);
        var mail = await WaitForMessageAsync(id);
        Assert.StartsWith("CRITICAL: web  Bcc: victim@example.org", mail.GetHeader("Subject"), StringComparison.Ordinal);
        Assert.DoesNotContain("Bcc", mail.HeaderNames);
        Assert.DoesNotContain("<script", mail.HtmlBody, StringComparison.Ordinal);
    }

    [FactRequires(SmtpServerVariable)]
    public async Task Reports_the_response_of_a_real_server_for_each_recipient()
    {
        var notification = NotificationTestData.Create(CreateUniqueKey());

        var summary = await CreateRealServerReceiver("\"nobody@mail.test\", \"ops@mail.test\", \"later@mail.test\"")
            .TrySendToAllAsync(notification, CreateDependencies());

        Assert.Equal(
            "nobody@mail.test: server refused delivery: 550 there is no such user; "
                + "later@mail.test: server deferred delivery: 451 come back later; accepted for ops@mail.test",
            summary.FormatFailure(hideResponses: true));
        var mail = await WaitForMessageAsync(GetMessageId(notification));
        Assert.Contains("later@mail.test", mail.GetHeader("To"), StringComparison.Ordinal);
    }

    [FactRequires(SmtpServerVariable)]
    public async Task Retries_when_a_real_server_requires_authentication()
    {
        var parts = FactRequiresAttribute.GetServerSettings(SmtpServerVariable);
        var anonymousConfig =
            $"type = email, server = \"{parts[0]}\", from = \"monitor@mail.test\", to = \"ops@mail.test\", tls-ca = \"{parts[1]}\"";

        var delivery = await NotificationTestData.TrySendAsync(
            anonymousConfig, CreateDependencies(), NotificationTestData.Create(CreateUniqueKey()));

        Assert.Equal(DeliveryResult.Retry("server refused delivery: 550 log in first") with { IsConfigError = true }, delivery);
    }

    [FactRequires(SmtpServerVariable)]
    public async Task Reports_and_retries_a_wrong_password_or_an_untrusted_certificate()
    {
        var wrongPassword = await CreateRealServerReceiver("\"ops@mail.test\"")
            .TrySendToFirstAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies(("PASSWORD", "not sesame")));
        var untrustedCertificate = await NotificationTestData.TrySendAsync(
            FormatConfig(FactRequiresAttribute.GetServerSettings(SmtpServerVariable)[0], "\"ops@mail.test\""), CreateDependencies());

        Assert.Equal(DeliveryOutcome.Retry, wrongPassword.Outcome);
        Assert.Contains("authentication failed: 535", wrongPassword.Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", wrongPassword.Reason, StringComparison.Ordinal);
        Assert.Equal(DeliveryOutcome.Retry, untrustedCertificate.Outcome);
        Assert.Contains("certificate", untrustedCertificate.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Does_not_send_the_password_to_a_server_without_STARTTLS()
    {
        await using var server = new ScriptedServer(t => ServeSmtpAsync(t));

        var delivery = await NotificationTestData.TrySendAsync(
            FormatConfig($"127.0.0.1:{server.Port}", "\"ops@x.y\""), CreateDependencies());

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains("does not support STARTTLS", delivery.Reason, StringComparison.Ordinal);
        Assert.Equal(("tls", "none"), (delivery.Suggestion?.Key, delivery.Suggestion?.Value));
        Assert.All(_receivedCommands, line => Assert.StartsWith("EHLO [", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(", user = monitor, password = \"env:PASSWORD\"", false)]
    [LinuxOnly]
    public async Task Self_signed_certificate_error_suggests_tls_none_only_without_credentials(string login, bool hasHint)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=relay", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await using var server = new ScriptedServer(async t =>
        {
            await t.SendAsync("220 hello\r\n");
            await t.ReceiveAsync();
            await t.SendAsync("250-relay\r\n250 STARTTLS\r\n");
            await t.ReceiveAsync();
            await t.SendAsync("220 ready\r\n");
            await t.PerformTlsHandshakeAsync(certificate);
        });

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = email, server = \"127.0.0.1:{server.Port}\", from = \"monitor@mail.test\", to = \"ops@mail.test\"{login}",
            CreateDependencies());

        Assert.Contains("server certificate", delivery.Reason, StringComparison.Ordinal);
        Assert.Equal(hasHint, delivery.Reason.Contains("--tls none", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Ignores_responses_injected_before_the_TLS_handshake()
    {
        await using var server = new ScriptedServer(async t =>
        {
            await t.SendAsync("220 hello\r\n");
            await t.ReceiveAsync();
            await t.SendAsync("250-x\r\n250 STARTTLS\r\n");
            _receivedCommands.Enqueue(await t.ReceiveAsync());
            await t.SendAsync("220 go\r\n250 AUTH PLAIN\r\n235 welcome\r\n");
            _receivedCommands.Enqueue(await t.ReceiveAsync(length: 1));
        });

        var delivery = await NotificationTestData.TrySendAsync(
            FormatConfig($"127.0.0.1:{server.Port}", "\"ops@x.y\""), CreateDependencies());

        // A TLS handshake record starts with the byte 22 (RFC 8446, section 5.1).
        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Equal(["STARTTLS", "\u0016"], _receivedCommands);
    }

    [Theory]
    [InlineData("greeting", "554 no", DeliveryOutcome.Retry)]
    [InlineData("greeting", "hello, this is a web server", DeliveryOutcome.Retry)]
    [InlineData("greeting", "421 busy", DeliveryOutcome.Retry)]
    [InlineData("MAIL", "550 you are not allowed to send", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "450 greylisted", DeliveryOutcome.Retry)]
    [InlineData("MAIL", "552 5.3.4 message size exceeds fixed limit", DeliveryOutcome.Rejected)]
    [InlineData("RCPT", "550 5.1.1 no such user", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "554 5.7.1 <ops@mail.test>: Relay access denied", DeliveryOutcome.Retry)]
    [InlineData("DATA", "451 try later", DeliveryOutcome.Retry)]
    [InlineData("DATA", "554 no valid recipients", DeliveryOutcome.Retry)]
    [InlineData("end", "452 disk full", DeliveryOutcome.Retry)]
    [InlineData("end", "550 this is spam", DeliveryOutcome.Rejected)]
    [InlineData("end", "554 5.2.252 SendAsDenied", DeliveryOutcome.Rejected)]
    [InlineData("end", "552 5.3.4 message too big", DeliveryOutcome.Rejected)]
    [InlineData("end", "cut", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "cut", DeliveryOutcome.Retry)]
    [InlineData("EHLO", "stall", DeliveryOutcome.Retry)]
    public async Task Maps_the_response_at_each_SMTP_step_to_a_delivery_outcome(string step, string response, object outcome)
    {
        var responseOverrides = new Dictionary<string, string> { ["EHLO"] = "250-mail.test\r\n250 ENHANCEDSTATUSCODES", [step] = response };
        await using var server = new ScriptedServer(t => ServeSmtpAsync(t, responseOverrides));

        var delivery = await CreatePlaintextReceiver(server, response == "stall" ? "1s" : "30s")
            .TrySendToFirstAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies());

        Assert.Equal(outcome, delivery.Outcome);
        Assert.NotEmpty(delivery.Reason);
        Assert.Equal((step, response) is ("end", "cut"), delivery.MayHaveArrived);
    }

    [Fact]
    public async Task Sends_to_one_recipient_and_lists_all_in_the_same_thread()
    {
        await using var server = new ScriptedServer(t => ServeSmtpAsync(t));
        var receiver = CreateTeamReceiver(server, "ann@mail.test", "bob@mail.test", "ann@mail.test");

        await receiver.TrySendAsync(NotificationTestData.Create("i1-18b/it/1") with { Recipient = "ann@mail.test" }, CreateDependencies());
        await receiver.TrySendAsync(NotificationTestData.Create("i1-18b/it/2") with { Recipient = "bob@mail.test" }, CreateDependencies());

        Assert.Equal<string>(["ann@mail.test", "bob@mail.test"], receiver.Channel.Recipients);
        Assert.Equal(
            ["RCPT TO:<ann@mail.test>", "RCPT TO:<bob@mail.test>"],
            _receivedCommands.Where(command => command.StartsWith("RCPT", StringComparison.Ordinal)));
        var mails = _receivedMessages.Select(m => ParsedMail.Parse(Encoding.ASCII.GetBytes(m))).ToList();
        Assert.All(mails, mail => Assert.Equal("ann@mail.test, bob@mail.test", mail.GetHeader("To")));
        Assert.Single(mails.Select(mail => mail.GetHeader("References")).Distinct());
    }

    [Fact]
    public async Task Recipients_for_which_the_server_hangs_do_not_block_another_one()
    {
        await using var server = new ScriptedServer(t => ServeSmtpAsync(t, t.ConnectionNumber <= 3 ? new() { ["RCPT"] = "stall" } : null));
        var receiver = CreateTeamReceiver(server, "a@mail.test", "b@mail.test", "c@mail.test", "d@mail.test");

        var attempts = receiver.Channel.Recipients
            .Select(recipient => receiver.TrySendAsync(NotificationTestData.Create() with { Recipient = recipient }, CreateDependencies()))
            .ToList();

        Assert.Equal(DeliveryResult.Delivered(), await await Task.WhenAny(attempts));
        Assert.Equal(3, attempts.Count(attempt => !attempt.IsCompleted));
    }

    [Fact]
    public async Task A_connection_waits_until_another_one_is_closed()
    {
        var limiter = new SmtpConnectionLimiter(2, new RecordingTimeProvider());
        using var first = await limiter.AcquireAsync(CancellationToken.None);
        var second = await limiter.AcquireAsync(CancellationToken.None);

        var third = limiter.AcquireAsync(CancellationToken.None);
        Assert.False(third.IsCompleted);

        second.Dispose();
        (await third).Dispose();
    }

    [Fact]
    public void Applies_a_timeout_per_step_and_ten_minutes_for_the_message_data()
    {
        var clock = new RecordingTimeProvider();
        using var timeouts = new SmtpTimeoutTracker(EmailChannel.DefaultStepTimeout, clock);
        Assert.Equal(0.5, clock.DueTimeMinutes);
        timeouts.LogConnect(new Uri("smtp://mx"));
        Assert.Equal(5, clock.DueTimeMinutes);
        foreach (var (sender, text, minutes) in new[]
        {
            ("server", "220 hello\r\n", 5), ("client", "RCPT TO:<a@b>\r\n", 5), ("server", "250 fine\r\n", 5), ("client", "DATA\r\n", 5),
            ("server", "354 go on\r\n", 10),
            ("client", "Subject: x\r\n\r\n", 10), ("client", ".\r\n", 10), ("client", "RSET\r\n", 5),
            ("client", "BDAT 70 LAST\r\nSubject: x\r\n", 10),
        })
        {
            var bytes = Encoding.ASCII.GetBytes(text);
            (sender == "client" ? (Action<byte[], int, int>)timeouts.LogClient : timeouts.LogServer)(bytes, 0, bytes.Length);
            Assert.Equal((text, minutes), (text, clock.DueTimeMinutes));
        }

        Assert.Equal(
            "timed out after 600s; the message data was already sent, so the email may be delivered twice", timeouts.TimeoutMessage);
    }

    [Fact]
    public void The_greeting_timeout_applies_only_until_the_server_responds()
    {
        using var timeouts = new SmtpTimeoutTracker(EmailChannel.DefaultStepTimeout, TimeProvider.System)
        {
            GreetingTimeout = TimeSpan.FromSeconds(15),
        };

        timeouts.LogConnect(new Uri("smtp://localhost"));
        Assert.Equal("timed out after 15s; the server accepted the connection but sent no greeting", timeouts.TimeoutMessage);

        timeouts.LogServer("220 hello\r\n"u8.ToArray(), 0, 11);
        Assert.Equal("timed out after 300s", timeouts.TimeoutMessage);
    }

    [Fact]
    public async Task Resends_an_interrupted_message_with_the_same_message_ID()
    {
        await using var server = new ScriptedServer(t => ServeSmtpAsync(t, t.ConnectionNumber == 1 ? new() { ["end"] = "cut" } : null));
        var receiver = CreatePlaintextReceiver(server);

        var first = await receiver.TrySendToFirstAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies());
        var second = await receiver.TrySendToFirstAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies());

        Assert.Equal((DeliveryOutcome.Retry, DeliveryOutcome.Delivered), (first.Outcome, second.Outcome));
        Assert.Equal(2, _receivedMessages.Count);
        Assert.Single(_receivedMessages.Select(m => ParsedMail.Parse(Encoding.ASCII.GetBytes(m)).GetHeader("Message-ID")).Distinct());
    }

    [Theory]
    [InlineData("x", "invalid SMTP response")]
    [InlineData("220-more\r\n", "exceeds the maximum size")]
    public async Task Aborts_on_an_unbounded_line_or_multiline_response(string text, string expectedError)
    {
        await using var server = new ScriptedServer(async t =>
        {
            while (true)
            {
                await t.SendAsync(string.Concat(Enumerable.Repeat(text, 1_000)));
            }
        });

        Assert.Contains(
            expectedError,
            (await CreatePlaintextReceiver(server)
                .TrySendToFirstAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies())).Reason,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("end", "250 queued", DeliveryOutcome.Delivered, 1)]
    [InlineData("RCPT", "550 5.1.1 no such user", DeliveryOutcome.Retry, 0)]
    [InlineData("end", "452 disk full", DeliveryOutcome.Retry, 0)]
    [InlineData("end", "550 this is spam", DeliveryOutcome.Rejected, 0)]
    public async Task Reports_the_host_only_if_it_accepts_the_message(string step, string response, object outcome, int expectedCount)
    {
        await using var server = new ScriptedServer(t => ServeSmtpAsync(t, new() { [step] = response }));
        List<string> hosts = [];

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = email, tls = none, server = \"127.0.0.1:{server.Port}\", from = \"monitor@mail.test\", to = \"ops@mail.test\"",
            CreateDependencies() with { OnDelivered = hosts.Add });

        Assert.Equal(outcome, delivery.Outcome);
        Assert.Equal(Enumerable.Repeat("127.0.0.1", expectedCount), hosts);
    }

    /// <summary>Runs an SMTP session that accepts every command, except for steps that have a response override.</summary>
    private async Task ServeSmtpAsync(ScriptedServer.ScriptedConnection session, Dictionary<string, string>? responseOverrides = null)
    {
        responseOverrides ??= [];

        Task RespondAsync(string step, string defaultResponse) => responseOverrides.GetValueOrDefault(step, defaultResponse) switch
        {
            "stall" => session.StallAsync(),
            "cut" => throw new IOException("Simulated disconnect."),
            var response => session.SendAsync(response + "\r\n"),
        };

        await RespondAsync("greeting", "220 hello");
        while (true)
        {
            var line = await session.ReceiveAsync();
            _receivedCommands.Enqueue(line);
            await RespondAsync(line.Split(' ')[0], line == "DATA" ? "354 go on" : "250 fine");
            if (line == "DATA" && !responseOverrides.ContainsKey("DATA"))
            {
                var mail = new List<string>();
                while (await session.ReceiveAsync() is var text && text != ".")
                {
                    mail.Add(text.StartsWith('.') ? text[1..] : text);
                }

                _receivedMessages.Enqueue(string.Join("\n", mail));
                await RespondAsync("end", "250 queued");
            }
        }
    }

    private static Receiver CreatePlaintextReceiver(ScriptedServer server, string timeout = "30s") => NotificationTestData.ParseReceiver(
        $"type = email, tls = none, server = \"127.0.0.1:{server.Port}\", from = \"monitor@mail.test\", to = \"ops@mail.test\", timeout = "
            + $"{timeout}");

    private static Receiver CreateTeamReceiver(ScriptedServer server, params string[] to) => NotificationTestData.ParseReceiver(
        $"type = email, tls = none, server = \"127.0.0.1:{server.Port}\", from = \"a@mail.test\", to = {JsonSerializer.Serialize(to)}");

    private static string GetMessageId(Notification notification) =>
        ParsedMail.Parse(EmailMessageBuilder.Create(notification, "monitor@mail.test", ["x@y"])).GetHeader("Message-ID");

    private static Receiver CreateRealServerReceiver(string to)
    {
        var parts = FactRequiresAttribute.GetServerSettings(SmtpServerVariable);
        return NotificationTestData.ParseReceiver(FormatConfig(parts[0], to, parts[1]), CreateDependencies());
    }

    private static string FormatConfig(string server, string to, string? ca = null) =>
        $"type = email, server = \"{server}\", user = monitor, password = \"env:PASSWORD\", from = \"monitor@mail.test\", to = [{to}]"
        + (ca is null ? "" : $", tls-ca = \"{ca}\"");

    private static ChannelDependencies CreateDependencies() => NotificationTestData.CreateDependencies(("PASSWORD", "open sesame"));

    private static string CreateUniqueKey() => $"test-{Path.GetRandomFileName()}";

    private static async Task<ParsedMail> WaitForMessageAsync(string id)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            if (ReadMailbox().FirstOrDefault(m => m.GetHeader("Message-ID") == id) is { } mail)
            {
                return mail;
            }

            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }

    private static IEnumerable<ParsedMail> ReadMailbox()
    {
        var folder = Path.Combine(FactRequiresAttribute.GetServerSettings(SmtpServerVariable)[2], "new");
        return Directory.Exists(folder) ? Directory.GetFiles(folder).Select(f => ParsedMail.Parse(File.ReadAllBytes(f))) : [];
    }

    /// <summary>A time provider that records the most recent due time of its single timer and never fires it.</summary>
    private sealed class RecordingTimeProvider : TimeProvider, ITimer
    {
        public double DueTimeMinutes { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Change(dueTime, period);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            DueTimeMinutes = dueTime.TotalMinutes;
            return true;
        }

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
