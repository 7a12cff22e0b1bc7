namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class GroupingTests
{
    private const string NodeDownRule =
        "rules { away { state = [unreachable, down], for = 10s, severity = critical, inhibits { rules = \"*\" } } }\n";

    [Fact]
    public void Groups_40_nodes_that_fail_within_seconds_into_one_notification()
    {
        var scenario = AlertScenario.WithOpsRoute(NodeDownRule);
        var names = Enumerable.Range(1, 40).Select(i => $"r7-{i:00}").ToArray();
        scenario.AddNodes(names).Advance(3);
        foreach (var name in names)
        {
            scenario.SetNodeState(name, AvailabilityUnreachable).Advance(0.1, stepMs: 100);
        }

        scenario.Advance(60);
        var notification = Assert.Single(scenario.Notifications);
        Assert.Equal(40, notification.Alerts.Count);
        Assert.Equal("critical: away on 40 nodes: r7-01, r7-02, r7-03 and 37 more", notification.Title);
        foreach (var n in names)
        {
            scenario.SetNodeState(n, AvailabilityUp).Advance(1);
        }

        scenario.Advance(30);
        Assert.Equal(2, scenario.Notifications.Count);
        Assert.Equal(40, scenario.Notifications[1].Alerts.Count);
        Assert.Equal("resolved: away on 40 nodes: r7-01, r7-02, r7-03 and 37 more", scenario.Notifications[1].Title);
    }

    [Fact]
    public void Groups_10000_simultaneous_alerts_into_one_notification()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.all { metric = "*", above = 0 }
            rules.fs { metric = system.filesystem.utilization, above = 0 }
            """);
        scenario.AddNodes([.. Enumerable.Range(0, 5_000).Select(i => $"n{i}")]).Advance(4);
        var notification = Assert.Single(scenario.Notifications);
        Assert.Equal(10_000, notification.Alerts.Count);
        Assert.Equal(10_000, scenario.EngineState.OpenAlerts.Count);
    }

    [Fact]
    public void Sends_only_the_newly_added_alerts_after_the_group_interval()
    {
        var scenario = AlertScenario.WithOpsRoute(NodeDownRule).AddNodes("a", "b", "c").Advance(3);
        scenario.SetNodeState("a", AvailabilityUnreachable).Advance(12).SetNodeState("b", AvailabilityUnreachable)
            .SetNodeState("c", AvailabilityUnreachable).Advance(12);
        Assert.Single(scenario.Notifications);
        scenario.Advance(20);
        Assert.Equal([["a1"], ["a2", "a3"]], scenario.Notifications.Select(p => p.Alerts.ToArray()));
    }

    [Fact]
    public void Routes_match_by_severity_label_and_owner()
    {
        var scenario = new AlertScenario(AlertScenario.Receivers + NodeDownRule + """
            rules.disk { metric = system.filesystem.utilization, above = 90% }
            routes = [
              { match { labels { dc = "fra*" }, severity = critical }, receivers = boss, continue = on }
              { match { owner = "*?" }, receivers = ["{owner}"] }
              { receivers = ops }
            ]
            """).AddNode("x", ("dc", "fra1"), ("owner", "boss")).AddNode("y", ("dc", "ams")).AddNode("z", ("owner", "nobody-known")).Advance(2);
        scenario.SetDiskUsage("x", 0.95).SetDiskUsage("y", 0.95).SetDiskUsage("z", 0.95).Advance(5);
        Assert.Equal(
            ["boss x", "boss z", "ops y", "ops z"],
            scenario.Notifications.SelectMany(p => p.Alerts.Select(a => $"{p.Receiver} {scenario.GetAlert(a).Node}")).Order());
        scenario.SetNodeState("x", AvailabilityUnreachable).Advance(20);
        Assert.Single(scenario.Notifications, p => p.Receiver == "boss" && p.Alerts.Any(a => scenario.GetAlert(a).Rule == "away"));
    }

    [Fact]
    public void Quiet_hours_defer_all_but_critical_notifications()
    {
        var scenario = new AlertScenario("""
            receivers { ops { type = command, run = [true], quiet { from = "22:00", to = "07:00", zone = UTC } } }
            rules.disk { metric = system.filesystem.utilization, above = 90% }
            rules.away { state = [unreachable], severity = critical }
            grouping.repeat = 0s
            """).AddNodes("x", "y", "z");
        scenario.StepClock(DateTimeOffset.Parse("2026-03-01T23:00:00Z", CultureInfo.InvariantCulture)
            - DateTimeOffset.FromUnixTimeMilliseconds(scenario.WallMs));
        scenario.SetDiskUsage("x", 0.95).SetDiskUsage("y", 0.95).Advance(600, stepMs: 1000).SetNodeState("z", AvailabilityUnreachable)
            .Advance(60);
        Assert.Equal(["away"], scenario.Notifications.Select(p => scenario.GetAlert(p.Alerts[0]).Rule));
        scenario.SetDiskUsage("y", 0.1).Advance(8 * 3600, stepMs: 1000);
        Assert.Equal(["away", "disk", "disk"], scenario.Notifications.Select(p => scenario.GetAlert(p.Alerts[0]).Rule));
        Assert.Equal(["x"], scenario.Notifications[1].Alerts.Select(a => scenario.GetAlert(a).Node));

        // An additional notification lists the alerts that fired and resolved during quiet hours.
        Assert.Equal(["y"], scenario.Notifications[2].Alerts.Select(a => scenario.GetAlert(a).Node));
        Assert.Equal(NotificationKind.Resolved, (NotificationKind)scenario.Notifications[2].Kind);
        Assert.EndsWith("(during quiet hours)", scenario.Notifications[2].Title, StringComparison.Ordinal);
        Assert.Empty(scenario.EngineState.Notifications.DeferredAlerts);
    }

    [Fact]
    public void Sends_one_summary_of_resolved_alerts_after_a_quiet_weekend_and_a_restart()
    {
        var scenario = new AlertScenario("""
            receivers { ops { type = command, run = [true], zone = Europe/Berlin, quiet = [
              { from = "22:00", to = "07:00" }, { days = [saturday, sunday], except = critical }, { days = 12-25 } ] } }
            rules.disk { metric = system.filesystem.utilization, above = 90% }
            rules.away { state = [unreachable] }
            grouping.repeat = 0s
            """).AddNodes("x", "y", "z");
        scenario.StepClock(DateTimeOffset.Parse("2026-02-28T12:00:00Z", CultureInfo.InvariantCulture)
            - DateTimeOffset.FromUnixTimeMilliseconds(scenario.WallMs));
        scenario.SetDiskUsage("x", 0.95).Advance(60, stepMs: 1000).SetDiskUsage("x", 0.1).SetNodeState("z", AvailabilityUnreachable)
            .Advance(60, stepMs: 1000);
        scenario.SetNodeState("z", AvailabilityUp).Advance(60, stepMs: 1000);
        scenario.Restart(TimeSpan.FromMinutes(1), snapshot: true);
        scenario.Advance(41 * 3600, stepMs: 60_000);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(3 * 3600, stepMs: 60_000);
        var summary = Assert.Single(scenario.Notifications);
        Assert.Equal(["disk", "away"], summary.Alerts.Select(a => scenario.GetAlert(a).Rule));
        scenario.Advance(48 * 3600, stepMs: 60_000);
        Assert.Single(scenario.Notifications);
    }

    [Fact]
    public void Resolution_during_quiet_hours_is_sent_once_after_they_end()
    {
        var scenario = new AlertScenario("""
            receivers { ops { type = command, run = [true], quiet { from = "22:00", to = "07:00" } } }
            rules.disk { metric = system.filesystem.utilization, above = 90% }
            grouping.repeat = 30m
            """).AddNodes("x");
        scenario.StepClock(DateTimeOffset.Parse("2026-03-01T21:50:00Z", CultureInfo.InvariantCulture)
            - DateTimeOffset.FromUnixTimeMilliseconds(scenario.WallMs));
        scenario.SetDiskUsage("x", 0.95).Advance(3600, stepMs: 1000);
        Assert.Equal(NotificationKind.Firing, (NotificationKind)Assert.Single(scenario.Notifications).Kind);
        scenario.SetDiskUsage("x", 0.1).Advance(12 * 3600, stepMs: 10_000);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], scenario.Notifications.Select(p => (NotificationKind)p.Kind));
        Assert.DoesNotContain("quiet", scenario.Notifications[1].Title, StringComparison.Ordinal);
    }

    [Fact]
    public void Mutually_inhibiting_rules_still_send_one_notification()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.one { metric = system.filesystem.utilization, above = 90%, inhibits { rules = "*" } }
            rules.two { metric = system.filesystem.utilization, above = 90%, severity = critical, inhibits { rules = "*" } }
            """).AddNodes("x").SetDiskUsage("x", 0.95).Advance(10);
        Assert.Equal("two", scenario.GetAlert(Assert.Single(Assert.Single(scenario.Notifications).Alerts)).Rule);
    }

    [Fact]
    public void Inhibited_alert_is_sent_after_the_inhibiting_alert_resolves()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.full { metric = system.filesystem.utilization, above = 97%, inhibits { rules = nearly, same = [node, mountpoint] } }
            rules.nearly { metric = system.filesystem.utilization, above = 90% }
            """).AddNodes("x").SetDiskUsage("x", 0.99).SetDiskUsage("x", 0.95, seriesIndex: 1).Advance(10);
        Assert.Equal(
            ["full /", "nearly /var"],
            scenario.Notifications.SelectMany(p => p.Alerts)
                .Select(a => $"{scenario.GetAlert(a).Rule} {scenario.GetAlert(a).Attributes["mountpoint"]}").Order());
        scenario.SetDiskUsage("x", 0.93).Advance(60);
        Assert.Contains(scenario.Notifications, p =>
            p.Alerts.Any(a => scenario.GetAlert(a).Rule == "nearly" && scenario.GetAlert(a).Attributes["mountpoint"] == "/"));
    }

    [Theory]
    [InlineData("0s", 0, "full")]
    [InlineData("0s", 1, "full nearly")]
    [InlineData("0s", 60, "full nearly")]
    [InlineData("1m", 0, "nearly")]
    public void Recovering_alert_is_sent_only_if_it_returns_or_its_inhibitor_never_fired(string delay, int returnSeconds, string expected)
    {
        var scenario = AlertScenario.WithOpsRoute($$"""
            rules.full { metric = system.filesystem.utilization, above = 97%, for = {{delay}}, inhibits { rules = nearly, same = [node] } }
            rules.nearly { metric = system.filesystem.utilization, above = 90%, clear-for = 5m, text = "nearly full" }
            """).AddNodes("x").SetDiskUsage("x", 0.99).Advance(10).SetDiskUsage("x", 0.1).Advance(120);
        Assert.Equal("nearly", Assert.Single(scenario.EngineState.OpenAlerts.Values).Rule);
        if (returnSeconds > 0)
        {
            scenario.SetDiskUsage("x", 0.93).Advance(returnSeconds).SetDiskUsage("x", 0.1);
        }

        scenario.Advance(400);

        Assert.Empty(scenario.EngineState.OpenAlerts);
        Assert.Equal(
            expected.Split(' '), scenario.Notifications.SelectMany(n => n.Alerts).Select(a => scenario.GetAlert(a).Rule).Distinct());
    }

    [Fact]
    public void Receiver_failure_is_sent_only_to_the_other_receivers()
    {
        var scenario = AlertScenario.WithOpsRoute(NodeDownRule).AddNodes("a");
        scenario.Respond = n => n.Receiver == "ops" ? DeliveryResult.Rejected("refused") : DeliveryResult.Delivered();
        scenario.SetNodeState("a", AvailabilityUnreachable).Advance(20);
        Assert.Equal(["boss"], scenario.Notifications.Where(p => p.Alerts.Contains("a2")).Select(p => p.Receiver));
    }

    [Fact]
    public void Adding_a_receiver_does_not_cancel_an_escalation()
    {
        const string EscalationSettings = "match { severity = critical }, escalate = [ { after = 15m, receivers = boss } ]";
        var scenario = new AlertScenario(
            AlertScenario.Receivers + NodeDownRule + $"routes = [ {{ {EscalationSettings}, receivers = ops }} ]").AddNodes("a");
        scenario.SetNodeState("a", AvailabilityUnreachable).Advance(15);
        scenario.ReloadRules(AlertScenario.Receivers + "receivers.late { type = command, run = [true] }\n" + NodeDownRule
            + $"routes = [ {{ {EscalationSettings}, receivers = [ops, late] }} ]").Advance(16 * 60);
        Assert.Equal(["ops", "late", "boss"], scenario.Notifications.Select(p => p.Receiver));
    }

    [Fact]
    public void Pending_alert_does_not_fire_when_its_series_disappears()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.full { metric = system.filesystem.utilization, above = 90%, for = 10s }
            """).AddNodes("x").SetDiskUsage("x", 0.95, seriesIndex: 1).Advance(3).Unmount("x").Advance(100);
        Assert.Empty(scenario.Notifications);
        Assert.Empty(scenario.Journal.OfType<AlertFired>());
    }

    [Fact]
    public void Changing_routes_sends_an_open_alert_only_to_new_receivers()
    {
        var scenario = AlertScenario.WithOpsRoute(NodeDownRule).AddNodes("a").SetNodeState("a", AvailabilityUnreachable).Advance(15);
        scenario.ReloadRules(
            AlertScenario.Receivers + NodeDownRule + "routes = [ { match { severity = critical }, receivers = [ops, boss] } ]").Advance(60);
        Assert.Equal(["ops", "boss"], scenario.Notifications.Select(p => p.Receiver));
    }
}
