using ClusterMonitor.Client.Configuration;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class EntryTypesTests
{
    [Fact]
    public void Lists_every_channel_and_setting_that_does_not_access_the_seed_host()
    {
        var types = EntryTypes.ListReceivers().Items;

        Assert.Equal(["atom", "command"], ChannelCatalog.Types.Keys.Except(types.Select(t => t.Name)).Order(StringComparer.Ordinal));
        var email = types.Single(t => t.Name == "email").Fields;
        Assert.Equal(["server", "from", "to"], email.Where(f => f.Required).Select(f => f.Key));
        Assert.Equal(["password", "oauth-client-secret"], email.Where(f => f.Secret).Select(f => f.Key));
        Assert.DoesNotContain(email, f => f.Key == "tls-ca");
    }
}
