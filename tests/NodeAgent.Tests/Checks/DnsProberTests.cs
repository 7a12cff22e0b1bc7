using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class DnsProberTests
{
    [Fact]
    public async Task Compares_resolved_records_with_the_expected_values()
    {
        using var server = new FakeDnsServer();
        await ProbeAsync(server, "web.test", d => d.Type = "A").AssertPassedAsync("192.0.2.1, 192.0.2.2");
        await ProbeAsync(server, "web.test", d => d.Values.AddRange(["192.0.2.2", "192.0.2.1"])).AssertPassedAsync("192.0.2.1, 192.0.2.2");
        await ProbeAsync(server, "web.test", d => d.Values.Add("192.0.2.9"))
            .AssertFailedAsync("web.test resolves to 192.0.2.1, 192.0.2.2; expected 192.0.2.9");
        await ProbeAsync(server, "web.test", d => d.Type = "mx").AssertPassedAsync("10 mail.test");
        await ProbeAsync(server, "web.test", d => d.Type = "CNAME").AssertFailedAsync("web.test has no CNAME record");
        await ProbeAsync(server, "other.test").AssertFailedAsync("other.test does not exist (NXDOMAIN)");
    }

    [Fact]
    public async Task Fails_with_a_timeout_when_the_server_does_not_respond()
    {
        using var unresponsiveServer = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var task = ProbeHelpers.CreateTask(CheckKind.Dns, "web.test", t =>
        {
            t.TimeoutMs = 400;
            t.Dns = new DnsOptions { Server = $"127.0.0.1:{((IPEndPoint)unresponsiveServer.Client.LocalEndPoint!).Port}" };
        });
        await ProbeHelpers.ProbeAsync(task).AssertFailedAsync("DNS query timed out after 0.4s");
    }

    [Fact]
    public async Task Check_is_skipped_for_an_invalid_record_type_or_a_disallowed_name()
    {
        using var server = new FakeDnsServer();
        await ProbeAsync(server, "web.test", d => d.Type = "HOST")
            .AssertSkippedAsync("unknown DNS record type \"HOST\"; expected a type such as A, AAAA, CNAME, MX or TXT");
        var permissions = new CheckPermissions(EgressPolicy.Parse(["other.test"], out _), new Dictionary<string, string>());
        await ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Dns, "web.test"), permissions)
            .AssertSkippedAsync("web.test is not allowed by monitor.agent.checks on this node");
    }

    [Theory]
    [InlineData("TXT", "v=DKIM1; p=aBc", CheckOutcome.Passed)]
    [InlineData("TXT", "\"v=DKIM1; \" \"p=aBc\"", CheckOutcome.Passed)]
    [InlineData("TXT", "v=DKIM1; p=AbC", CheckOutcome.Failed)]
    [InlineData("MX", "10 MAIL.test.", CheckOutcome.Passed)]
    [InlineData("SRV", "0 5 5060 sip.test.", CheckOutcome.Passed)]
    [InlineData("CAA", "0 issue \"letsencrypt.org\"", CheckOutcome.Passed)]
    [InlineData("CAA", "0 issue letsencrypt.org", CheckOutcome.Passed)]
    [InlineData("CAA", "0 issue \"other.org\"", CheckOutcome.Failed)]
    [InlineData("SOA", "ns.test. root.test. 7 3600 600 86400 60", CheckOutcome.Passed)]
    [InlineData("TLSA", "3 1 1 abcd ef01", CheckOutcome.Passed)]
    [InlineData("PTR", "host.test.", CheckOutcome.Passed, "192.0.2.1")]
    [InlineData("NS", "ns.test", CheckOutcome.Passed)]
    public async Task Expected_values_use_zone_file_syntax(string type, string value, CheckOutcome outcome, string name = "web.test")
    {
        using var server = new FakeDnsServer();
        var result = await ProbeAsync(server, name, d =>
        {
            d.Type = type;
            d.Values.Add(value);
        });
        Assert.True(outcome == result.Outcome, result.Reason);
    }

    [Theory]
    [InlineData("A", "", "192.0.2.1 192.0.2.2 192.0.2.3", CheckOutcome.Passed)]
    [InlineData("A", "all", "192.0.2.1 192.0.2.2 192.0.2.3", CheckOutcome.Failed)]
    [InlineData("A", "", "192.0.2.1", CheckOutcome.Failed)]
    [InlineData("A", "any", "192.0.2.1 192.0.2.9", CheckOutcome.Passed)]
    [InlineData("A", "any", "192.0.2.9", CheckOutcome.Failed)]
    [InlineData("CAA", "", "0,issue,letsencrypt.org", CheckOutcome.Passed)]
    [InlineData("NAPTR", "any", "0,x", CheckOutcome.Failed)]
    [InlineData("MX", "", "10,mail.test 20,other.test", CheckOutcome.Failed)]
    public async Task Match_mode_controls_how_records_are_compared_with_expected_values(
        string type, string match, string values, CheckOutcome outcome)
    {
        using var server = new FakeDnsServer();
        var result = await ProbeAsync(server, "web.test", d =>
        {
            (d.Type, d.Match) = (type, match);
            d.Values.AddRange(values.Split(' ').Select(v => v.Replace(',', ' ')));
        });
        Assert.True(outcome == result.Outcome, result.Reason);
    }

    [Fact]
    public async Task Tolerates_SERVFAIL_for_AAAA_with_limited_retries_but_fails_for_A()
    {
        using var server = new FakeDnsServer { FailingRecordType = 28 };
        await ProbeAsync(server, "web.test").AssertPassedAsync("192.0.2.1, 192.0.2.2");
        Assert.InRange(server.QueryCount, 2, 4);
        server.FailingRecordType = 1;
        await ProbeAsync(server, "web.test", d => d.Type = "A").AssertFailedAsync("name server returned ServerFailure");
    }

    private static Task<CheckResult> ProbeAsync(
        FakeDnsServer server, string name, Action<DnsOptions>? configure = null) =>
            ProbeHelpers.ProbeAsync(ProbeHelpers.CreateTask(CheckKind.Dns, name, t =>
        {
            t.Dns = new DnsOptions { Server = $"127.0.0.1:{server.Port}" };
            configure?.Invoke(t.Dns);
        }));

    /// <summary>Serves fixed records for web.test. See RFC 1035, section 4.1, for the message format.</summary>
    private sealed class FakeDnsServer : IDisposable
    {
        private readonly UdpClient _socket = new(new IPEndPoint(IPAddress.Loopback, 0));

        public FakeDnsServer() => _ = ServeAsync();

        /// <summary>The record type for which the server returns SERVFAIL.</summary>
        public int FailingRecordType { get; set; }

        public int QueryCount { get; private set; }

        public int Port => ((IPEndPoint)_socket.Client.LocalEndPoint!).Port;

        public void Dispose() => _socket.Dispose();

        private async Task ServeAsync()
        {
            try
            {
                while (true)
                {
                    var query = await _socket.ReceiveAsync();
                    QueryCount++;
                    await _socket.SendAsync(CreateResponse(query.Buffer), query.RemoteEndPoint);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The server was disposed.
            }
        }

        private static IEnumerable<byte> ToBigEndianBytes(params int[] numbers) =>
            numbers.SelectMany(n => new[] { (byte)(n >> 24), (byte)(n >> 16), (byte)(n >> 8), (byte)n });

        private byte[] CreateResponse(byte[] query)
        {
            var questionEnd = 12 + Array.IndexOf(query[12..], (byte)0) + 5;
            var type = (query[questionEnd - 4] << 8) + query[questionEnd - 3];
            var isKnown = Encoding.ASCII.GetString(query, 13, 3) is "web" or "1\u00012";
            byte[][] records = !isKnown ? [] : type switch
            {
                1 => [[192, 0, 2, 2], [192, 0, 2, 1]],
                2 => [[2, .. "ns"u8, 4, .. "test"u8, 0]],
                6 => [[2, .. "ns"u8, 4, .. "test"u8, 0, 4, .. "root"u8, 4, .. "test"u8, 0, .. ToBigEndianBytes(7, 3600, 600, 86400, 60)]],
                12 => [[4, .. "host"u8, 4, .. "test"u8, 0]],
                15 => [[0, 10, 4, .. "mail"u8, 4, .. "test"u8, 0]],
                16 => [[10, .. "v=DKIM1; "u8, (byte)'p', 4, .. "=aBc"u8]],
                33 => [[0, 0, 0, 5, 0x13, 0xC4, 3, .. "sip"u8, 4, .. "test"u8, 0]],
                52 => [[3, 1, 1, 0xAB, 0xCD, 0xEF, 0x01]],
                257 => [[0, 5, .. "issue"u8, .. "letsencrypt.org"u8]],
                _ => [],
            };
            var response = new List<byte>(query[..questionEnd]);
            (response[2], response[3]) = (0x81, (byte)(type == FailingRecordType ? 0x82 : isKnown ? 0x80 : 0x83));
            if (type == FailingRecordType)
            {
                records = [];
            }

            (response[7], response[9], response[11]) = ((byte)records.Length, 0, 0);
            foreach (var data in records)
            {
                response.AddRange([0xc0, 12, (byte)(type >> 8), (byte)type, 0, 1, 0, 0, 0, 60, 0, (byte)data.Length, .. data]);
            }

            return [.. response];
        }
    }
}
