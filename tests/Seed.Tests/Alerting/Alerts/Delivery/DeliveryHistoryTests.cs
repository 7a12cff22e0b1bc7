using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class DeliveryHistoryTests : DeliveryTestBase
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Recovery_has_an_outcome_for_each_recipient(bool snapshot)
    {
        Start("receivers = [pager, team]");
        Stop("a").Advance(60);
        Assert.Empty(Recoveries("a1"));

        Failing["bob"] = Refused;
        Recover("a").Advance(10);
        Scenario.Restart(TimeSpan.FromSeconds(5), snapshot);

        Assert.Equal(
            ["team (bob): resolution retrying since", "pager: resolution delivered at", "team (ann): resolution delivered at"],
            Recoveries("a1"));
        Assert.Equal(["pager Delivered", "team Delivered"], Deliveries("a1"));

        Failing.Clear();
        Scenario.Advance(75);

        var alert = Scenario.GetView("a1");
        Assert.All(alert.RecoveryDeliveries, delivery => Assert.Equal(DeliveryState.Delivered, delivery.State));
        Assert.InRange(alert.RecoveryDeliveries.Single(d => d.Recipients.Contains("bob")).TimeMs, alert.ResolvedMs + 10_000, long.MaxValue);
    }

    [Fact]
    public void Recovery_is_waiting_while_its_incident_is_open()
    {
        Start("receivers = pager");
        Stop("a", "b").Advance(60);
        Recover("a").Advance(600);
        var waiting = Scenario.GetView("a1");
        Assert.Equal(["pager: resolution waiting since"], Recoveries("a1"));

        Recover("b");

        Assert.Equal(["pager: resolution delivered at"], Recoveries("a1"));
        Assert.False(Scenario.GetSuppressions().IsUpToDate(waiting));
    }

    [Fact]
    public void Recovery_that_expires_is_not_delivered()
    {
        Start("receivers = chat");
        Stop("a").Advance(60);
        Failing["chat"] = Refused;

        Recover("a").Advance(60).Restart(TimeSpan.FromDays(8)).Advance(120);

        Assert.Equal(["chat: resolution not delivered, due at"], Recoveries("a1"));
    }

    [Fact]
    public void Recovery_with_an_unrecorded_outcome_is_omitted()
    {
        Start("receivers = chat");
        Stop("a").Advance(60);
        Recover("a");

        var state = new AlertsState();
        foreach (var e in Scenario.Journal)
        {
            state.Apply(e is NotificationCompleted completed ? new NotificationCompleted { Key = completed.Key } : e, Scenario.Now);
        }

        Assert.Single(Recoveries("a1"));
        Assert.Empty(state.Notifications.GetRecoveryDeliveries(state.Find("a1")!));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Mute_that_delayed_a_notification_is_kept(bool snapshot)
    {
        Start("receivers = chat").AddMute(TimeSpan.FromMinutes(5), node: "a");
        Stop("a").Advance(60);
        Assert.Empty(Scenario.GetView("a1").DelayReasons);

        Scenario.Restart(TimeSpan.FromMinutes(10), snapshot);
        Stop("a").Advance(60);
        Recover("a");

        Assert.Equal(["Firing a", "Resolved a"], Received("chat"));
        Assert.Equal(["muted by ann (s1)"], Scenario.GetView("a1").DelayReasons);
    }

    [Fact]
    public void Inhibiting_alert_explains_a_canceled_notification_and_its_delay()
    {
        Start("receivers = chat", """
            rules.away.inhibits.rules = disk
            rules.disk { metric = system.filesystem.utilization, above = 90% }
            """);
        Failing["chat"] = Refused;
        Scenario.SetDiskUsage("a", 0.95).Advance(5);
        Stop("a").Advance(5);
        var cause = Scenario.EngineState.OpenAlerts.Values.Single(alert => alert.Rule == "away").Id;
        Assert.Equal([$"chat NotDelivered alert inhibited by {cause}; last error: connection refused"], Deliveries("a1"));

        Failing.Clear();
        Recover("a").Advance(600);

        Assert.Equal(["chat Delivered"], Deliveries("a1"));
        Assert.Equal([$"inhibited by {cause}"], Scenario.GetView("a1").DelayReasons);
        Assert.Equal(["inhibited"], GetScopedView("a1").DelayReasons);
    }

    [Fact]
    public void Inhibition_from_outside_the_scope_is_explained_while_it_lasts()
    {
        Start("receivers = chat", """
            rules.full { metric = system.filesystem.utilization, above = 90%, inhibits.rules = high }
            rules.high { metric = system.filesystem.utilization, above = 80% }
            """);
        Scenario.SetDiskUsage("a", 0.95).Advance(5);
        var view = GetScopedView(Scenario.EngineState.OpenAlerts.Values.Single(alert => alert.Rule == "high").Id);

        Assert.Equal("", view.Cause);
        Assert.Equal(["inhibited"], view.DelayReasons);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Quiet_hours_explain_a_delay_during_and_after_it(bool snapshot)
    {
        const string Rules = "rules.disk { metric = system.filesystem.utilization, above = 90%, severity = warning }";
        Start("receivers = chat", Rules + "\nreceivers.chat.quiet { from = \"00:00\", to = \"00:00\" }");
        Scenario.SetDiskUsage("a", 0.95).Advance(60);
        Assert.Empty(Deliveries("a1"));
        Assert.Equal(["in quiet hours for chat"], GetScopedView("a1").DelayReasons);

        Scenario.Restart(TimeSpan.FromSeconds(5), snapshot);
        Scenario.ReloadRules(CreateRules("receivers = chat", Rules));
        Scenario.SetDiskUsage("a", 0.95).Advance(60);

        Assert.Equal(["chat Delivered"], Deliveries("a1"));
        Assert.Equal(["in quiet hours for chat"], Scenario.GetView("a1").DelayReasons);
    }

    [Fact]
    public void Mute_after_the_notification_is_not_a_delay()
    {
        Start("receivers = chat");
        Stop("a").AddMute(TimeSpan.FromMinutes(1), node: "a");

        Scenario.Advance(120);

        Assert.Equal(["chat Delivered"], Deliveries("a1"));
        Assert.Empty(Scenario.GetView("a1").DelayReasons);
    }

    [Fact]
    public void Scoped_view_hides_who_muted_and_why_a_recovery_fails()
    {
        Start("receivers = team").AddMute(TimeSpan.FromMinutes(1), node: "a");
        Stop("a").Advance(120);
        Failing["bob"] = Refused;
        Recover("a").Advance(10);

        var alert = GetScopedView("a1");

        Assert.Equal(["muted"], alert.DelayReasons);
        Assert.Equal([("", 0), ("", 0)], alert.RecoveryDeliveries.Select(delivery => (delivery.Error, delivery.Recipients.Count)));
    }

    private AlertInfo GetScopedView(string alertId) =>
        new AlertView(Scenario.GetSuppressions(), new ScopeMatcher(new())).ToView(Scenario.GetAlert(alertId));

    private IEnumerable<string> Recoveries(string alertId)
    {
        var alert = Scenario.GetView(alertId);
        return DeliveryFormatter.OrderByUrgency(alert).Where(d => d.IsRecovery).Select(d => DeliveryFormatter.FormatLabel(alert, d));
    }
}
