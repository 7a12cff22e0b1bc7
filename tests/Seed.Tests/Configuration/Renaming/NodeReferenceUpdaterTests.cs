using ClusterMonitor.Client.Configuration;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Seed.Configuration.Renaming;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Tests.Configuration.Renaming;

public sealed class NodeReferenceUpdaterTests
{
    private static readonly NodeRename Rename = new("web-1", "db.fra", TimeMs: 1);

    [Theory]
    [InlineData("rules", "nodes = [WEB-1, web-10, \"web-1*\"]", "nodes = [db.fra, web-10, \"web-1*\"]")]
    [InlineData("rules", "nodes.name = \"!web-1\"", "nodes.name = \"!db.fra\"")]
    [InlineData("rules", "overrides { web-1.above = 1, \"DB.fra\".above = 2 }", "overrides.\"db.fra\".above = 1")]
    [InlineData("rules", "query = \"up{node='web-1'} < up{instance!='web-1'}\"", "query = \"up{node='db.fra'} < up{instance!='db.fra'}\"")]
    [InlineData("routes", "match.labels.node = web-1", "match.labels.node = db.fra")]
    [InlineData("maintenance", "nodes = \"a, web-1\"", "nodes = \"a, db.fra\"")]
    [InlineData("checks", "ping = web-1, from = web-1, runs-on = web-1", "ping = web-1, from = db.fra, runs-on = db.fra")]
    [InlineData("tokens", "nodes = [web-1], checks = [web-1]", "nodes = [db.fra], checks = [web-1]")]
    [InlineData("boards", "panels = [{ query = \"up{node=~'a|web-1'}\" }]", "panels = [{ query = \"up{node=~'a|db[.]fra'}\" }]")]
    [InlineData("boards", "variables.node.default = web-1", "variables.node.default = db.fra")]
    [InlineData(WallLinkDto.Kind, "variables = [\"node=web-1\", \"x=web-1\"]", "variables = [\"node=db.fra\", \"x=web-1\"]")]
    [InlineData("status-pages", "groups.Shop.Website = web-1", "groups.Shop.Website.node = db.fra")]
    [InlineData("status-pages", "groups.Shop.Website { nodes = web-1, min-up = 1 }", "groups.Shop.Website { node = db.fra, min-up = 1 }")]
    public void Replaces_the_exact_name(string kind, string body, string expected)
    {
        var change = Assert.Single(GetChanges(kind, body));

        Assert.Equal((Normalize(expected), 5_000), (change.Body, change.ExpiresMs));
    }

    [Theory]
    [InlineData("rules", "nodes = [\"role=web-1\", \"role = web-1\", \"web-1 = x\"]")]
    [InlineData("rules", "nodes.labels.nodes = web-1")]
    [InlineData("rules", "service = down, nodes = web-1")]
    [InlineData("rules", "service = down, nodes = web-1, enabled = off")]
    [InlineData("checks", "ping = a, from { node = web-1 }, labels.node = web-1")]
    [InlineData("boards", "panels = [{ rename.node = web-1 }]")]
    [InlineData("status-pages", "groups.Shop.Website.check = web-1")]
    public void Keeps_labels_and_the_names_of_checks(string kind, string body) => Assert.Empty(GetChanges(kind, body));

    [Fact]
    public void Keeps_a_filter_that_also_matches_another_node() => Assert.Empty(GetChanges(
        "status-pages", "groups.Shop.Website = web-1", new(Rename, [NodeReferenceFinderTests.CreateRow("web-10")], isCheckName: false)));

    [Fact]
    public void A_route_keeps_a_check_of_the_same_name() => Assert.Equal(
        Normalize("match.node = [web-1, db.fra]"),
        Assert.Single(GetChanges("routes", "match.node = web-1", new(Rename, [], isCheckName: true))).Body);

    private static string Normalize(string body) => ConfigJson.Serialize(HoconReader.Read(body, "expected"));

    private static IEnumerable<ConfigChange> GetChanges(string kind, string body, NodeReferenceUpdater? updater = null)
    {
        var snapshot = ConfigSnapshot.Empty.With(new ConfigEntry(kind, "x", 1, "ann", 1, body, ExpiresMs: 5_000));
        updater ??= new NodeReferenceUpdater(Rename, [], isCheckName: false);
        return updater.GetChanges(snapshot, "id", [kind]).Where(change => change.Kind == kind);
    }
}
