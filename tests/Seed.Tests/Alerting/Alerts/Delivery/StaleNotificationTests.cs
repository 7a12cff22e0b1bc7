namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class StaleNotificationTests : DeliveryTestBase
{
    [Fact]
    public void Outages_that_are_over_arrive_as_one_message_and_page_nobody()
    {
        Start("receivers = [chat, pager]", "grouping { by = [node], repeat = 2m }");
        Failing["chat"] = Failing["pager"] = Refused;
        Stop("a", "b").Advance(600);
        Recover("a", "b").Advance(60);
        Assert.Equal(1, GetStatus("chat").Queued);

        Failing.Clear();
        Scenario.Advance(75);

        Assert.Equal(["Resolved a,b"], Received("chat"));
        Assert.Equal("resolved: away on 2 nodes: a, b (not delivered earlier)", AttemptsFor("chat")[^1].Notification.Title);
        Assert.Equal(["Resolved a", "Resolved b"], Received("pager").Order());
        Assert.Equal(["chat Delivered", "pager NotDelivered connection refused"], Deliveries("a1"));
        Assert.Equal(["chat"], Scenario.GetView("a1").Notified);
        Assert.Empty(Scenario.EngineState.Notifications.Groups);
    }

    [Fact]
    public void Alert_that_may_have_arrived_is_resolved_in_its_own_thread()
    {
        Start("receivers = chat", "grouping.by = [node]");
        Failing["chat"] = TimedOut;
        Stop("a");
        Stop("b");
        Failing.Clear();

        Recover("a", "b");

        Assert.Equal(["i1", "i2"], Scenario.Delivered.Select(notification => notification.GroupId));
        Assert.Equal(["Resolved a", "Resolved b"], Received("chat"));
        Assert.Equal(4, Scenario.Attempts.DistinctBy(attempt => attempt.Notification.Key).Count());
    }

    [Fact]
    public void Muted_and_acknowledged_alerts_are_left_out_also_when_they_resolve()
    {
        Start("receivers = chat");
        Failing["chat"] = Refused;
        Stop("a", "b", "c").Advance(60);
        Scenario.AddMute(TimeSpan.FromHours(1), node: "a");
        Scenario.Acknowledge("a2");

        Failing.Clear();
        Scenario.Advance(75);
        Recover("a", "b", "c");

        Assert.Equal(["Firing c", "Resolved c"], Received("chat"));
        Assert.Equal(["chat NotDelivered alert muted by ann (s1); last error: connection refused"], Deliveries("a1"));
        Assert.Equal(["chat NotDelivered alert acknowledged; last error: connection refused"], Deliveries("a2"));
    }

    [Fact]
    public void Alert_is_sent_when_its_mute_ends()
    {
        Start("receivers = chat");
        Failing["chat"] = Refused;
        Stop("a").AddMute(TimeSpan.FromMinutes(5), node: "a");
        Failing.Clear();

        Scenario.Advance(290);
        Assert.Empty(Received("chat"));

        Scenario.Advance(15);
        Assert.Equal(["Firing a"], Received("chat"));
    }

    [Fact]
    public void Missed_reminders_become_one()
    {
        Start("receivers = chat", "grouping.repeat = 2m");
        Stop("a");
        Failing["chat"] = Refused;
        Scenario.Advance(720);

        Failing.Clear();
        Scenario.Advance(75);

        Assert.Equal(["Firing a", "Reminder a"], Received("chat"));
    }

    [Fact]
    public void Alert_that_resolves_during_its_attempt_is_resolved_afterward()
    {
        Start("receivers = chat");
        Failing["chat"] = null;
        Stop("a");
        Recover("a");
        Failing.Clear();

        Scenario.Answer(DeliveryResult.Delivered()).Advance(1);

        Assert.Equal(["Firing a", "Resolved a"], Received("chat"));
    }

    [Fact]
    public void Earlier_recovery_arrives_before_the_next_outage_of_the_same_node()
    {
        Start("receivers = chat");
        Stop("a");
        Failing["chat"] = Refused;
        Recover("a").Advance(100);
        Stop("a").Advance(100);

        Failing.Clear();
        Scenario.Advance(75);

        Assert.Equal(["Firing a", "Resolved a", "Firing a"], Received("chat"));
    }

    [Fact]
    public void Recovery_that_always_fails_does_not_hold_up_the_next_outage()
    {
        Start("receivers = chat");
        Scenario.Respond = n => n is { Receiver: "chat", Kind: NotificationKind.Resolved } ? Refused : DeliveryResult.Delivered();
        Stop("a");
        Recover("a").Advance(100);

        Stop("a");

        Assert.Equal(["Firing a", "Firing a"], Received("chat"));
    }

    [Fact]
    public void Incident_that_ended_during_a_pause_is_closed_on_resuming()
    {
        Start("receivers = pager");
        Stop("a").ReloadRules(CreateRules("receivers = pager").PauseReceiver("pager"));
        Recover("a").Restart(TimeSpan.FromDays(7), snapshot: true).Advance(5);

        Scenario.ReloadRules(CreateRules("receivers = pager")).Advance(1);

        Assert.Equal(["Firing a", "Resolved a"], Received("pager"));
    }

    [Fact]
    public void Resumed_receiver_and_new_address_get_the_open_alert()
    {
        const string Route = "receivers = [chat, team]";
        Start(Route).ReloadRules(CreateRules(Route).PauseReceiver("chat"));
        Stop("a");

        Scenario.ReloadRules(CreateRules(Route, team: ["ann", "bob", "cy"])).Advance(2);

        Assert.All(["ann", "bob", "cy", "chat"], name => Assert.Equal(["Firing a"], Received(name)));
    }
}
