using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class NodeSettingsKindTests : ConfigTestBase
{
    [Theory]
    [InlineData("address = seed.example", "seed.example:4053")]
    [InlineData("address = \"[fd00::1]:5000\"", "[fd00::1]:5000")]
    [InlineData("enabled = false, address = seed.example", null)]
    public void The_stored_listener_sets_the_join_address(string body, string? expected)
    {
        var kind = CreateListeners("");
        Assert.Null(kind.GetRemoteAccess(Store.Current, 4053));
        Save(kind, ListenersKind.RemoteAgents, body);
        Assert.Equal(expected, kind.GetRemoteAccess(Store.Current, 4053)?.Address.ToString());
    }

    [Theory]
    [InlineData("enabled = false", "", false)]
    [InlineData("enabled = false", "open-port = true", true)]
    [InlineData("address = \"https://old.example\"", "", false)]
    [InlineData("address = seed.example", "", true)]
    [InlineData("address = seed.example", "open-port = false", false)]
    public void A_URL_leaves_the_port_as_it_was(string previous, string option, bool isOpen)
    {
        var kind = CreateListeners("");
        Save(kind, ListenersKind.RemoteAgents, previous);
        Save(kind, ListenersKind.RemoteAgents, $"address = \"https://monitor.example\"\n{option}");
        Assert.Equal(isOpen, kind.GetRemoteAccess(Store.Current, 4053)?.IsPortOpen);
    }

    [Theory]
    [InlineData("remote-agents", "address = seed.example, open-port = false", "unless the address is an https:// URL")]
    [InlineData("remote-agents", "address = localhost", "other hosts can reach")]
    [InlineData("remote-agents", "address = \"0.0.0.0\"", "other hosts can reach")]
    [InlineData("remote-agents", "address = \"a b\"", "valid host")]
    [InlineData("remote-agents", "enabled = true", "address")]
    [InlineData("web", "address = seed.example", "must be remote-agents")]
    public void Rejects_an_invalid_listener(string name, string body, string expected) =>
        Assert.Contains(
            expected, Assert.Throws<ConfigError>(() => Save(CreateListeners(""), name, body)).Message, StringComparison.Ordinal);

    [Fact]
    public void An_explicit_listen_address_overrides_the_store_and_is_reported()
    {
        Save(CreateListeners(""), ListenersKind.RemoteAgents, "address = seed.example");
        var kind = CreateListeners("monitor.seed.host = \"127.0.0.1\"");

        Assert.Null(kind.GetRemoteAccess(Store.Current, 4053));
        var error = Assert.Throws<ConfigError>(() => Save(kind, ListenersKind.RemoteAgents, "address = other.example"));
        Assert.Contains("defined in seed.conf:1", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("web-1", "labels { \"a b\" = c }", "label \"a b\"")]
    [InlineData("web-1", "labels { \"a=b\" = c }", "label \"a=b\"")]
    [InlineData("web-1", "role = db", "unknown key")]
    [InlineData("web *", "labels { role = db }", "node name")]
    public void Rejects_invalid_labels(string name, string body, string expected) =>
        Assert.Contains(
            expected, Assert.Throws<ConfigError>(() => Save(new NodeLabelsKind(), name, body)).Message, StringComparison.Ordinal);

    [Fact]
    public void Only_admins_can_open_the_port_or_change_labels() =>
        Assert.All<IConfigKind>(
            [CreateListeners(""), new NodeLabelsKind()], kind => Assert.Equal(Permission.Administer, kind.WritePermission));

    private static ListenersKind CreateListeners(string settings) =>
        new(SettingsLoader.Load(new Dictionary<string, string>(), HoconReader.Read(settings, "seed.conf")));

    private void Save(IConfigKind kind, string name, string body) =>
        new ConfigService([kind], Store, TimeProvider.System).Put(new PutConfig { Kind = kind.Name, Name = name, Body = body }, Admin);
}
