using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterMonitor.Seed.Alerts.Notify.Channels;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>Mail: to a real server, and to ones that refuse, stall and hang up in the middle.</summary>
public sealed class EmailChannelTests
{
    private const string Server = "MONITOR_TEST_SMTP";

    private readonly ConcurrentQueue<string> _heard = new();
    private readonly ConcurrentQueue<string> _mails = new();

    [FactWith(Server)]
    public async Task A_real_server_takes_a_mail_by_STARTTLS_and_login()
    {
        var notification = Pages.HostileNotification() with { Key = Unique() };

        var delivery = await Real("\"ops@mail.test\", \"boss@mail.test\"").TryAsync(notification, Login());

        Assert.Equal(Delivery.Delivered(), delivery);
        var id = IdOf(notification);
        var mail = await ArrivedAsync(id);
        Assert.StartsWith("CRITICAL: web  Bcc: victim@example.org", mail.Header("Subject"), StringComparison.Ordinal);
        Assert.DoesNotContain("Bcc", mail.Fields);
        Assert.DoesNotContain("<script", mail.Html, StringComparison.Ordinal);
    }

    [FactWith(Server)]
    public async Task A_real_server_that_puts_off_one_of_two_gets_only_that_one_again()
    {
        var receiver = Real("\"ops@mail.test\", \"later@mail.test\"");
        var notification = Pages.Of(Unique());

        var first = await receiver.TryAsync(notification, Login());
        var second = await receiver.TryAsync(notification, Login());

        Assert.Equal(DeliveryOutcome.Retry, first.Outcome);
        Assert.Contains("later@mail.test: 451 come back later", first.Why, StringComparison.Ordinal);
        Assert.Equal(DeliveryOutcome.Retry, second.Outcome);
        var id = IdOf(notification);
        await ArrivedAsync(id);
        Assert.Single(Mailbox(), m => m.Header("Message-ID") == id);
    }

    [FactWith(Server)]
    public async Task A_real_server_says_who_does_not_exist()
    {
        var all = await Real("\"nobody@mail.test\"").TryAsync(Pages.Of(Unique()), Login());
        var one = await Real("\"nobody@mail.test\", \"ops@mail.test\"").TryAsync(Pages.Of(Unique()), Login());

        Assert.Equal(DeliveryOutcome.Rejected, all.Outcome);
        Assert.Contains("nobody@mail.test: 550 there is no such user", all.Why, StringComparison.Ordinal);
        Assert.Equal(DeliveryOutcome.Delivered, one.Outcome);
        Assert.Contains("but not to nobody@mail.test", one.Why, StringComparison.Ordinal);
    }

    [FactWith(Server)]
    public async Task A_real_server_that_wants_a_login_gets_the_mail_when_somebody_has_set_one()
    {
        var parts = FactWithAttribute.PartsOf(Server);
        var open = $"type = email, server = \"{parts[0]}\", from = \"monitor@mail.test\", to = \"ops@mail.test\", tls-ca = \"{parts[1]}\"";

        var delivery = await Pages.TryAsync(open, Login(), Pages.Of(Unique()));

        Assert.Equal(Delivery.Retry("the server refused ops@mail.test: 550 log in first"), delivery);
    }

    [FactWith(Server)]
    public async Task A_wrong_password_and_a_strange_certificate_are_told_and_tried_again()
    {
        var wrong = await Real("\"ops@mail.test\"").TryAsync(Pages.Of(), Pages.World(("PASSWORD", "not sesame")));
        var strange = await Pages.TryAsync(Block(FactWithAttribute.PartsOf(Server)[0], "\"ops@mail.test\""), Login());

        Assert.Equal(DeliveryOutcome.Retry, wrong.Outcome);
        Assert.Contains("refused the login: 535", wrong.Why, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", wrong.Why, StringComparison.Ordinal);
        Assert.Equal(DeliveryOutcome.Retry, strange.Outcome);
        Assert.Contains("certificate", strange.Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_without_STARTTLS_gets_no_password()
    {
        await using var server = new ScriptedServer(t => SmtpAsync(t));

        var delivery = await Pages.TryAsync(Block($"127.0.0.1:{server.Port}", "\"ops@x.y\""), Login());

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains("offers no STARTTLS", delivery.Why, StringComparison.Ordinal);
        Assert.All(_heard, line => Assert.StartsWith("EHLO [", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(", user = monitor, password = \"env:PASSWORD\"", false)]
    public async Task A_self_signed_certificate_suggests_tls_none_unless_there_is_a_login(string login, bool hasHint)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=relay", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await using var server = new ScriptedServer(async t =>
        {
            await t.SayAsync("220 hello\r\n");
            await t.HearAsync();
            await t.SayAsync("250-relay\r\n250 STARTTLS\r\n");
            await t.HearAsync();
            await t.SayAsync("220 ready\r\n");
            await t.OfferTlsAsync(certificate);
        });

        var delivery = await Pages.TryAsync(
            $"type = email, server = \"127.0.0.1:{server.Port}\", from = \"monitor@mail.test\", to = \"ops@mail.test\"{login}", Login());

        Assert.Contains("the certificate of the server", delivery.Why, StringComparison.Ordinal);
        Assert.Equal(hasHint, delivery.Why.Contains("--tls none", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Words_that_come_before_TLS_was_agreed_are_not_believed()
    {
        await using var server = new ScriptedServer(async t =>
        {
            await t.SayAsync("220 hello\r\n");
            await t.HearAsync();
            await t.SayAsync("250-x\r\n250 STARTTLS\r\n");
            _heard.Enqueue(await t.HearAsync());
            await t.SayAsync("220 go\r\n250 AUTH PLAIN\r\n235 welcome\r\n");
            _heard.Enqueue(await t.HearAsync());
        });

        var delivery = await Pages.TryAsync(Block($"127.0.0.1:{server.Port}", "\"ops@x.y\"") + ", timeout = 2s", Login());

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Equal("STARTTLS", _heard.First());
        Assert.DoesNotContain(_heard, line => line.Contains("AUTH", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("greeting", "554 no", DeliveryOutcome.Retry)]
    [InlineData("greeting", "hello, this is a web server", DeliveryOutcome.Retry)]
    [InlineData("greeting", "421 busy", DeliveryOutcome.Retry)]
    [InlineData("MAIL", "550 you are not allowed to send", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "450 greylisted", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "550 no such user", DeliveryOutcome.Rejected)]
    [InlineData("RCPT", "554 5.7.1 <ops@mail.test>: Relay access denied", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "550 5.7.54 SMTP; Unable to relay recipient in non-accepted domain", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "553 sorry, that domain isn't in my list of allowed rcpthosts (#5.7.1)", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "550 relay not permitted", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "550 5.1.1 no such user", DeliveryOutcome.Rejected)]
    [InlineData("DATA", "451 try later", DeliveryOutcome.Retry)]
    [InlineData("DATA", "554 no valid recipients", DeliveryOutcome.Rejected)]
    [InlineData("end", "452 disk full", DeliveryOutcome.Retry)]
    [InlineData("end", "550 this is spam", DeliveryOutcome.Rejected)]
    [InlineData("end", "552 5.2.2 mailbox full", DeliveryOutcome.Retry)]
    [InlineData("end", "552 5.3.4 message too big", DeliveryOutcome.Rejected)]
    [InlineData("end", "cut", DeliveryOutcome.Retry)]
    [InlineData("RCPT", "cut", DeliveryOutcome.Retry)]
    [InlineData("EHLO", "stall", DeliveryOutcome.Retry)]
    public async Task What_a_server_says_at_each_step_means(string step, string answer, object outcome)
    {
        var odd = new Dictionary<string, string> { ["EHLO"] = "250-mail.test\r\n250 ENHANCEDSTATUSCODES", [step] = answer };
        await using var server = new ScriptedServer(t => SmtpAsync(t, odd));

        var delivery = await Plain(server, answer == "stall" ? "1s" : "30s").TryAsync(Pages.Of(), Pages.World());

        Assert.Equal(outcome, delivery.Outcome);
        Assert.NotEmpty(delivery.Why);
    }

    [Fact]
    public void Each_step_has_its_own_time_and_a_server_that_has_the_mail_ten_minutes()
    {
        var clock = new NotedTimes();
        using var steps = new SmtpTimeouts(EmailChannel.UsualStep, clock);
        Assert.Equal(0.5, clock.Minutes);
        steps.LogConnect(new Uri("smtp://mx"));
        Assert.Equal(5, clock.Minutes);
        foreach (var (says, text, minutes) in new[]
        {
            ("server", "220 hello\r\n", 5), ("client", "RCPT TO:<a@b>\r\n", 5), ("server", "250 fine\r\n", 5), ("client", "DATA\r\n", 5),
            ("server", "354 go on\r\n", 10),
            ("client", "Subject: x\r\n\r\n", 10), ("client", ".\r\n", 10), ("client", "RSET\r\n", 5),
            ("client", "BDAT 70 LAST\r\nSubject: x\r\n", 10),
        })
        {
            var bytes = Encoding.ASCII.GetBytes(text);
            (says == "client" ? (Action<byte[], int, int>)steps.LogClient : steps.LogServer)(bytes, 0, bytes.Length);
            Assert.Equal((text, minutes), (text, clock.Minutes));
        }

        Assert.Equal("no answer within 600 s, though the server was given the whole mail: it may arrive twice", steps.TooLate);
    }

    [Fact]
    public async Task A_mail_that_was_cut_off_is_sent_again_under_the_same_id()
    {
        await using var server = new ScriptedServer(t => SmtpAsync(t, t.Visit == 1 ? new() { ["end"] = "cut" } : null));
        var receiver = Plain(server);

        var first = await receiver.TryAsync(Pages.Of(), Pages.World());
        var second = await receiver.TryAsync(Pages.Of(), Pages.World());

        Assert.Equal((DeliveryOutcome.Retry, DeliveryOutcome.Delivered), (first.Outcome, second.Outcome));
        Assert.Equal(2, _mails.Count);
        Assert.Single(_mails.Select(m => Mail.Read(Encoding.ASCII.GetBytes(m)).Header("Message-ID")).Distinct());
    }

    [Theory]
    [InlineData("x", "no mail server")]
    [InlineData("220-more\r\n", "without end")]
    public async Task Endless_lines_and_endless_answers_are_cut(string text, string why)
    {
        await using var server = new ScriptedServer(async t =>
        {
            while (true)
            {
                await t.SayAsync(string.Concat(Enumerable.Repeat(text, 1_000)));
            }
        });

        Assert.Contains(why, (await Plain(server).TryAsync(Pages.Of(), Pages.World())).Why, StringComparison.Ordinal);
    }

    /// <summary>A server that takes everything, but says what it is told to at one step.</summary>
    private async Task SmtpAsync(ScriptedServer.Talk talk, Dictionary<string, string>? odd = null)
    {
        odd ??= [];

        Task AnswerAsync(string step, string usual) => odd.GetValueOrDefault(step, usual) switch
        {
            "stall" => talk.StallAsync(),
            "cut" => throw new IOException("the test hangs up"),
            var answer => talk.SayAsync(answer + "\r\n"),
        };

        await AnswerAsync("greeting", "220 hello");
        while (true)
        {
            var line = await talk.HearAsync();
            _heard.Enqueue(line);
            await AnswerAsync(line.Split(' ')[0], line == "DATA" ? "354 go on" : "250 fine");
            if (line == "DATA" && !odd.ContainsKey("DATA"))
            {
                var mail = new List<string>();
                while (await talk.HearAsync() is var text && text != ".")
                {
                    mail.Add(text.StartsWith('.') ? text[1..] : text);
                }

                _mails.Enqueue(string.Join("\n", mail));
                await AnswerAsync("end", "250 queued");
            }
        }
    }

    private static Receiver Plain(ScriptedServer server, string timeout = "30s") => Pages.Receiver(
        $"type = email, tls = none, server = \"127.0.0.1:{server.Port}\", from = \"monitor@mail.test\", to = \"ops@mail.test\", timeout = "
            + $"{timeout}");

    private static string IdOf(Notification notification) =>
        Mail.Read(MailMessage.Of(notification, "monitor@mail.test", ["x@y"])).Header("Message-ID");

    private static Receiver Real(string to)
    {
        var parts = FactWithAttribute.PartsOf(Server);
        return Pages.Receiver(Block(parts[0], to, parts[1]), Login());
    }

    private static string Block(string server, string to, string? ca = null) =>
        $"type = email, server = \"{server}\", user = monitor, password = \"env:PASSWORD\", from = \"monitor@mail.test\", to = [{to}]"
        + (ca is null ? "" : $", tls-ca = \"{ca}\"");

    private static ChannelDependencies Login() => Pages.World(("PASSWORD", "open sesame"));

    private static string Unique() => $"test-{Path.GetRandomFileName()}";

    private static async Task<Mail> ArrivedAsync(string id)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var tick = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (true)
        {
            if (Mailbox().FirstOrDefault(m => m.Header("Message-ID") == id) is { } mail)
            {
                return mail;
            }

            await tick.WaitForNextTickAsync(patience.Token);
        }
    }

    private static IEnumerable<Mail> Mailbox()
    {
        var folder = Path.Combine(FactWithAttribute.PartsOf(Server)[2], "new");
        return Directory.Exists(folder) ? Directory.GetFiles(folder).Select(f => Mail.Read(File.ReadAllBytes(f))) : [];
    }

    /// <summary>A clock that stands, and tells for how long its only timer was set last.</summary>
    private sealed class NotedTimes : TimeProvider, ITimer
    {
        public double Minutes { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Change(dueTime, period);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Minutes = dueTime.TotalMinutes;
            return true;
        }

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
