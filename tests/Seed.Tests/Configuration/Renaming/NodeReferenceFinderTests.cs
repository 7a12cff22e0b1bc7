using ClusterMonitor.Seed.Configuration.Renaming;

namespace ClusterMonitor.Seed.Tests.Configuration.Renaming;

public sealed class NodeReferenceFinderTests
{
    private readonly NodeReferenceFinder _finder =
        new(CreateRow("web-1"), CreateRow("db-1"), new(new NodeRename("web-1", "db-1", TimeMs: 1), [], isCheckName: false));

    [Theory]
    [InlineData("rules", "nodes = [WEB-1, web-2]")]
    [InlineData("rules", "query = \"up{node='web-1'} < 1\"")]
    [InlineData("routes", "match.node = web-1")]
    [InlineData("checks", "from = [web-1]")]
    [InlineData("checks", "runs-on = web-1")]
    [InlineData("boards", "variables.node.default = web-1")]
    [InlineData("status-pages", "groups.Shop.Website.node = web-1")]
    public void Reports_an_exact_name_only_in_a_file(string kind, string body)
    {
        Assert.Empty(_finder.FindIn(kind, new ConfigItem { Name = "x", Body = body, Source = ConfigItemSource.Store }));
        Assert.Single(_finder.FindIn(kind, new ConfigItem { Name = "x", Body = body, Source = ConfigItemSource.File }));
    }

    [Theory]
    [InlineData("rules", "nodes = \"!db-*\"")]
    [InlineData("rules", "nodes.name = \"web-*\"")]
    [InlineData("rules", "overrides.\"web-*\".above = 1")]
    [InlineData("users", "nodes = [\"web-*\"]")]
    [InlineData("boards", "panels = [{ queries = [{ query = \"up{instance=~'web-.+'}\" }] }]")]
    [InlineData("status-pages", "groups.Shop.Website = web")]
    public void Reports_what_selects_only_the_old_name(string kind, string body) =>
        Assert.Equal([$"{kind}/x selects web-1 but not db-1"], _finder.FindIn(kind, new ConfigItem { Name = "x", Body = body }));

    [Theory]
    [InlineData("rules", "nodes = \"*-1\"")]
    [InlineData("rules", "nodes = \"role=web\"")]
    [InlineData("rules", "overrides.web-1.above = 1")]
    [InlineData("rules", "text = \"web-1 is slow\"")]
    [InlineData("checks", "http = \"https://web-1/\"")]
    [InlineData("boards", "panels = [{ query = \"up{node=~'$node'} or up{node=~'('}\" }]")]
    public void Ignores_what_is_moved_or_unaffected(string kind, string body) =>
        Assert.Empty(_finder.FindIn(kind, new ConfigItem { Name = "x", Body = body }));

    [Fact]
    public void Reports_a_scope_that_gains_the_node() => Assert.Equal(
        ["users/ann selects db-1 but not web-1"], _finder.FindIn("users", new ConfigItem { Name = "ann", Body = "nodes = [db-1]" }));

    [Fact]
    public void Reports_an_override_in_a_file_with_its_line()
    {
        var item = new ConfigItem { Name = "x", Body = "overrides.web-1.above = 1", Source = ConfigItemSource.File, File = "f", Line = 7 };

        Assert.Equal(["rules/x in f:7 selects web-1 but not db-1"], _finder.FindIn("rules", item));
    }

    [Fact]
    public void Reports_a_mute_only_if_it_has_a_pattern()
    {
        Assert.Empty(_finder.FindIn(new MuteInfo { Id = "s1", Node = "web-1" }));
        Assert.Equal(["mute s2 selects web-1 but not db-1"], _finder.FindIn(new MuteInfo { Id = "s2", Node = "web-*" }));
    }

    internal static Client.Fleet.FleetRow CreateRow(string name)
    {
        var node = new FleetNode { NodeId = "id", Identity = new NodeIdentity { Name = name, Labels = { ["role"] = "web" } } };
        return Client.Fleet.FleetState.From(new FleetFrame { Full = true, Nodes = { node } }).Rows.Single();
    }
}
