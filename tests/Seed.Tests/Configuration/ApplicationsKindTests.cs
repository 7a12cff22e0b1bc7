using ClusterMonitor.Client.Configuration;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Configuration.Kinds;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Configuration;

public sealed class ApplicationsKindTests
{
    private const string Url = "prometheus = \"https://shop.invalid\"";

    private readonly ApplicationsKind _kind = new();

    [Theory]
    [InlineData("nodes = \"role=web\"", true)]
    [InlineData("nodes = \"role=db\"", false)]
    [InlineData("nodes = \"role=web\", enabled = off", false)]
    [InlineData("nodes = \"role=web\", token = a", false)]
    [InlineData("nodes = \"role=web\", user = a, password = b", false)]
    [InlineData("nodes = \"role=web\", prometheus = \"https://shop.invalid/?token=a\"", false)]
    [InlineData("nodes = \"!zone=dmz\", token = a", false)]
    [InlineData("nodes = \"team=billing\", token = a", false)]
    [InlineData("nodes = \"team=shop\", token = a", true)]
    [InlineData("nodes = web-1, token = a", true)]
    public void Secrets_are_sent_only_by_name_or_assigned_label(string settings, bool isSent)
    {
        var hello = new NodeHello { Name = "web-1", SupportsScrapeTargets = true, Labels = { ["role"] = "web", ["team"] = "billing" } };
        var agent = new AgentAdmitted(hello, ActorRefs.Nobody) { AssignedLabels = AssignedLabels.NoLabels.Add("team", "shop") };

        var targets = _kind.GetTargets(Store($"{Url}, {settings}"));

        Assert.Single(targets.Targets);
        Assert.Equal(isSent, targets.CreateAssignment(agent).Targets.ContainsKey("shop"));
    }

    [Fact]
    public void Url_with_a_query_is_write_only()
    {
        var body = HoconReader.Read("prometheus = \"https://shop.invalid/?k=hidden\"", "shop");

        Assert.DoesNotContain("hidden", ConfigSecrets.Redact(_kind, body).ToHocon(), StringComparison.Ordinal);
    }

    [Fact]
    public void Old_agent_is_reported()
    {
        var target = Assert.Single(_kind.GetTargets(Store($"{Url}, nodes = web-1")).Targets);

        Assert.Contains("too old", target.GetDenialReason(new AgentAdmitted(new NodeHello(), ActorRefs.Nobody)), StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_entry_is_reported_and_not_assigned()
    {
        var snapshot = Store(Url);

        Assert.Empty(_kind.GetTargets(snapshot).Targets);
        Assert.Contains("nodes must list", _kind.GetProblems(snapshot)["shop"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nodes = web-2")]
    [InlineData("prometheus = \"https://other.invalid\"")]
    [InlineData("tls-skip-verify = on")]
    public void New_destination_requires_the_secret_again(string change)
    {
        var stored = HoconReader.Read($"{Url}, nodes = web-1, token = secret", "shop");
        var changed = HoconReader.Read(change, "shop").Over(ConfigSecrets.Redact(_kind, stored));

        var error = Assert.Throws<ConfigError>(() => ConfigSecrets.Restore(_kind, changed, stored));

        Assert.Contains("has changed", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Forms_offer_the_keys_that_agents_accept() => Assert.Equal(
        AssignedTargetReader.AllowedKeys.Add(ScrapeTargetCatalog.NodesKey).Order(StringComparer.Ordinal),
        ScrapeTargetCatalog.Fields.Select(field => field.Key).Order(StringComparer.Ordinal));

    private static ConfigSnapshot Store(string body) =>
        ConfigSnapshot.Empty.With(new ConfigEntry(ScrapeTargetCatalog.Kind, "shop", 1, "test", 1, body, 0));
}
