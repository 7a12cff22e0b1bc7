using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class SuppressionTests
{
    private const string DiskRule = "rules { disk { metric = system.filesystem.utilization, above = 0.9 } }\n";
    private const string PausedOps = "receivers.ops.enabled = false\n";

    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("web-1", "web-2");

    [Fact]
    public void An_alert_lists_all_its_mutes_and_its_maintenance_with_the_latest_end_first()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(5);
        var nowMs = _scenario.WallMs;
        _scenario.AddMute(TimeSpan.FromMinutes(30), alert: "a1");
        _scenario.AddMute(TimeSpan.FromDays(7), rule: "disk");
        _scenario.SetMaintenance("web-1", TimeSpan.FromHours(2));

        var view = GetView("a1");

        Assert.Equal(("s2", nowMs + (7 * TimeSpan.MillisecondsPerDay)), (view.MuteId, view.MutedUntilMs));
        Assert.Equal(
            [("muted by ann (s2)", 7 * 24 * 60), ("in maintenance", 120), ("muted by ann (s1)", 30)],
            view.Suppressions.Select(cause => (cause.Reason, (int)((cause.UntilMs - nowMs) / TimeSpan.MillisecondsPerMinute))));
    }

    [Fact]
    public void A_view_is_outdated_when_a_shorter_mute_is_added()
    {
        _scenario.AddMute(TimeSpan.FromDays(7), rule: "disk");
        var view = _scenario.SetDiskUsage("web-1", 0.95).Advance(5).GetSuppressions().ToView(_scenario.GetAlert("a1"));
        Assert.True(_scenario.GetSuppressions().IsUpToDate(view));

        _scenario.AddMute(TimeSpan.FromMinutes(30), alert: "a1");

        Assert.False(_scenario.GetSuppressions().IsUpToDate(view));
    }

    [Fact]
    public void Mutes_beyond_the_third_are_counted()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(5);
        for (var hours = 1; hours <= 5; hours++)
        {
            _scenario.AddMute(TimeSpan.FromHours(hours), rule: "disk");
        }

        Assert.Equal("muted by 2 other mutes", GetView("a1").Suppressions[^1].Reason);
    }

    [Fact]
    public void Unmuting_names_what_still_suppresses_the_alert()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(5);
        _scenario.AddMute(TimeSpan.FromHours(1), node: "web-1");
        _scenario.AddMute(TimeSpan.FromHours(8), alert: "a1");
        const string Remaining = @"\. Notifications are still suppressed for a1: muted by ann \(s1\) until [-: \d]+ UTC$";

        Assert.Matches($"^Unmuted disk on web-1 .*{Remaining}", Assert.IsType<CommandSucceeded>(_scenario.EndMute("a1")).Text);
        Assert.Matches($"^a1 has no mute of its own{Remaining}", Assert.IsType<QueryRefused>(_scenario.EndMute("a1")).Text);
        Assert.Equal("Unmuted node web-1", Assert.IsType<CommandSucceeded>(_scenario.EndMute("s1")).Text);
    }

    [Fact]
    public void A_user_with_a_scope_sees_when_a_mute_ends_but_not_who_created_it()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), rule: "disk");
        _scenario.SetDiskUsage("web-1", 0.95).Advance(5);
        var scope = new ScopeMatcher(new ResolvedScope { Nodes = { ["web-1"] = "web-1" } });

        var suppression = Assert.Single(Assert.Single(new AlertView(_scenario.GetSuppressions(), scope).OpenAlerts).Suppressions);

        Assert.Equal(("muted", true), (suppression.Reason, suppression.UntilMs > _scenario.WallMs));
    }

    [Theory]
    [InlineData(AlertScenario.Routes, "receiver ops paused")]
    [InlineData("receivers.boss.enabled = false", "receivers boss, ops paused")]
    [InlineData("routes = [ { receivers = [ops, boss] } ]", null)]
    public void An_alert_whose_receivers_are_paused_says_so_while_it_is_open_and_afterwards(string settings, string? expected)
    {
        _scenario.ReloadRules(AlertScenario.Receivers + DiskRule + PausedOps + settings).SetDiskUsage("web-1", 0.95).Advance(60);
        Assert.Equal(expected, GetView("a1").Suppressions.SingleOrDefault()?.Reason);

        _scenario.SetDiskUsage("web-1", 0.1).Advance(120);
        Assert.Equal((AlertState.Resolved, expected ?? ""), (GetView("a1").State, GetView("a1").SuppressionReason));
    }

    [Theory]
    [InlineData("routes = [ { match.node = web-2, receivers = ops } ]", "no route matches")]
    [InlineData("routes = [ { match.node = web-1, receivers = [] }, { receivers = ops } ]", "dropped by route file-1")]
    [InlineData("routes = [ { receivers = [], continue = on }, { receivers = ops } ]", null)]
    public void An_alert_that_is_not_routed_says_so_while_it_is_open_and_afterwards(string routes, string? expected)
    {
        _scenario.ReloadRules(AlertScenario.Receivers + DiskRule + routes).SetDiskUsage("web-1", 0.95).Advance(60);
        Assert.Equal(expected, GetView("a1").Suppressions.SingleOrDefault()?.Reason);

        _scenario.SetDiskUsage("web-1", 0.1).Advance(120);
        Assert.Equal((AlertState.Resolved, expected ?? ""), (GetView("a1").State, GetView("a1").SuppressionReason));
    }

    [Theory]
    [InlineData("team", "")]
    [InlineData("team", " ")]
    [InlineData("", "*")]
    public void An_empty_label_matcher_is_rejected(string name, string value)
    {
        var request = new SetMute { Labels = { [name] = value }, ForMs = 60_000 };

        Assert.IsType<QueryRefused>(_scenario.Lifecycle.CreateMute(request, _scenario.Now, hasTarget: true));
        Assert.Empty(_scenario.EngineState.Mutes);
    }

    [Fact]
    public void Raising_the_threshold_is_not_described_as_a_recovery()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(60);
        _scenario.ReloadRules(AlertScenario.Receivers + DiskRule.Replace("0.9", "0.99", StringComparison.Ordinal) + AlertScenario.Routes);

        Assert.Equal("web-1: the threshold of disk was changed to 99%; the value is 95%", _scenario.Advance(120).GetAlert("a1").Text);
    }

    private AlertInfo GetView(string id) => _scenario.GetSuppressions().ToView(_scenario.GetAlert(id));
}
