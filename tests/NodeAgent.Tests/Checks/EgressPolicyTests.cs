using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class EgressPolicyTests
{
    private readonly ConcurrentQueue<IPAddress> _dialedAddresses = new();

    [Theory]
    [InlineData("169.254.0.1", true)]
    [InlineData("169.254.169.254", true)]
    [InlineData("::ffff:169.254.169.254", true)]
    [InlineData("64:ff9b::a9fe:a9fe", true)]
    [InlineData("fe80::1", true)]
    [InlineData("febf::1", true)]
    [InlineData("fd00:ec2::254", true)]
    [InlineData("100.100.100.200", true)]
    [InlineData("169.253.255.255", false)]
    [InlineData("127.0.0.1", false)]
    [InlineData("::1", false)]
    [InlineData("10.0.0.1", false)]
    [InlineData("2001:db8::a9fe:a9fe", false)]
    public void Link_local_and_metadata_addresses_are_always_blocked(string address, bool isForbidden)
    {
        Assert.Equal(isForbidden, EgressPolicy.IsBlocked(IPAddress.Parse(address)));
        Assert.Equal(isForbidden, EgressPolicy.AllowAll.GetDenialReason("web.test", IPAddress.Parse(address), 80) is not null);
    }

    [Theory]
    [InlineData("web.test", "web.test", "192.0.2.1", 80, true)]
    [InlineData("web.test", "other.test", "192.0.2.1", 80, false)]
    [InlineData("*.test:443", "WEB.test", "192.0.2.1", 443, true)]
    [InlineData("*.test:443", "web.test", "192.0.2.1", 80, false)]
    [InlineData("192.0.2.0/24", "web.test", "192.0.2.1", 80, true)]
    [InlineData("192.0.2.0/24:80", "web.test", "192.0.2.1", 81, false)]
    [InlineData("192.0.2.1", "192.0.2.1", "192.0.2.1", 0, true)]
    [InlineData("[2001:db8::1]:80", "web.test", "2001:db8::1", 80, true)]
    [InlineData("2001:db8::/32", "web.test", "2001:db9::1", 80, false)]
    public void Allowlist_matches_by_host_network_and_port(string entry, string host, string address, int port, bool isAllowed) =>
        Assert.Equal(isAllowed, EgressPolicy.Parse([entry], out _)!.GetDenialReason(host, IPAddress.Parse(address), port) is null);

    [Theory]
    [InlineData("")]
    [InlineData("web.test:0")]
    [InlineData("web.test:http")]
    [InlineData("a b")]
    [InlineData("10.0.0.0/33")]
    [InlineData(":")]
    [InlineData("]")]
    public void Parse_returns_the_invalid_entry(string entry)
    {
        Assert.Null(EgressPolicy.Parse(["web.test", entry], out var invalidEntry));
        Assert.Equal(entry, invalidEntry);
    }

    [Fact]
    public async Task Host_that_resolves_to_a_link_local_address_is_blocked()
    {
        await ProbeHelpers.ProbeWithConnectorAsync(
            ProbeHelpers.CreateTask(CheckKind.Tcp, "web.test:80"), resolver: _ => [IPAddress.Parse("169.254.0.1")], RecordAndConnectAsync)
            .AssertSkippedAsync(
                "web.test resolves to 169.254.0.1, which is blocked: link-local addresses and cloud metadata endpoints are not allowed");
        Assert.Empty(_dialedAddresses);
    }

    [Fact]
    public async Task Redirect_to_a_link_local_address_is_blocked()
    {
        await using var server = LoopbackServer.RespondWith(
            _ => "HTTP/1.1 302 Found\r\nLocation: http://secrets.test/\r\nContent-Length: 0\r\n\r\n");
        var result = await ProbeHelpers.ProbeWithConnectorAsync(
            ProbeHelpers.CreateHttpTask(server.Url.Replace("127.0.0.1", "web.test", StringComparison.Ordinal)),
            resolver: name => [name == "web.test" ? IPAddress.Loopback : IPAddress.Parse("169.254.0.1")],
            RecordAndConnectAsync);
        Assert.Equal(CheckOutcome.NotRun, result.Outcome);
        Assert.StartsWith("secrets.test resolves to 169.254.0.1", result.Reason, StringComparison.Ordinal);
        Assert.Equal([IPAddress.Loopback], _dialedAddresses);
    }

    private Task<Socket> RecordAndConnectAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        _dialedAddresses.Enqueue(endpoint.Address);
        return ProbeHelpers.ConnectToLoopbackAsync(endpoint, cancellationToken);
    }
}
