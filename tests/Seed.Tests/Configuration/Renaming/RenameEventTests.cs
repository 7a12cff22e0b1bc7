using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Seed.Tests.Configuration.Renaming;

public sealed class RenameEventTests
{
    private readonly RenameScenario _scenario = new();

    public RenameEventTests()
    {
        _scenario.AddNode("n1", "web-1");
        _scenario.AddNode("n2", "db-1");
        _scenario.Rename("n1", "shop-1");
        _scenario.Advance(5);
        _scenario.Rename("n2", "web-1");
    }

    [Fact]
    public void Events_show_who_renamed_a_node()
    {
        Assert.Equal(["ann renamed web-1 to shop-1", "ann renamed db-1 to web-1"], _scenario.ListRenames());
        Assert.Empty(_scenario.ListRenames(fromMs: long.MaxValue));
    }

    [Fact]
    public void Renames_beyond_the_limit_are_reported()
    {
        Assert.Equal(0, _scenario.QueryHistory().OmittedRenames);
        for (var i = 0; i < 500; i++)
        {
            // A node keeps 100 renames.
            var id = $"extra-{i / 100}";
            if (i % 100 == 0)
            {
                _scenario.AddNode(id, id);
            }

            _scenario.Rename(id, $"name-{i}");
        }

        var history = _scenario.QueryHistory();
        var log = new EventLog();
        Assert.Equal((500, 2), (log.AppendCommands(history).Count, history.OmittedRenames));
        Assert.True(log.HasOmittedCommands);
    }

    [Fact]
    public void Rename_does_not_pass_to_a_later_node_with_the_old_name() =>
        Assert.Equal(["ann renamed db-1 to web-1"], _scenario.ListRenames(node: "web-1"));

    [Fact]
    public void Rename_outside_the_scope_is_hidden() =>
        Assert.Equal(["ann renamed web-1 to shop-1"], _scenario.ListRenames(scope: new ResolvedScope { Nodes = { ["n1"] = "shop-1" } }));
}
