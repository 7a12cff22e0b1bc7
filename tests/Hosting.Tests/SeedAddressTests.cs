using ClusterMonitor.Hosting.Seeds;

namespace ClusterMonitor.Hosting.Tests;

public sealed class SeedAddressTests
{
    [Theory]
    [InlineData("seed.example", "seed.example:4053")]
    [InlineData("https://monitor.example", "https://monitor.example")]
    [InlineData("HTTPS://monitor.example:443/", "https://monitor.example")]
    [InlineData("https://[2001:db8::1]:8443/a/b/", "https://[2001:db8::1]:8443/a/b")]
    public void An_address_round_trips(string text, string expected)
    {
        Assert.Equal(expected, Parse(text).ToString());
        Assert.Equal(Parse(text), Parse(expected));
    }

    [Theory]
    [InlineData("http://monitor.example")]
    [InlineData("https://")]
    [InlineData("https://ann:secret@monitor.example")]
    [InlineData("https://monitor.example/?a=b")]
    [InlineData("https://monitor.example/$(reboot)")]
    [InlineData("https://monitor.example:0")]
    public void An_invalid_url_is_rejected(string text)
    {
        Assert.False(HostPort.TryParseSeed(text, 4053, out _, out var error));
        Assert.Contains("https:// URL", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_seed_behind_a_proxy_is_never_dialed_directly()
    {
        var url = Parse("https://monitor.example/a");
        var roster = SeedRoster.Create([url], SeedRoster.Empty).WithName(url.ToString(), "a").Merge([("a", Parse("10.0.0.1"))], []);

        Assert.Equal([url], SeedRoster.Create([url], SeedRoster.Parse(roster.ToLines())).GetAddresses(url.ToString()));
    }

    private static HostPort Parse(string text)
    {
        Assert.True(HostPort.TryParseSeed(text, 4053, out var address, out var error), error);
        return address;
    }
}
