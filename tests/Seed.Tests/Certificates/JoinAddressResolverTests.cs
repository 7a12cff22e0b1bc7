using ClusterMonitor.Seed.Certificates;

namespace ClusterMonitor.Seed.Tests.Certificates;

public sealed class JoinAddressResolverTests
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1:4053")]
    [InlineData("::1", "[::1]:4053")]
    [InlineData("0.0.0.0", null)]
    [InlineData("192.0.2.7", null)]
    public void Returns_the_loopback_address_with_a_warning(string host, string? expected)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var address = JoinAddressResolver.GetJoinAddress(settings, new HostPort(host, 4053), isForSeed: false);
        Assert.Equal(expected, address.Loopback?.ToString());
        Assert.Equal(expected is null, address.Warning is null);
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1", "0.0.0.0")]
    [InlineData("0.0.0.0", "192.0.2.7", "192.0.2.7")]
    [InlineData("127.0.0.1", "127.0.0.1", "127.0.0.1")]
    public void A_wildcard_seed_that_started_without_a_network_is_not_local_only(string configured, string advertised, string expected)
    {
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_HOST"] = configured }, HoconObject.Empty);
        Assert.Equal(new HostPort(expected, 5000), JoinAddressResolver.GetListenAddress(settings, new HostPort(advertised, 5000)));
    }
}
