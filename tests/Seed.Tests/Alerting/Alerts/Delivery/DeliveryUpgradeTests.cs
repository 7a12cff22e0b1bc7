namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

/// <summary>Uses the snapshot format of release 0.5.0, which counted a notification as sent when it was planned.</summary>
public sealed class DeliveryUpgradeTests : DeliveryTestBase
{
    private const string Route = "receivers = [chat, team]";

    [Fact]
    public void Queued_notifications_reach_each_address_and_delivered_ones_are_not_repeated()
    {
        Start(Route, "grouping.by = [node]").ReloadRules(CreateRules(Route, "grouping.by = [node]", team: [""]));
        Stop("a", "b");
        Failing["chat"] = Failing["team"] = Refused;
        Recover("b");
        Stop("c").Advance(60);
        var queuedKeys = Scenario.EngineState.Notifications.Pending.Values.Where(p => p.Receiver == "chat").Select(p => p.Key).ToList();
        Failing.Clear();

        Scenario.ReloadRules(CreateRules(Route, "grouping.by = [node]")).Restart(TimeSpan.FromSeconds(5), snapshot: true, ToRelease050);
        Scenario.Advance(3);

        Assert.Equal(["Firing a", "Firing b", "Firing c", "Resolved b"], Received("chat"));
        Assert.Equal(queuedKeys.Order(), AttemptsFor("chat")[^2..].Select(attempt => attempt.Notification.Key).Order());
        Assert.All(["ann", "bob"], name => Assert.Equal(["Firing c", "Resolved b"], Received(name)));
        Assert.Equal(["chat Delivered", "team Delivered"], Deliveries("a1"));
        Assert.Equal(["chat Delivered", "team Delivered"], Deliveries("a2"));
        Assert.Equal(["chat Delivered", "team Delivered"], Deliveries("a3"));
        Assert.DoesNotContain(Scenario.EngineState.OpenAlerts.Values, alert => alert.Rule == "receiver-broken");

        Recover("a");
        Assert.Equal("Resolved a", Received("bob")[^1]);
    }

    [Fact]
    public void Open_alert_that_an_older_leader_dropped_is_still_owed()
    {
        Start("receivers = chat");
        Failing["chat"] = null;
        Stop("a");
        Failing.Clear();

        Scenario.Lifecycle.Emit(new NotificationCompleted { Key = Scenario.Notifications[0].Key }, Scenario.Now);
        Assert.Equal(["chat NotDelivered"], Deliveries("a1"));
        Scenario.Restart(TimeSpan.FromSeconds(5), snapshot: true).Advance(2);

        Assert.Equal(["Firing a"], Received("chat"));
    }

    [Fact]
    public void Failing_receiver_does_not_count_as_recovered()
    {
        Start("receivers = chat");
        Failing["chat"] = Rejected;
        Stop("a").Advance(5);

        Scenario.Restart(TimeSpan.FromSeconds(5), snapshot: true, ToRelease050).Advance(5);

        Assert.Equal("a2", FailureAlert!.Id);
        Assert.Equal(["chat Retrying 400 bad request"], Deliveries("a1"));
    }

    [Fact]
    public void The_mark_in_a_snapshot_counts_what_was_planned()
    {
        Start("receivers = team");
        Failing["bob"] = Refused;
        Stop("a");

        var snapshot = (AlertsSnapshot)Scenario.EngineState.ToSnapshot(Scenario.Now);

        var state = Assert.Single(Assert.Single(snapshot.Groups).Receivers);
        Assert.Equal(
            ("team", (int)NotificationKind.Firing, "a1", 2), (state.Receiver, state.Kind, Assert.Single(state.Alerts), state.Count));
        Assert.Equal(["a1"], Assert.Single(snapshot.Notifications).Alerts);
    }

    private static void ToRelease050(AlertsSnapshot snapshot)
    {
        snapshot.Deliveries.Clear();
        snapshot.RecipientFailures.Clear();
        foreach (var group in snapshot.Groups.ToList())
        {
            group.Records.Clear();
            group.AnnouncedMs = 0;
            if (group.Receivers.All(state => state.Kind == (int)NotificationKind.Resolved))
            {
                snapshot.Groups.Remove(group);
            }
        }
    }
}
