using System.Net;
using System.Net.Sockets;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting.Tests;

public sealed class OutboundProxyTests
{
    [Theory]
    [InlineData("a.monitor.example", "monitor.example", true)]
    [InlineData("monitor.example", "localhost, .Monitor.example", true)]
    [InlineData("mymonitor.example", "monitor.example", false)]
    [InlineData("10.99.0.1", "10.0.0.0/8", true)]
    [InlineData("10.99.0.1", "99.0.1,192.168.0.0/16", false)]
    [InlineData("2001:db8::1", "2001:db8:0::1", true)]
    [InlineData("monitor.example", "*", true)]
    [InlineData("a.monitor.example", "*.monitor.example", true)]
    [InlineData("monitor.example", "monitor.example:443", true)]
    [InlineData("monitor.example", "monitor.example:80", false)]
    [InlineData("monitor.example", "", false)]
    public void Excludes_the_hosts_of_no_proxy(string host, string noProxy, bool isDirect) =>
        Assert.Equal(isDirect, Select(host, "proxy:3128", noProxy) is null);

    [Theory]
    [InlineData("proxy:3128", "http://proxy:3128/")]
    [InlineData("http://proxy", "http://proxy:1080/")]
    [InlineData("http://proxy:80/", "http://proxy/")]
    [InlineData("socks5h://user:secret@proxy", "socks5://proxy:1080/")]
    public void Parses_the_URL_of_the_proxy(string url, string expected) =>
        Assert.Equal(expected, Select("monitor.example", url)!.Address!.ToString());

    [Fact]
    public void Decodes_credentials_and_omits_them_from_errors()
    {
        var credentials = Assert.IsType<NetworkCredential>(Select("monitor.example", "http://agent:p%40ss@proxy:3128")!.Credentials);
        Assert.Equal(("agent", "p@ss"), (credentials.UserName, credentials.Password));

        var error = Assert.Throws<InvalidDataException>(() => Select("monitor.example", "ftp://agent:secret@proxy"));
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"http://CORP\ann:pa^ss@proxy:3128", @"CORP\ann", "pa^ss")]
    [InlineData("ann:p:s@proxy:3128", "ann", "p:s")]
    public void Accepts_credentials_that_are_not_percent_encoded(string url, string user, string password)
    {
        var proxy = Select("monitor.example", url)!;
        var credentials = Assert.IsType<NetworkCredential>(proxy.Credentials);
        Assert.Equal(("http://proxy:3128/", user, password), (proxy.Address!.ToString(), credentials.UserName, credentials.Password));
    }

    [Fact]
    public async Task The_tunnel_sends_a_user_agent_and_the_credentials_to_the_proxy()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Assert.True(HostPort.TryParseSeed("https://monitor.example", null, out var seed, out _));
        var connect = TunnelDialer.ConnectAsync(seed, Select(seed.Host, $"u:p@{listener.LocalEndpoint}"), CancellationToken.None);

        using var client = await listener.AcceptTcpClientAsync();
        using var reader = new StreamReader(client.GetStream());
        List<string> request = [];
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            request.Add(line);
        }

        await client.GetStream().WriteAsync("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"u8.ToArray());
        await Assert.ThrowsAsync<InvalidDataException>(() => connect);
        Assert.StartsWith("CONNECT monitor.example:443", request[0], StringComparison.Ordinal);
        Assert.Single(request, header => header.StartsWith("User-Agent: ClusterMonitor/", StringComparison.Ordinal));
        Assert.Contains("Proxy-Authorization: Basic dTpw", request);
    }

    private static WebProxy? Select(string host, string proxy, string noProxy = "") =>
        OutboundProxy.Select(
            new HostPort(host, 443), new Dictionary<string, string> { ["HTTPS_PROXY"] = proxy, ["no_proxy"] = noProxy }.GetValueOrDefault);
}
