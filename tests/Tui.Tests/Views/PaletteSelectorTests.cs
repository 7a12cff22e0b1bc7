namespace ClusterMonitor.Tui.Tests.Views;

public sealed class PaletteSelectorTests : ViewTestBase
{
    [Theory]
    [InlineData("gpu-a001*,shop 2h patching", "gpu-a001.hall1 shop")]
    [InlineData("team=sales 2h", "shop blog")]
    [InlineData("team=sales off", "blog")]
    [InlineData("shop,typo 2h", "")]
    public void Maintenance_selects_nodes_and_checks_as_the_command_line_does(string arguments, string expected)
    {
        var shop = new CheckInfo { Name = "shop", Labels = { ["team"] = "sales" }, Status = new() };
        var blog = new CheckInfo(shop) { Name = "blog", Status = new() { MaintenanceUntilMs = long.MaxValue } };
        Type($":maintenance {arguments}\n");
        _state.PendingCommands.Dequeue().OnResponse(new ChecksFrame { Checks = { shop }, Next = "shop" });
        _state.PendingCommands.Dequeue().OnResponse(new ChecksFrame { Checks = { blog } });

        Assert.Equal(expected, string.Join(' ', _state.PendingCommands.Select(command => ((SetMaintenance)command.Request).Node)));
        Assert.Equal(expected.Length > 0, _state.Notice.IsSuccess);
    }

    [Fact]
    public void A_mute_combines_a_node_a_rule_and_labels()
    {
        Type(":mute gpu-*,rule=disk-*,rack=a7 2h\n");
        var mute = Assert.IsType<SetMute>(_state.PendingCommands.Dequeue().Request);
        Assert.Equal(("gpu-*", "disk-*", "a7"), (mute.Node, mute.Rule, Assert.Single(mute.Labels).Value));
    }
}
