using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class DnsProberTests
{
    [Fact]
    public async Task A_name_must_resolve_to_what_it_should()
    {
        using var server = new NameServer();
        await Look(server, "web.test", d => d.Type = "A").IsGoodAsync("192.0.2.1, 192.0.2.2");
        await Look(server, "web.test", d => d.Values.AddRange(["192.0.2.2", "192.0.2.1"])).IsGoodAsync("192.0.2.1, 192.0.2.2");
        await Look(server, "web.test", d => d.Values.Add("192.0.2.9")).IsBadAsync("web.test is 192.0.2.1, 192.0.2.2; expected 192.0.2.9");
        await Look(server, "web.test", d => d.Type = "mx").IsGoodAsync("10 mail.test");
        await Look(server, "web.test", d => d.Type = "CNAME").IsBadAsync("web.test has no CNAME record");
        await Look(server, "other.test").IsBadAsync("there is no name other.test");
    }

    [Fact]
    public async Task A_name_server_that_is_silent_says_so()
    {
        using var silent = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        var task = Looks.Task(CheckKind.Dns, "web.test", t =>
        {
            t.TimeoutMs = 400;
            t.Dns = new DnsExpected { Server = $"127.0.0.1:{((IPEndPoint)silent.Client.LocalEndPoint!).Port}" };
        });
        await Looks.LookAsync(task).IsBadAsync("DNS query timed out after 0.4s");
    }

    [Fact]
    public async Task What_can_not_be_asked_is_not_done()
    {
        using var server = new NameServer();
        await Look(server, "web.test", d => d.Type = "HOST")
            .IsNotDoneAsync("\"HOST\" is no type of DNS records; it must be one as A, AAAA, CNAME, MX, TXT");
        var rights = new CheckRights(EgressPolicy.Parse(["other.test"], out _), new Dictionary<string, string>());
        await Looks.LookAsync(Looks.Task(CheckKind.Dns, "web.test"), rights)
            .IsNotDoneAsync("monitor.agent.checks of this machine does not allow web.test");
    }

    [Theory]
    [InlineData("TXT", "v=DKIM1; p=aBc", CheckOutcome.Good)]
    [InlineData("TXT", "\"v=DKIM1; \" \"p=aBc\"", CheckOutcome.Good)]
    [InlineData("TXT", "v=DKIM1; p=AbC", CheckOutcome.Bad)]
    [InlineData("MX", "10 MAIL.test.", CheckOutcome.Good)]
    [InlineData("SRV", "0 5 5060 sip.test.", CheckOutcome.Good)]
    [InlineData("CAA", "0 issue \"letsencrypt.org\"", CheckOutcome.Good)]
    [InlineData("CAA", "0 issue letsencrypt.org", CheckOutcome.Good)]
    [InlineData("CAA", "0 issue \"other.org\"", CheckOutcome.Bad)]
    [InlineData("SOA", "ns.test. root.test. 7 3600 600 86400 60", CheckOutcome.Good)]
    [InlineData("TLSA", "3 1 1 abcd ef01", CheckOutcome.Good)]
    [InlineData("PTR", "host.test.", CheckOutcome.Good, "192.0.2.1")]
    [InlineData("NS", "ns.test", CheckOutcome.Good)]
    public async Task Values_are_written_as_in_zone_files(string type, string value, CheckOutcome outcome, string name = "web.test")
    {
        using var server = new NameServer();
        var result = await Look(server, name, d =>
        {
            d.Type = type;
            d.Values.Add(value);
        });
        Assert.True(outcome == result.Outcome, result.Reason);
    }

    [Theory]
    [InlineData("A", "", "192.0.2.1 192.0.2.2 192.0.2.3", CheckOutcome.Good)]
    [InlineData("A", "all", "192.0.2.1 192.0.2.2 192.0.2.3", CheckOutcome.Bad)]
    [InlineData("A", "", "192.0.2.1", CheckOutcome.Bad)]
    [InlineData("A", "any", "192.0.2.1 192.0.2.9", CheckOutcome.Good)]
    [InlineData("A", "any", "192.0.2.9", CheckOutcome.Bad)]
    [InlineData("CAA", "", "0,issue,letsencrypt.org", CheckOutcome.Good)]
    [InlineData("NAPTR", "any", "0,x", CheckOutcome.Bad)]
    [InlineData("MX", "", "10,mail.test 20,other.test", CheckOutcome.Bad)]
    public async Task A_name_may_have_some_of_its_values(string type, string match, string values, CheckOutcome outcome)
    {
        using var server = new NameServer();
        var result = await Look(server, "web.test", d =>
        {
            (d.Type, d.Match) = (type, match);
            d.Values.AddRange(values.Split(' ').Select(v => v.Replace(',', ' ')));
        });
        Assert.True(outcome == result.Outcome, result.Reason);
    }

    [Fact]
    public async Task A_name_server_that_fails_for_IPv6_is_not_asked_for_long()
    {
        using var server = new NameServer { FailsFor = 28 };
        await Look(server, "web.test").IsGoodAsync("192.0.2.1, 192.0.2.2");
        Assert.InRange(server.Queries, 2, 4);
        server.FailsFor = 1;
        await Look(server, "web.test", d => d.Type = "A").IsBadAsync("the name server answers ServerFailure");
    }

    private static Task<CheckResult> Look(
        NameServer server, string name, Action<DnsExpected>? expected = null) => Looks.LookAsync(Looks.Task(CheckKind.Dns, name, t =>
    {
        t.Dns = new DnsExpected { Server = $"127.0.0.1:{server.Port}" };
        expected?.Invoke(t.Dns);
    }));

    /// <summary>Knows web.test: two addresses and a mail exchanger. RFC 1035, 4.1.</summary>
    private sealed class NameServer : IDisposable
    {
        private readonly UdpClient _socket = new(new IPEndPoint(IPAddress.Loopback, 0));

        public NameServer() => _ = ServeAsync();

        /// <summary>This type of records is answered by SERVFAIL.</summary>
        public int FailsFor { get; set; }

        public int Queries { get; private set; }

        public int Port => ((IPEndPoint)_socket.Client.LocalEndPoint!).Port;

        public void Dispose() => _socket.Dispose();

        private async Task ServeAsync()
        {
            try
            {
                while (true)
                {
                    var query = await _socket.ReceiveAsync();
                    Queries++;
                    await _socket.SendAsync(Answer(query.Buffer), query.RemoteEndPoint);
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The test is over.
            }
        }

        /// <summary>Of four bytes each, the highest first.</summary>
        private static IEnumerable<byte> Numbers(params int[] numbers) =>
            numbers.SelectMany(n => new[] { (byte)(n >> 24), (byte)(n >> 16), (byte)(n >> 8), (byte)n });

        private byte[] Answer(byte[] query)
        {
            var end = 12 + Array.IndexOf(query[12..], (byte)0) + 5;
            var type = (query[end - 4] << 8) + query[end - 3];
            var isKnown = Encoding.ASCII.GetString(query, 13, 3) is "web" or "1\u00012";
            byte[][] records = !isKnown ? [] : type switch
            {
                1 => [[192, 0, 2, 2], [192, 0, 2, 1]],
                2 => [[2, .. "ns"u8, 4, .. "test"u8, 0]],
                6 => [[2, .. "ns"u8, 4, .. "test"u8, 0, 4, .. "root"u8, 4, .. "test"u8, 0, .. Numbers(7, 3600, 600, 86400, 60)]],
                12 => [[4, .. "host"u8, 4, .. "test"u8, 0]],
                15 => [[0, 10, 4, .. "mail"u8, 4, .. "test"u8, 0]],
                16 => [[10, .. "v=DKIM1; "u8, (byte)'p', 4, .. "=aBc"u8]],
                33 => [[0, 0, 0, 5, 0x13, 0xC4, 3, .. "sip"u8, 4, .. "test"u8, 0]],
                52 => [[3, 1, 1, 0xAB, 0xCD, 0xEF, 0x01]],
                257 => [[0, 5, .. "issue"u8, .. "letsencrypt.org"u8]],
                _ => [],
            };
            var answer = new List<byte>(query[..end]);
            (answer[2], answer[3]) = (0x81, (byte)(type == FailsFor ? 0x82 : isKnown ? 0x80 : 0x83));
            records = type == FailsFor ? [] : records;
            (answer[7], answer[9], answer[11]) = ((byte)records.Length, 0, 0);
            foreach (var data in records)
            {
                answer.AddRange([0xc0, 12, (byte)(type >> 8), (byte)type, 0, 1, 0, 0, 0, 60, 0, (byte)data.Length, .. data]);
            }

            return [.. answer];
        }
    }
}
