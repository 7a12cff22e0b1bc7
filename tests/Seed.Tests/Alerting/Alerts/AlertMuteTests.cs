using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertMuteTests
{
    private const string DiskRule = "rules { disk { metric = system.filesystem.utilization, above = 0.9 } }";

    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("web-1", "web-2");

    public AlertMuteTests()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(60);
        Assert.IsType<CommandSucceeded>(_scenario.AddMute(TimeSpan.FromHours(1), alert: "a1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Mute_of_an_alert_covers_its_recurrence_until_it_expires(bool fromSnapshot)
    {
        _scenario.SetDiskUsage("web-1", 0.1).Advance(120).Restart(TimeSpan.FromSeconds(5), fromSnapshot).Advance(60);
        Assert.Equal("disk on web-1 (mountpoint=/)", AlertFormatter.Format(Assert.Single(ListMutes())));

        _scenario.SetDiskUsage("web-1", 0.95).Advance(600);
        Assert.Equal("s1", _scenario.GetView("a2").MuteId);
        Assert.False(WasAnnounced("a2"));

        _scenario.Advance(3_000, stepMs: 5_000);
        Assert.True(WasAnnounced("a2"));
        Assert.Empty(ListMutes());
    }

    [Fact]
    public void Mute_of_an_alert_does_not_cover_another_node_or_file_system()
    {
        _scenario.SetDiskUsage("web-2", 0.95).SetDiskUsage("web-1", 0.95, seriesIndex: 1).Advance(600);
        Assert.True(WasAnnounced("a2"));
        Assert.True(WasAnnounced("a3"));
    }

    [Fact]
    public void Mute_is_not_listed_while_its_rule_does_not_exist()
    {
        _scenario.ReloadRules(AlertScenario.Receivers + AlertScenario.Routes).Sweep().Advance(5);
        Assert.Empty(ListMutes());

        _scenario.ReloadRules(AlertScenario.Receivers + DiskRule + AlertScenario.Routes).Advance(5);
        Assert.Single(ListMutes());
    }

    [Fact]
    public void Mute_is_not_listed_after_its_node_is_removed()
    {
        _scenario.SetDiskUsage("web-1", 0.1).Advance(120);
        _scenario.Evaluator.RemoveNode(_scenario.GetAlert("a1").NodeId);
        Assert.Empty(ListMutes());
    }

    [Fact]
    public void Mute_with_patterns_is_not_listed_while_its_node_is_removed()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), rule: "di*", node: "web-2");
        _scenario.AddMute(TimeSpan.FromHours(1), node: "web-*");
        _scenario.AddMute(TimeSpan.FromHours(1), node: "not-joined-yet");
        _scenario.Advance(1).Restart(TimeSpan.FromSeconds(5)).Advance(60);
        _scenario.Evaluator.RemoveNode(_scenario.Evaluator.Subjects.Single(node => node.Name == "web-2").Id);
        Assert.Equal(["s1", "s3", "s4"], ListMutes().Select(mute => mute.Id).Order());

        _scenario.AddNodes("web-2");
        Assert.Contains(ListMutes(), mute => mute.Id == "s2");
    }

    [Fact]
    public void Mute_with_patterns_is_not_listed_while_its_rule_does_not_exist()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), rule: "di*");
        Assert.Equal(2, ListMutes().Count);

        _scenario.ReloadRules(AlertScenario.Receivers + AlertScenario.Routes).Sweep().Advance(5);
        Assert.Empty(ListMutes());
    }

    [Fact]
    public void Target_is_not_removed_until_the_nodes_and_checks_are_loaded()
    {
        var targets = new MuteTargets(_scenario.Evaluator);
        MuteInfo[] mutes =
        [
            new() { Id = "node", Subject = new AlertInfo { Rule = "disk", NodeId = "db-1" } },
            new() { Id = "check", Subject = new AlertInfo { Rule = "disk", NodeId = AlertSubject.CheckPrefix + "shop" } },
            new() { Id = "pattern", Node = "sho*" },
        ];
        Assert.Empty(GetRemoved());

        targets.AreNodesLoaded = true;
        Assert.Equal(["node"], GetRemoved());

        targets.SetChecks([]);
        Assert.Equal(["node", "check", "pattern"], GetRemoved());

        targets.SetChecks(["shop"]);
        Assert.Equal(["node"], GetRemoved());

        IEnumerable<string> GetRemoved() => mutes.Where(targets.IsRemoved).Select(mute => mute.Id);
    }

    [Fact]
    public void Mute_of_an_earlier_release_is_not_listed_after_its_alert_resolves()
    {
        _scenario.Restart(TimeSpan.FromSeconds(5), snapshot: true, snapshot => snapshot.Mutes[0].Subject = null).Advance(60);
        Assert.Single(ListMutes());

        _scenario.SetDiskUsage("web-1", 0.1).Advance(120);
        Assert.Empty(ListMutes());
    }

    [Fact]
    public void Muting_an_alert_again_replaces_its_end_time()
    {
        _scenario.AddMute(TimeSpan.FromMinutes(5), alert: "a1");
        Assert.Equal(_scenario.WallMs + 300_000, Assert.Single(ListMutes()).UntilMs);
    }

    [Fact]
    public void Mute_can_be_ended_by_the_ID_of_a_later_occurrence()
    {
        _scenario.SetDiskUsage("web-1", 0.1).Advance(120).SetDiskUsage("web-1", 0.95).Advance(60);
        Assert.IsType<CommandSucceeded>(_scenario.Lifecycle.ExpireMute(new EndMute { Id = "a2", User = "ann" }, _scenario.Now));
        Assert.Empty(ListMutes());
    }

    [Fact]
    public void History_names_the_mute_that_withheld_an_alert()
    {
        _scenario.SetDiskUsage("web-1", 0.1).Advance(120).SetDiskUsage("web-1", 0.95).Advance(60).SetDiskUsage("web-1", 0.1).Advance(120);
        _scenario.Restart(TimeSpan.FromHours(8));

        Assert.Equal("not sent: muted by ann (s1)", AlertFormatter.FormatReceivers(_scenario.GetView("a2")));
        Assert.Equal("", _scenario.GetView("a1").SuppressionReason);
    }

    private List<MuteInfo> ListMutes() => [.. _scenario.GetSuppressions().ListMutes()];

    private bool WasAnnounced(string id) => _scenario.GetView(id).Notified.Count > 0;
}
