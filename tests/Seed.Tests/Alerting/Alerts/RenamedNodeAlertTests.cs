namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class RenamedNodeAlertTests
{
    private const string DiskRule = "rules.disk { metric = system.filesystem.utilization, above = 90% }\n";

    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("web-1", "web-2");

    [Fact]
    public void An_open_alert_continues_and_its_recovery_has_both_names()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(60);
        Rename("web-1", "shop");

        var alert = Assert.Single(_scenario.Advance(60).EngineState.OpenAlerts.Values);
        Assert.Equal(("a1", "shop"), (alert.Id, alert.Node));
        Assert.Single(_scenario.Notifications);

        _scenario.SetDiskUsage("web-1", 0.1).Advance(600);
        Assert.Equal(2, _scenario.Notifications.Count);
        Assert.Equal("resolved: shop: space used on / recovered to 10% (formerly web-1)", _scenario.Delivered[^1].Title);
    }

    [Fact]
    public void The_text_changes_although_the_node_is_down()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(3).SetNodeState("web-1", AvailabilityDown).Advance(10);
        var text = _scenario.GetAlert("a1").Text;
        Rename("web-1", "shop");

        Assert.Contains("web-1", text, StringComparison.Ordinal);
        Assert.Equal(text.Replace("web-1", "shop", StringComparison.Ordinal), _scenario.Advance(1).GetAlert("a1").Text);
    }

    [Fact]
    public void A_mute_follows_its_node_when_two_names_are_swapped()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), node: "WEB-1");
        Rename("web-1", "web-2");
        Rename("web-2", "web-1");

        _scenario.SetDiskUsage("web-1", 0.95).Advance(60);
        Assert.Equal("web-2", Assert.Single(_scenario.EngineState.OpenAlerts.Values).Node);
        Assert.Empty(_scenario.Notifications);
    }

    [Fact]
    public void A_rename_that_alerting_missed_moves_the_alert_and_its_mute()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), node: "web-1");
        _scenario.SetDiskUsage("web-1", 0.95).Advance(3);
        Rename("web-1", "shop");
        _scenario.Evaluator.PreviousNames.Clear();

        Assert.Equal("shop", _scenario.Sweep().Advance(60).GetAlert("a1").Node);
        Assert.Empty(_scenario.Notifications);
    }

    [Fact]
    public void A_check_with_the_same_name_as_the_node_stays_muted()
    {
        _scenario.SetCheckState("web-1", AvailabilityUp).AddMute(TimeSpan.FromHours(1), node: "web-1");
        Rename("web-1", "shop");

        var mutes = _scenario.Advance(10).EngineState.Mutes.Values.Select(mute => mute.Info).ToList();

        Assert.Equal([("s1", "shop"), ("s2", "web-1")], mutes.Select(mute => (mute.Id, mute.Node)).Order());
        Assert.Equal(mutes[0].UntilMs, mutes[1].UntilMs);
    }

    [Fact]
    public void A_replaced_node_leaves_its_mute_to_its_successor()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), node: "web-1");
        Rename("web-1", "web-1~ab12");

        Assert.Equal("web-1", Assert.Single(_scenario.Sweep().EngineState.Mutes.Values).Info.Node);
    }

    [Fact]
    public void A_moved_override_applies_before_membership_reports_the_new_name()
    {
        const string Rules = AlertScenario.Receivers + DiskRule + AlertScenario.Routes;
        _scenario.ReloadRules(Rules + "\nrules.disk.overrides.web-1.above = 99%").SetDiskUsage("web-1", 0.95).Advance(3);

        var names = new AssignedNames(new Dictionary<string, AssignedName> { ["web-1"] = new("shop", [new("web-1", "shop", TimeMs: 1)]) });
        var moved = AlertScenario.ParseRules(Rules + "\nrules.disk.overrides.shop.above = 99%") with { NodeNames = names };
        _scenario.Evaluator.SetRules(moved, _scenario.Now);
        _scenario.Advance(3).RecordBoot("web-1").Advance(3);

        Assert.Equal(0, _scenario.EngineState.LastAlertNumber);
    }

    private void Rename(string nodeId, string name) =>
        _scenario.Apply(new NodeStatusChanged(nodeId, new NodeIdentity { Name = name }, null));
}
