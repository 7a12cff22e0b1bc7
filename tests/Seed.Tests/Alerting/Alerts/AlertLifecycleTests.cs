namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertLifecycleTests
{
    private const string Rules = AlertScenario.Receivers + """
        rules {
          disk { metric = system.filesystem.utilization, attributes { mountpoint = "/" }, above = 90%, clear = 85%, for = 10s, clear-for = 20s, severity = critical
                 text = "{node}: {mountpoint} is {value} full, {trend}" }
          away { state = [unreachable, down], for = 10s, clear-for = 5s, severity = critical, text = "{node} is {state}: {reason}", inhibits { rules = "*" } }
        }
        routes = [ { receivers = ops, repeat = 1h, escalate = [ { after = 15m, receivers = boss } ] } ]
        """;

    private static AlertScenario CreateScenario() => new AlertScenario(Rules).AddNodes("web-1");

    /// <summary>Creates a scenario in which the disk alert is already firing.</summary>
    private static AlertScenario CreateFiringScenario() => CreateScenario().Advance(3).SetDiskUsage("web-1", 0.95).Advance(20);

    private static NotificationKind[] GetNotificationKinds(AlertScenario scenario, string receiver = "ops") =>
        [.. scenario.Notifications.Where(p => p.Receiver == receiver).Select(p => (NotificationKind)p.Kind)];

    [Fact]
    public void Sustained_condition_notifies_once_on_firing_and_once_on_resolution()
    {
        var scenario = CreateScenario().Advance(5).SetDiskUsage("web-1", 0.95).Advance(8);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(20);
        var notification = Assert.Single(scenario.Notifications);
        Assert.Equal(NotificationKind.Firing, (NotificationKind)notification.Kind);
        Assert.StartsWith("critical: web-1: / is 95% full, ", notification.Title, StringComparison.Ordinal);
        scenario.SetDiskUsage("web-1", 0.2).Advance(15);
        Assert.Single(scenario.Notifications);
        scenario.Advance(30);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], GetNotificationKinds(scenario));
        Assert.Empty(scenario.EngineState.OpenAlerts);
        Assert.Empty(scenario.EngineState.Notifications.Groups);
    }

    [Theory]
    [InlineData(AvailabilityExpectedOff)]
    [InlineData(AvailabilityLeft)]
    [InlineData(AvailabilityJoining)]
    public void Outage_stays_open_and_acknowledged_until_the_node_is_up(AvailabilityState intermediateState)
    {
        var scenario = CreateScenario().SetNodeState("web-1", AvailabilityDown).Advance(15);
        scenario.Acknowledge("a1");
        scenario.SetNodeState("web-1", intermediateState).Advance(60);
        Assert.Equal(intermediateState == AvailabilityExpectedOff, scenario.GetSuppressions().Get("a1").IsInMaintenance);
        scenario.Restart(TimeSpan.FromMinutes(1)).Advance(60).SetNodeState("web-1", AvailabilityDown).Advance(60);
        Assert.NotNull(Assert.Single(scenario.EngineState.OpenAlerts.Values).Acknowledged);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));

        scenario.SetNodeState("web-1", AvailabilityUp).Advance(10);
        Assert.Equal("web-1 is up", Assert.Single(scenario.EngineState.ResolvedAlerts).Text);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Maintenance_discards_a_pending_outage()
    {
        var scenario = CreateScenario().SetNodeState("web-1", AvailabilityDown).Advance(5).SetNodeState("web-1", AvailabilityExpectedOff)
            .Advance(60);
        Assert.Empty(scenario.Journal);
    }

    [Fact]
    public void Schedules_a_notification_within_one_second_after_the_pending_period()
    {
        var scenario = CreateScenario().Advance(5).SetDiskUsage("web-1", 0.95).Advance(1);
        var startMs = scenario.MonotonicMs;
        scenario.Advance(14, stepMs: 100);
        Assert.InRange(scenario.Notifications[0].TimeMs - scenario.WallMs + scenario.MonotonicMs - startMs, 10_000, 10_999);
    }

    [Fact]
    public void Value_between_the_fire_and_clear_thresholds_does_not_change_the_state()
    {
        var scenario = CreateScenario().SetDiskUsage("web-1", 0.88).Advance(60);
        Assert.Empty(scenario.Notifications);
        scenario.SetDiskUsage("web-1", 0.95).Advance(15).SetDiskUsage("web-1", 0.88).Advance(300);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Pending_alert_that_clears_is_not_journaled()
    {
        var scenario = CreateScenario().SetDiskUsage("web-1", 0.95).Advance(8).SetDiskUsage("web-1", 0.5).Advance(60);
        Assert.Empty(scenario.Journal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restart_does_not_duplicate_notifications_and_the_resolution_is_sent(bool snapshot)
    {
        var scenario = CreateFiringScenario().Restart(TimeSpan.FromMinutes(1), snapshot).Advance(60);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));
        Assert.Equal(AlertState.Firing, scenario.GetAlert("a1").State);
        scenario.SetDiskUsage("web-1", 0.2).Advance(40);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Resolved], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Metric_alert_is_unknown_while_the_node_is_down_and_is_not_resolved_or_resent()
    {
        var scenario = CreateFiringScenario().SetNodeState("web-1", AvailabilityDown).Advance(60);
        Assert.Equal(AlertState.Unknown, scenario.GetAlert("a1").State);
        Assert.DoesNotContain(scenario.Notifications, p => p.Kind == (int)NotificationKind.Resolved);
        scenario.SetNodeState("web-1", AvailabilityUp).Advance(120);
        Assert.Equal(AlertState.Firing, scenario.GetAlert("a1").State);
        Assert.Equal(2, scenario.Notifications.Count(p => p.Kind == (int)NotificationKind.Firing));
        Assert.Equal(["a2"], scenario.Notifications.Where(p => p.Kind == (int)NotificationKind.Resolved).SelectMany(p => p.Alerts));
    }

    [Fact]
    public void Unreachable_node_inhibits_its_other_alerts()
    {
        var scenario = CreateScenario().Advance(3).SetDiskUsage("web-1", 0.95).Advance(8).SetNodeState("web-1", AvailabilityUnreachable)
            .Advance(30);
        Assert.Equal(["away"], scenario.Notifications.Select(p => scenario.GetAlert(p.Alerts[0]).Rule));
    }

    [Fact]
    public void Acknowledgment_suppresses_reminders_and_escalation()
    {
        var scenario = CreateFiringScenario();
        Assert.IsType<CommandSucceeded>(scenario.Acknowledge("a1"));
        scenario.Advance(3 * 3600, stepMs: 1000);
        Assert.Single(scenario.Notifications);
        Assert.Contains(scenario.EngineState.AuditLog,
            d => d is { Description: "acknowledged a1", Attribution.User: "ann", Attribution.Reason: "on it" });
        scenario.Acknowledge("a1", undo: true);
        scenario.Advance(10);
        Assert.Contains(NotificationKind.Escalation, GetNotificationKinds(scenario, "boss"));
    }

    [Fact]
    public void Unacknowledged_alert_repeats_and_escalates_and_both_receivers_get_the_resolution()
    {
        var scenario = CreateScenario().Advance(3).SetDiskUsage("web-1", 0.95).Advance(70 * 60, stepMs: 1000);
        Assert.Equal([NotificationKind.Firing, NotificationKind.Reminder], GetNotificationKinds(scenario));
        Assert.Equal([NotificationKind.Escalation], GetNotificationKinds(scenario, "boss"));
        scenario.SetDiskUsage("web-1", 0.1).Advance(60);
        Assert.Equal(NotificationKind.Resolved, GetNotificationKinds(scenario)[^1]);
        Assert.Equal([NotificationKind.Escalation, NotificationKind.Resolved], GetNotificationKinds(scenario, "boss"));
    }

    [Fact]
    public void Mute_expires_on_time_when_the_clock_is_set_back()
    {
        var scenario = CreateScenario();
        Assert.IsType<CommandSucceeded>(scenario.AddMute(TimeSpan.FromMinutes(10), rule: "disk"));
        scenario.SetDiskUsage("web-1", 0.95).Advance(500);
        Assert.Empty(scenario.Notifications);
        Assert.True(scenario.GetSuppressions().ToView(scenario.GetAlert("a1")).MutedUntilMs > 0);
        scenario.StepClock(TimeSpan.FromHours(-5)).Advance(110);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Restart_does_not_extend_a_mute_after_the_clock_is_set_back()
    {
        var scenario = CreateScenario();
        scenario.AddMute(TimeSpan.FromMinutes(10), rule: "disk");
        scenario.SetDiskUsage("web-1", 0.95).Advance(60).StepClock(TimeSpan.FromDays(-1)).Restart(TimeSpan.Zero, snapshot: true)
            .Advance(605);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Maintenance_defers_notifications_until_it_ends()
    {
        var scenario = CreateScenario().SetMaintenance("web-1", TimeSpan.FromMinutes(5)).SetDiskUsage("web-1", 0.95).Advance(290);
        Assert.Empty(scenario.Notifications);
        Assert.True(scenario.GetSuppressions().ToView(scenario.GetAlert("a1")).Held);
        scenario.Advance(15);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Expected_off_node_raises_no_alert()
    {
        var scenario = CreateScenario().Advance(3).SetNodeState("web-1", AvailabilityExpectedOff).Advance(600);
        Assert.Empty(scenario.Journal);
    }

    [Fact]
    public void Flapping_alert_is_reported_once_and_resolves_after_the_stable_period()
    {
        var scenario = CreateScenario();
        for (var i = 0; i < 12; i++)
        {
            scenario.SetDiskUsage("web-1", 0.95).Advance(15).SetDiskUsage("web-1", 0.1).Advance(40);
        }

        Assert.Equal(4, GetNotificationKinds(scenario).Count(k => k == NotificationKind.Firing));
        Assert.Single(scenario.Notifications, p => p.Title.Contains("flapping: fired 4 times", StringComparison.Ordinal));
        Assert.Equal(3, GetNotificationKinds(scenario).Count(k => k == NotificationKind.Resolved));
        scenario.Advance(11 * 60);
        Assert.Equal(4, GetNotificationKinds(scenario).Count(k => k == NotificationKind.Resolved));
    }

    [Fact]
    public void Clock_jump_does_not_fire_resolve_or_repeat_an_alert()
    {
        var scenario = CreateScenario().Advance(3).SetDiskUsage("web-1", 0.95).Advance(4).StepClock(TimeSpan.FromDays(3)).Advance(2);
        Assert.Empty(scenario.Notifications);
        scenario.Advance(20).StepClock(TimeSpan.FromDays(-30)).Advance(60).StepClock(TimeSpan.FromDays(60)).Advance(60);
        Assert.Equal([NotificationKind.Firing], GetNotificationKinds(scenario));
    }

    [Fact]
    public void Rejects_invalid_acknowledge_and_mute_requests()
    {
        var scenario = CreateScenario();
        Assert.Contains("alert \"a7\" not found", Assert.IsType<QueryRefused>(scenario.Acknowledge("a7")).Text, StringComparison.Ordinal);
        Assert.IsType<QueryRefused>(scenario.AddMute(TimeSpan.FromHours(1)));
        Assert.IsType<QueryRefused>(scenario.AddMute(TimeSpan.FromDays(400), rule: "disk"));
        Assert.IsType<QueryRefused>(scenario.AddMute(TimeSpan.FromHours(1), alert: "a9"));
    }

    [Fact]
    public void Acknowledging_an_alert_group_acknowledges_all_of_its_alerts()
    {
        var scenario = new AlertScenario(AlertScenario.Receivers + "rules.away { state = down }").AddNodes("a", "b", "c");
        scenario.SetNodeState("a", AvailabilityDown).SetNodeState("b", AvailabilityDown).SetNodeState("c", AvailabilityDown).Advance(2);
        var groupId = scenario.Notifications[0].GroupId;
        Assert.Equal(groupId, scenario.GetSuppressions().ToView(scenario.EngineState.OpenAlerts.Values.First()).GroupId);
        Assert.StartsWith(
            "Acknowledged 3 alerts", Assert.IsType<CommandSucceeded>(scenario.Acknowledge(groupId)).Text, StringComparison.Ordinal);
        Assert.All(scenario.EngineState.OpenAlerts.Values, a => Assert.Equal("ann", a.Acknowledged.User));
        var undoResponse = Assert.IsType<CommandSucceeded>(scenario.Acknowledge(groupId, undo: true));
        Assert.StartsWith("Unacknowledged 3 alerts", undoResponse.Text, StringComparison.Ordinal);
    }
}
