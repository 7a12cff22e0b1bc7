using ClusterMonitor.Seed.Alerting.Notifications.Channels;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Tests IRC delivery against a real server with TLS and against scripted servers that simulate edge cases.</summary>
public sealed class IrcChannelTests
{
    private const string IrcServerVariable = "MONITOR_TEST_IRC";

    private readonly ConcurrentQueue<string> _receivedLines = new();

    [FactRequires(IrcServerVariable)]
    public async Task Delivers_messages_to_channel_members_on_a_real_server()
    {
        using var listener = await ChannelListener.JoinAsync("#ops");
        var notification = NotificationTestData.CreateWithInjectionPayload();

        var receiver = CreateRealServerReceiver("to = \"#ops\", idle-timeout = 1m");
        var delivery = await receiver.TrySendAsync(notification, CreateDependencies());

        Assert.Equal(DeliveryResult.Delivered(), delivery);
        await receiver.Channel.DisconnectAsync();
        var messages = await listener.ReadMessagesAsync(1);
        Assert.StartsWith("CRITICAL: web  Bcc: victim@example.org", messages[0], StringComparison.Ordinal);
        Assert.All(messages, line => Assert.DoesNotContain(line, char.IsControl));
    }

    [FactRequires(IrcServerVariable)]
    public async Task Handles_a_nick_collision_and_keeps_line_order_beyond_the_burst_on_a_real_server()
    {
        using var listener = await ChannelListener.JoinAsync("#many");
        using var nickOwner = await ChannelListener.JoinAsync("#many", "takenname");

        var delivery = await CreateRealServerReceiver("to = \"#many\", nick = takenname, lines = 6")
            .TrySendAsync(NotificationTestData.CreateWithAlerts(5), CreateDependencies());

        Assert.Equal(DeliveryResult.Delivered(), delivery);
        var messages = await listener.ReadMessagesAsync(6);
        Assert.Equal(["node-00001", "node-00002", "node-00003", "node-00004", "node-00005"], messages.Skip(1).Select(l => l.Split(':')[0]));
    }

    [FactRequires(IrcServerVariable)]
    public async Task Reports_rejections_from_a_real_server()
    {
        var withoutKey = await CreateRealServerReceiver("to = \"#closed\"")
            .TrySendAsync(NotificationTestData.Create(), CreateDependencies());
        var wrongPassword = await CreateRealServerReceiver("to = \"#ops\"")
            .TrySendAsync(NotificationTestData.Create(), NotificationTestData.CreateDependencies(("PASSWORD", "wrong"), ("KEY", "ajar")));
        var withKey = await CreateRealServerReceiver("to = \"#closed\", channel-key = \"env:KEY\"")
            .TrySendAsync(NotificationTestData.Create(), CreateDependencies());
        var unknownNick = await CreateRealServerReceiver("to = ghost").TrySendAsync(NotificationTestData.Create(), CreateDependencies());

        Assert.Contains("475", withoutKey.Reason, StringComparison.Ordinal);
        Assert.Equal(DeliveryOutcome.Retry, wrongPassword.Outcome);
        Assert.Equal(DeliveryResult.Delivered(), withKey);
        Assert.Contains("ghost", unknownNick.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Parses_lines_with_optional_tags_prefix_and_trailing_text()
    {
        var line = IrcMessage.Parse("@time=1 :nick!u@h  PRIVMSG   #ops :hello : there ");

        Assert.Equal(("nick", "PRIVMSG", "hello : there "), (line.Nick, line.Command, line.Text));
        Assert.Equal("#ops", line.Parameters[0]);
        Assert.Equal(
            ("", "PING", "x"), (IrcMessage.Parse("ping x").Prefix, IrcMessage.Parse("ping x").Command, IrcMessage.Parse("ping x").Text));
        Assert.Equal("", IrcMessage.Parse("").Command);
        Assert.Equal("", IrcMessage.Parse(":").Text);
    }

    [Fact]
    public void Limits_the_line_count_and_length_without_splitting_characters()
    {
        var channel = (IrcChannel)NotificationTestData.ParseReceiver("type = irc, server = x, to = \"#ops\", lines = 8").Channel;

        var lines = channel.FormatLines(NotificationTestData.CreateWithAlerts(40));
        var multibyteLines = channel.FormatLines(
            NotificationTestData.Create(alerts: NotificationTestData.CreateAlert(text: new string('€', 1_000))));

        Assert.Equal(8, lines.Count);
        Assert.Equal("and 34 more", lines[^1]);
        Assert.All(multibyteLines, l => Assert.InRange(Encoding.UTF8.GetByteCount(l), 1, 400));
        Assert.EndsWith("€…", multibyteLines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Registers_identifies_responds_to_pings_and_waits_for_confirmation()
    {
        await using var server = StartServer(
            ("USER", "PING :are you there"),
            ("PONG", ":s 001 monitor :hi\r\n:s 422 monitor :no motd"),
            ("PRIVMSG NickServ", ":NickServ!s@s NOTICE monitor :you are who you say"),
            ("JOIN", ":s 366 monitor #ops :end"),
            ("PING", ":s PONG s :said"),
            ("QUIT", ""));

        var delivery = await SendAsync(server, "nickserv-password = \"env:PASSWORD\", password = \"env:PASSWORD\", idle-timeout = 0s");

        Assert.Equal(DeliveryResult.Delivered(), delivery);
        Assert.Equal(
            [
                "PASS letmein", "NICK monitor", "USER monitor 0 * :ClusterMonitor", "PONG :are you there",
                "PRIVMSG NickServ :IDENTIFY letmein", "JOIN #ops",
            ],
            _receivedLines.Take(6));
        Assert.StartsWith("PRIVMSG #ops :CRITICAL: web-1", _receivedLines.ElementAt(6), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(6, 1)]
    [InlineData(295, 2)]
    [InlineData(395, 2)]
    public async Task Authenticates_with_SASL_before_registration_completes(int passwordLength, int chunkCount)
    {
        var password = new string('x', passwordLength);
        await using var server = StartServer(
            [
                ("USER", ":s NOTICE * :looking up\r\n:s CAP * ACK :sasl"),
                ("AUTHENTICATE PLAIN", "AUTHENTICATE +"),
                .. Enumerable.Repeat(("AUTHENTICATE", ""), chunkCount - 1),
                ("AUTHENTICATE", ":s 900 monitor monitor!m@h ann :You are now logged in\r\n:s 903 monitor :SASL authentication successful"),
                ("CAP END", ":s 001 monitor :hi"),
            ]);

        await LogInAsync(server, password);

        Assert.Equal("CAP REQ :sasl", _receivedLines.First());
        var messages = _receivedLines
            .Where(l => l.StartsWith("AUTHENTICATE ", StringComparison.Ordinal) && !l.EndsWith("PLAIN", StringComparison.Ordinal))
            .Select(l => l[13..])
            .ToList();
        Assert.Equal(chunkCount, messages.Count);
        Assert.All(messages, p => Assert.InRange(p.Length, 1, 400));
        Assert.Equal($"\0ann\0{password}", Encoding.UTF8.GetString(Convert.FromBase64String(string.Concat(messages).TrimEnd('+'))));
    }

    [Theory]
    [InlineData(":s CAP * NAK :sasl", "does not support SASL")]
    [InlineData(":s 421 * CAP :Unknown command", "does not support SASL")]
    [InlineData(":s 001 monitor :hi", "does not support SASL")]
    [InlineData(":s 904 * :SASL authentication failed", "rejected the login: SASL authentication failed")]
    public async Task Throws_when_the_server_rejects_or_does_not_support_SASL(string response, string expectedError)
    {
        await using var server = StartServer(("USER", response), ("never", ""));

        var error = await Assert.ThrowsAsync<IrcException>(() => LogInAsync(server, "x"));

        Assert.Contains(expectedError, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void SASL_requires_TLS() => Assert.Contains(
        "to avoid sending the password unencrypted",
        Assert.Throws<HoconException>(() => NotificationTestData.ParseReceiver(
            "type = irc, server = x, to = \"#ops\", tls = off, sasl-password = \"env:X\"")).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task Reuses_the_connection_responds_to_pings_and_reconnects_after_a_disconnect()
    {
        await using var server = new ScriptedServer(async t =>
        {
            await RunScriptAsync(
                t,
                ("USER", ":s 001 monitor :hi"),
                ("JOIN", ":s 366 monitor #ops :end"),
                ("PING", ":s PONG s :said\r\nPING :still there"));
            await (t.ConnectionNumber == 1
                ? RunScriptAsync(t, ("PONG", ""), ("PING", ":s PONG s :said\r\nERROR :out with you"))
                : RunScriptAsync(t, ("QUIT", "")));
        });
        var receiver = CreateScriptedReceiver(server, "");

        for (var notification = 1; notification <= 3; notification++)
        {
            Assert.Equal(DeliveryResult.Delivered(), await receiver.TrySendAsync(
                NotificationTestData.Create($"notification-{notification}"), NotificationTestData.CreateDependencies()));
        }

        await receiver.Channel.DisconnectAsync();
        Assert.Equal(2, server.ConnectionCount);
        Assert.Equal(2, _receivedLines.Count(l => l.StartsWith("JOIN", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Ignores_unrelated_error_replies_when_registration_succeeds()
    {
        await using var server = StartServer(
            ("", ":s 439 * :Please wait while we process your connection."),
            ("USER", ":s 001 monitor :hi"),
            ("JOIN", ":s 404 monitor #other :Cannot send to channel\r\n:s 366 monitor #ops :end"),
            ("PING", ":s PONG s :said"),
            ("QUIT", ""));

        Assert.Equal(DeliveryResult.Delivered(), await SendAsync(server, "idle-timeout = 0s"));
    }

    [Theory]
    [InlineData(":s 465 * :you are banned", "you are banned")]
    [InlineData(":s 439 * :too fast\r\nERROR :Closing Link", "too fast (Closing Link)")]
    [InlineData(":s 484 * :you are restricted", "you are restricted")]
    [InlineData("ERROR :Closing Link", "Closing Link")]
    [InlineData("", "connection closed by")]
    [InlineData("stall", "timed out while connecting")]
    public async Task Retries_when_the_server_rejects_the_connection_or_stalls(string response, string expectedError)
    {
        await using var server = response == "stall" ? new ScriptedServer(t => t.StallAsync()) : StartServer(("USER", response));

        var delivery = await SendAsync(server, response == "stall" ? "timeout = 1s" : "");

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains(expectedError, delivery.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(":s PONG s :said", true)]
    [InlineData(":s 404 monitor #ops :Cannot send to channel\r\n:s PONG s :said", false)]
    public async Task Reports_the_host_only_if_it_accepts_the_message(string response, bool isAccepted)
    {
        await using var server = StartServer(
            ("USER", ":s 001 monitor :hi"), ("JOIN", ":s 366 monitor #ops :end"), ("PING", response), ("QUIT", ""));
        List<string> hosts = [];

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = irc, tls = off, server = \"127.0.0.1:{server.Port}\", to = \"#ops\", timeout = 30s, idle-timeout = 0s",
            CreateDependencies() with { OnDelivered = hosts.Add });

        Assert.Contains(_receivedLines, line => line.StartsWith("PRIVMSG #ops", StringComparison.Ordinal));
        Assert.Equal(isAccepted ? DeliveryOutcome.Delivered : DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Equal(Enumerable.Repeat("127.0.0.1", isAccepted ? 1 : 0), hosts);
    }

    /// <summary>
    /// Starts a server that waits for a line with each prefix in turn, sends the paired reply, and disconnects at the end of the script.
    /// </summary>
    private ScriptedServer StartServer(params (string Until, string Say)[] script) => new(t => RunScriptAsync(t, script));

    private async Task RunScriptAsync(ScriptedServer.ScriptedConnection session, params (string Until, string Say)[] script)
    {
        foreach (var (until, reply) in script)
        {
            var line = "";
            while (until.Length > 0 && !line.StartsWith(until, StringComparison.Ordinal))
            {
                line = await session.ReceiveAsync();
                _receivedLines.Enqueue(line);
            }

            await session.SendAsync(reply.Length > 0 ? reply + "\r\n" : "");
        }
    }

    private static async Task LogInAsync(ScriptedServer server, string password)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var session = await IrcSession.OpenAsync(new("127.0.0.1", server.Port), null, null, TimeProvider.System, timeout.Token);
        await session.RegisterAsync("monitor", null, IrcSession.EncodeSaslPlain("ann", password), timeout.Token);
    }

    private static Task<DeliveryResult> SendAsync(ScriptedServer server, string extraConfig) =>
        CreateScriptedReceiver(server, extraConfig).TrySendAsync(NotificationTestData.Create(), CreateDependencies());

    private static Receiver CreateScriptedReceiver(ScriptedServer server, string extraConfig) => NotificationTestData.ParseReceiver(
        $"type = irc, tls = off, server = \"127.0.0.1:{server.Port}\", to = \"#ops\", timeout = 30s, {extraConfig}", CreateDependencies());

    private static Receiver CreateRealServerReceiver(string extraConfig)
    {
        var parts = FactRequiresAttribute.GetServerSettings(IrcServerVariable);
        return NotificationTestData.ParseReceiver(
            $"type = irc, server = \"{parts[0]}\", tls-ca = \"{parts[1]}\", password = \"env:PASSWORD\", idle-timeout = 0s, {extraConfig}",
            CreateDependencies());
    }

    private static ChannelDependencies CreateDependencies() =>
        NotificationTestData.CreateDependencies(("PASSWORD", "letmein"), ("KEY", "ajar"));

    /// <summary>An IRC client that joins a channel on the real server and reads its messages.</summary>
    private sealed class ChannelListener : IDisposable
    {
        private readonly TcpClient _client = new();
        private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(60));
        private StreamReader _reader = null!;

        public static async Task<ChannelListener> JoinAsync(string channel, string? nick = null)
        {
            var listener = new ChannelListener();
            var address = FactRequiresAttribute.GetServerSettings(IrcServerVariable)[2].Split(':');
            await listener._client.ConnectAsync(address[0], int.Parse(address[1], CultureInfo.InvariantCulture));
            var stream = listener._client.GetStream();
            listener._reader = new StreamReader(stream);
            nick ??= "l" + Path.GetRandomFileName().Replace(".", "", StringComparison.Ordinal)[..8];
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"PASS letmein\r\nNICK {nick}\r\nUSER l 0 * :l\r\nJOIN {channel}\r\n"));
            await listener.ReadUntilAsync(l => l.Command == "366");
            return listener;
        }

        public async Task<List<string>> ReadMessagesAsync(int lines)
        {
            var messages = new List<string>();
            while (messages.Count < lines)
            {
                messages.Add((await ReadUntilAsync(l => l.Command == "PRIVMSG")).Text);
            }

            return messages;
        }

        public void Dispose()
        {
            _client.Dispose();
            _timeout.Dispose();
        }

        private async Task<IrcMessage> ReadUntilAsync(Func<IrcMessage, bool> predicate)
        {
            while (true)
            {
                var line = IrcMessage.Parse(
                    await _reader.ReadLineAsync(_timeout.Token) ?? throw new IOException("The server closed the connection."));
                if (predicate(line))
                {
                    return line;
                }
            }
        }
    }
}
