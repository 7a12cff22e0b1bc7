using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using static ClusterMonitor.NodeAgent.Tests.Checks.ProbeHelpers;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Covers the failures that the servers in <see cref="RealServerProbeTests"/> cannot be made to produce.</summary>
public sealed class ProtocolProberTests
{
    [Theory]
    [InlineData(CheckKind.Smtp, "554 No service", "SMTP greeting failed: server responded with \"554 No service\"")]
    [InlineData(CheckKind.Smtp, "2200", "SMTP greeting failed: server responded with \"2200\"")]
    [InlineData(CheckKind.Smtp, "220-a\r\n220|250-a\r\n250 SIZE|221", "server does not offer STARTTLS; to accept this, set tls = none")]
    [InlineData(CheckKind.Smtp, "220|250-a\r\n250 starttls|454 No key", "STARTTLS failed: server responded with \"454 No key\"")]
    [InlineData(CheckKind.Smtp, "220|", "EHLO failed: connection closed")]
    [InlineData(CheckKind.Imap, "* BYE Busy", "IMAP greeting failed: server responded with \"* BYE Busy\"")]
    [InlineData(CheckKind.Imap, "* OK|* OK Wait\r\na1 BAD No TLS", "STARTTLS failed: server responded with \"a1 BAD No TLS\"")]
    public async Task Mail_check_reports_the_step_that_failed(CheckKind kind, string responses, string reason)
    {
        await using var server = new ScriptedServer(async client =>
        {
            foreach (var response in responses.Split('|').TakeWhile(text => text.Length > 0))
            {
                await client.SendAsync(response + "\r\n");
                await client.ReceiveAsync();
            }
        });
        await ProbeAsync(CreateTask(kind, $"127.0.0.1:{server.Port}", t => t.TlsMode = TlsMode.StartTls)).AssertFailedAsync(reason);
    }

    [Theory]
    [InlineData(CheckKind.Smtp, "SMTP greeting failed: response exceeds 64 KiB")]
    [InlineData(CheckKind.Tcp, "\"ready\" not received in the first 64 KiB")]
    public async Task Endless_response_is_cut_off(CheckKind kind, string reason)
    {
        await using var server = new ScriptedServer(async client =>
        {
            while (true)
            {
                await client.SendAsync("220-" + new string('x', 1000) + "\r\n");
            }
        });
        var result = await ProbeAsync(CreateTask(
            kind, $"127.0.0.1:{server.Port}", t => (t.TlsMode, t.Exchange) = (TlsMode.None, new() { Expect = "ready" })));
        Assert.StartsWith(reason, result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PING\r\n", "")]
    [InlineData("AUTH hunter22\r\n", "\"+PONG\" not received before the connection was closed; received \"-ERR ***\"")]
    public async Task Tcp_check_sends_text_and_waits_for_the_expected_text(string send, string reason)
    {
        await using var server = new ScriptedServer(async client =>
        {
            var command = await client.ReceiveAsync();
            await client.SendAsync(command == "PING" ? "+PO" : "-ERR ");
            await client.SendAsync(command == "PING" ? "NG\r\n" : command[5..]);
        });
        await ProbeAsync(CreateTask(CheckKind.Tcp, $"127.0.0.1:{server.Port}", t => t.Exchange = new() { Send = send, Expect = "+PONG" }))
            .AssertOutcomeAsync(reason.Length == 0 ? CheckOutcome.Passed : CheckOutcome.Failed, reason);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("echo hi", "")]
    [InlineData("welcomeecho", "\"welcomeecho\" not received before the connection was closed; received \"welcome")]
    public async Task WebSocket_check_searches_each_message(string expect, string reason)
    {
        await using var server = new LoopbackServer(async (stream, token) =>
        {
            var request = await LoopbackServer.ReadRequestAsync(stream, token);
            var key = request.Split("Sec-WebSocket-Key: ")[1].Split('\r')[0];
            var accept = Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11")));
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: {accept}\r\n\r\n"), token);
            using var socket = WebSocket.CreateFromStream(stream, new WebSocketCreationOptions { IsServer = true });
            var buffer = new byte[100];
            var message = await socket.ReceiveAsync(buffer, token);
            await socket.SendAsync("welcome"u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, token);
            await socket.SendAsync("echo "u8.ToArray(), WebSocketMessageType.Text, endOfMessage: false, token);
            await socket.SendAsync(buffer[..message.Count], WebSocketMessageType.Text, endOfMessage: true, token);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, token);
        });
        var result = await ProbeAsync(
            CreateTask(CheckKind.Websocket, $"ws://127.0.0.1:{server.Port}/", t => t.Exchange = new() { Send = "hi", Expect = expect }));
        Assert.Equal(reason.Length == 0 ? CheckOutcome.Passed : CheckOutcome.Failed, result.Outcome);
        Assert.StartsWith(reason, result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("200 OK", "status 200 OK; expected 101")]
    [InlineData("302 Found\r\nLocation: /next", "status 302 Found; expected 101")]
    [InlineData("101 OK", "missing response header Sec-WebSocket-Accept")]
    public async Task WebSocket_check_requires_a_valid_handshake(string status, string reason)
    {
        await using var server = LoopbackServer.RespondWith(_ => $"HTTP/1.1 {status}\r\n\r\n");
        await ProbeAsync(CreateTask(CheckKind.Websocket, $"ws://127.0.0.1:{server.Port}/")).AssertFailedAsync(reason);
    }

    [Theory]
    [InlineData(2, "", 3600, CheckOutcome.Failed, "offset +3600.000s from the agent's clock; expected at most 1s")]
    [InlineData(2, "", -2, CheckOutcome.Failed, "offset -2.000s from the agent's clock; expected at most 1s")]
    [InlineData(2, "", 1, CheckOutcome.Passed, "stratum 2, offset +1.000s")]
    [InlineData(16, "", 0, CheckOutcome.Failed, "server is not synchronized")]
    [InlineData(0, "RATE", 0, CheckOutcome.NotRun, "server limits the request rate (RATE); increase the interval")]
    public async Task Ntp_check_validates_the_response_across_the_end_of_an_era(
        byte stratum, string referenceId, int offsetSeconds, CheckOutcome outcome, string reason)
    {
        // The first NTP era ends 16 seconds later.
        var time = new ManualTimeProvider(new DateTimeOffset(2036, 2, 7, 6, 28, 0, TimeSpan.Zero));
        using var server = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var probe = CreateProber(time).ProbeAsync(CreateTask(CheckKind.Ntp, $"{server.Client.LocalEndPoint}", t => t.MaxOffsetMs = 1000));
        while (server.ReceiveAsync() is var receive && await Task.WhenAny(probe, receive) == receive)
        {
            // The first packet has no origin timestamp and must be ignored.
            var (request, response) = (await receive, new byte[48]);
            response[0] = (4 << 3) | 4;
            await server.SendAsync(response, request.RemoteEndPoint);

            response[1] = stratum;
            Encoding.ASCII.GetBytes(referenceId).CopyTo(response, 12);
            request.Buffer.AsSpan(40, 8).CopyTo(response.AsSpan(24));
            BinaryPrimitives.WriteInt32BigEndian(response.AsSpan(32), offsetSeconds - 16);
            BinaryPrimitives.WriteInt32BigEndian(response.AsSpan(40), offsetSeconds - 16);
            await server.SendAsync(response, request.RemoteEndPoint);
        }

        await probe.AssertOutcomeAsync(outcome, reason);
    }

    [Theory]
    [InlineData(0xff, CheckOutcome.Passed)]
    [InlineData(0xfe, CheckOutcome.Failed)]
    public async Task Tcp_check_exchanges_bytes(byte sent, CheckOutcome outcome)
    {
        await using var echo = new LoopbackServer(async (stream, cancellationToken) =>
        {
            var buffer = new byte[1];
            await stream.ReadExactlyAsync(buffer, cancellationToken);
            await stream.WriteAsync(buffer, cancellationToken);
        });
        var task = CreateTask(CheckKind.Tcp, $"127.0.0.1:{echo.Port}");
        task.Exchange = new()
        {
            SendBytes = Google.Protobuf.ByteString.CopyFrom(sent),
            ExpectBytes = Google.Protobuf.ByteString.CopyFrom(0xff),
        };
        Assert.Equal(outcome, (await ProbeAsync(task)).Outcome);
    }

    [Fact]
    public async Task Grpc_check_of_an_http1_server_reports_the_grpc_step()
    {
        await using var server = LoopbackServer.RespondWith(_ => "HTTP/1.1 400 Bad Request\r\n\r\n");

        var result = await ProbeAsync(CreateTask(CheckKind.Grpc, $"127.0.0.1:{server.Port}", t => t.TlsMode = TlsMode.None));

        Assert.StartsWith("gRPC health check failed", result.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(CheckKind.Smtp, "")]
    [InlineData(CheckKind.Imap, "")]
    [InlineData(CheckKind.Grpc, "")]
    [InlineData(CheckKind.Ntp, "")]
    [InlineData(CheckKind.Websocket, "ws://")]
    [InlineData(CheckKind.Domain, "")]
    public async Task Allow_list_applies(CheckKind kind, string scheme)
    {
        await using var server = LoopbackServer.RespondWith(_ => "");
        var permissions = new CheckPermissions(EgressPolicy.Parse(["shop.test"], out _), new Dictionary<string, string>());
        var target = kind == CheckKind.Domain ? "shop.test" : $"{scheme}127.0.0.1:{server.Port}";
        await ProbeAsync(CreateTask(kind, target, t => t.Domain = new() { RdapUrl = server.Url }), permissions)
            .AssertSkippedAsync($"127.0.0.1:{server.Port} is not allowed by monitor.agent.checks on this node");
        Assert.Equal(0, server.ConnectionCount);
    }
}
