using ClusterMonitor.Seed.Alerting.Alerts.Delivery;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class RetryTests : DeliveryTestBase
{
    [Theory]
    [InlineData(1, false, 0.5, 5)]
    [InlineData(3, false, 0, 16)]
    [InlineData(1_000, false, 1, 72)]
    [InlineData(1_000, true, 0.5, 600)]
    public void Delay_doubles_up_to_a_maximum(int failures, bool usesLongDelay, double jitter, int seconds) =>
        Assert.Equal(seconds * 1000, RetryPolicy.GetDelayMs(failures, usesLongDelay, jitter));

    [Theory]
    [InlineData("refused")]
    [InlineData("rejected")]
    [InlineData("hangs")]
    [InlineData("limits")]
    public void Failing_address_does_not_affect_the_other(string fault)
    {
        Start("receivers = team");
        Failing["bob"] = fault switch
        {
            "refused" => Refused,
            "rejected" => Rejected,
            "limits" => DeliveryResult.Retry("429", TimeSpan.FromHours(1)),
            _ => null,
        };

        Stop("a").Advance(300);
        Recover("a").Restart(TimeSpan.FromSeconds(5)).Advance(5);
        Stop("b").ReloadRules(CreateRules("receivers = team", definition: "edited", team: ["ann"])).Advance(5);

        Assert.Equal(["Firing a", "Resolved a", "Firing b"], Received("ann"));
        Assert.Empty(Received("bob"));
        Assert.DoesNotContain(Scenario.EngineState.ResolvedAlerts, alert => alert.Ended == "receiver recovered");
    }

    [Fact]
    public void Working_address_is_told_which_address_fails_and_what_is_stuck()
    {
        Start("receivers = team");
        Failing["bob"] = Rejected;

        Stop("a").Advance(2);

        Assert.Equal("receiver team is failing: bob: 400 bad request; not delivered: away on a (a1)", FailureAlert!.Text);
        Assert.Contains(AttemptsFor("ann"), attempt => attempt.Notification.Alerts[0].Id == FailureAlert.Id);
        Assert.Single(AttemptsFor("bob"));
        Assert.Equal(["team bob Retrying 400 bad request", "team ann Delivered"], Deliveries("a1"));
        Assert.Equal(["team"], Scenario.GetView("a1").Notified);
        Assert.Equal(["bob"], GetStatus("team").FailingRecipients);
        Assert.Equal(1, GetStatus("team").OwedAlerts);
    }

    [Fact]
    public void Addresses_on_a_server_that_was_down_recover_together_without_hearing_of_each_other()
    {
        Start("receivers = team");
        Failing["ann"] = Failing["bob"] = Refused;
        Stop("a").Advance(600);

        Failing.Clear();
        Scenario.Advance(75);

        var delivered = Scenario.Attempts.Where(a => a.Notification.Receiver == "team" && a.Result.Outcome == DeliveryOutcome.Delivered);
        Assert.Equal(["a1", "a1"], delivered.Select(attempt => attempt.Notification.Alerts[0].Id));
        Assert.Single(delivered.DistinctBy(attempt => attempt.TimeMs));
    }

    [Fact]
    public void Open_alert_arrives_within_75_seconds_of_a_recovery_and_keeps_its_key()
    {
        Start("receivers = chat");
        Failing["chat"] = Refused;
        Stop("a").Advance(3_600);
        Assert.Empty(Scenario.GetView("a1").Notified);
        Assert.Equal(["chat Retrying connection refused"], Deliveries("a1"));

        Failing.Clear();
        Scenario.Advance(75);

        Assert.Equal(["Firing a"], Received("chat"));
        Assert.Single(AttemptsFor("chat").DistinctBy(attempt => attempt.Notification.Key));
        Assert.Equal(AttemptsFor("chat")[^1].TimeMs, Assert.Single(Scenario.GetView("a1").Deliveries).TimeMs);
        Assert.Null(FailureAlert);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Long_delay_after_timeouts_survives_a_restart(bool snapshot)
    {
        Start("receivers = chat");
        Failing["chat"] = TimedOut;
        Stop("a").Advance(1_300);
        var before = AttemptsFor("chat").Count;
        Assert.InRange(before, 7, 9);

        for (var i = 0; i < 5; i++)
        {
            Scenario.Restart(TimeSpan.FromSeconds(2), snapshot).Advance(20);
        }

        Assert.Equal(before, AttemptsFor("chat").Count);
        Assert.Equal("a2", FailureAlert!.Id);
        Assert.Equal(before + 1, Scenario.Advance(600).Attempts.Count(attempt => attempt.Notification.Receiver == "chat"));
    }

    [Fact]
    public void Journal_does_not_grow_with_attempts_even_if_each_error_differs()
    {
        Start("receivers = chat", "grouping.repeat = 0");
        Scenario.Respond = n => n.Receiver == "chat" ? DeliveryResult.Retry($"request {Scenario.WallMs}") : DeliveryResult.Delivered();
        Stop("a").Advance(900);
        var (events, attempts) = (Scenario.Journal.Count, Scenario.Attempts.Count);

        Scenario.Advance(3_600);

        Assert.Equal(events, Scenario.Journal.Count);
        Assert.InRange(Scenario.Attempts.Count - attempts, 50, 75);
    }

    [Fact]
    public void Refused_address_is_retried_often_only_for_an_open_critical_alert()
    {
        Start("receivers = team");
        Failing["bob"] = DeliveryResult.Retry("550 user unknown") with { IsConfigError = true };
        Stop("a").Advance(1_200);
        var whileOpen = AttemptsFor("bob").Count;

        Recover("a").Advance(1_200);

        Assert.InRange(whileOpen, 18, 30);
        Assert.InRange(AttemptsFor("bob").Count - whileOpen, 2, 3);
    }

    [Fact]
    public void New_alert_is_attempted_at_once()
    {
        Start("receivers = chat");
        Failing["chat"] = TimedOut;
        Stop("a").Advance(1_300);
        Failing.Clear();

        Stop("b");

        Assert.Equal(["Firing b", "Firing a"], Received("chat"));
    }

    [Fact]
    public void Delay_that_the_server_requests_applies_to_new_alerts_and_survives_a_restart()
    {
        Start("receivers = chat");
        Failing["chat"] = DeliveryResult.Retry("429", TimeSpan.FromMinutes(6));
        Stop("a").Advance(60);
        Failing.Clear();
        Assert.NotNull(FailureAlert);

        Stop("b").Restart(TimeSpan.FromSeconds(5)).Advance(280);
        Assert.Single(AttemptsFor("chat"));

        Scenario.Advance(80);
        Assert.Equal(["Firing a", "Firing b"], Received("chat"));
    }

    [Fact]
    public void Rate_limit_that_lets_notifications_through_is_no_failure()
    {
        Start("receivers = chat", "grouping.by = [node]");
        var nextMs = 0L;
        Scenario.Respond = _ =>
        {
            if (Scenario.WallMs < nextMs)
            {
                return DeliveryResult.Retry("429", TimeSpan.FromSeconds(8));
            }

            nextMs = Scenario.WallMs + 8_000;
            return DeliveryResult.Delivered();
        };

        Stop("a", "b", "c", "d").Advance(30);

        Assert.Equal(["Firing a", "Firing b", "Firing c", "Firing d"], Received("chat"));
        Assert.Equal(4, Scenario.EngineState.LastAlertNumber);
    }

    [Theory]
    [InlineData("edit")]
    [InlineData("edit while stopped")]
    [InlineData("resume")]
    [InlineData("test")]
    public void Repair_sends_the_open_alert_at_once_and_clears_the_failure(string repair)
    {
        Start("receivers = chat");
        Failing["chat"] = Rejected;
        Stop("a").Advance(60);
        Assert.Single(AttemptsFor("chat"));
        Failing.Clear();

        switch (repair)
        {
            case "edit":
                Scenario.ReloadRules(CreateRules("receivers = chat", definition: "edited"));
                break;
            case "edit while stopped":
                Scenario.ReloadRules(CreateRules("receivers = chat", definition: "edited")).Restart(TimeSpan.FromSeconds(1));
                break;
            case "resume":
                Scenario.ReloadRules(CreateRules("receivers = chat").PauseReceiver("chat")).Advance(5);
                Assert.Equal("receiver paused", Scenario.GetAlert("a2").Ended);
                Assert.Equal(["chat NotDelivered receiver paused; last error: 400 bad request"], Deliveries("a1"));
                Scenario.ReloadRules(CreateRules("receivers = chat"));
                break;
            default:
                Scenario.PassTest("chat");
                break;
        }

        Scenario.Advance(1);
        Assert.Equal(["Firing a"], Received("chat"));
        Assert.Null(FailureAlert);
        Assert.Equal("", GetStatus("chat").Error);
    }

    [Fact]
    public void Passed_test_restarts_the_heartbeat_when_nothing_is_owed()
    {
        Start("receivers = chat");
        Scenario.ReloadRules(Scenario.Rules.PauseReceiver("audit").PauseReceiver("pager").PauseReceiver("team"));
        Failing["chat"] = Rejected;
        Stop("a").Acknowledge("a1");
        Assert.Equal("all receivers are unreachable", Scenario.Advance(5).NotificationBlockedReason);

        Scenario.PassTest("chat");

        Assert.Null(Scenario.NotificationBlockedReason);
        Assert.Null(FailureAlert);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Content_that_is_never_accepted_blocks_nothing_and_raises_one_alert(bool isRejected)
    {
        Start("receivers = chat", "grouping.by = [node]");
        var failure = isRejected ? Rejected : Refused;
        Scenario.Respond = n => n is { Receiver: "chat", Alerts: [{ Node: "a" }] } ? failure : DeliveryResult.Delivered();
        Stop("a").Advance(600);

        Stop("b").Advance(60);
        Recover("b");
        Assert.Equal(["Firing b", "Resolved b"], Received("chat"));

        Scenario.Advance(3_000);
        Assert.Equal("a2", FailureAlert!.Id);
        Assert.InRange(AttemptsFor("chat").Count, 5, isRejected ? 12 : 85);
    }

    [Theory]
    [InlineData("chat")]
    [InlineData("pager")]
    public void Rejected_alert_withholds_neither_the_others_of_its_group_nor_their_reminders_and_recoveries(string receiver)
    {
        Start($"receivers = {receiver}", "grouping.repeat = 5m");
        Scenario.Respond = n => n.Alerts.Any(alert => alert.Node == "b") ? Rejected : DeliveryResult.Delivered();

        Stop("a", "b", "c", "d").Advance(2);
        Assert.Equal(["Firing a", "Firing c,d"], Received(receiver).Order());
        Assert.EndsWith("not delivered: away on b (a2)", FailureAlert!.Text, StringComparison.Ordinal);

        Scenario.Advance(300);
        Recover("a", "b", "c", "d").Advance(5);

        Assert.Equal(["Reminder a,c,d", "Resolved a,c,d"], Received(receiver)[2..]);
        Assert.Equal([$"{receiver} NotDelivered 400 bad request"], Deliveries("a2"));
        Assert.Equal(5, Scenario.EngineState.LastAlertNumber);
        Assert.Null(FailureAlert);
    }

    [Fact]
    public void Recipient_that_rejects_everything_gets_a_bounded_number_of_attempts()
    {
        string[] nodes = [.. Enumerable.Range(0, 100).Select(i => $"n{i}")];
        Start("receivers = chat").AddNodes(nodes);
        Failing["chat"] = Rejected;

        Stop(nodes).Advance(300);
        Assert.InRange(AttemptsFor("chat").Count, 8, 30);

        Failing.Clear();
        Scenario.PassTest("chat").Advance(1);
        Assert.Equal(100, Scenario.Delivered.Where(n => n.Receiver == "chat").Sum(n => n.Alerts.Length));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Receivers_that_recover_together_are_not_paged_about_each_other(bool isInFlight)
    {
        Start("receivers = [chat, pager]");
        Scenario.ReloadRules(Scenario.Rules with { Routes = Scenario.Rules.Routes.RemoveAt(0) });
        Failing["chat"] = Failing["pager"] = Refused;
        Stop("a").Advance(600);
        if (isInFlight)
        {
            Failing["pager"] = null;
            Scenario.Advance(75);
        }
        else
        {
            Failing.Remove("pager");
        }

        Failing.Remove("chat");
        Scenario.Advance(75);
        Failing.Clear();
        Scenario.Answer(DeliveryResult.Delivered()).Advance(1);

        Assert.Equal(["a1", "a1"], Scenario.Delivered.Where(n => n.Kind == NotificationKind.Firing).Select(n => n.Alerts[0].Id));
    }

    [Fact]
    public void Receivers_that_are_owed_only_each_others_failure_recover_after_an_edit()
    {
        Start("receivers = [chat, pager]");
        Scenario.ReloadRules(Scenario.Rules with { Routes = Scenario.Rules.Routes.RemoveAt(0) });
        Failing["chat"] = Failing["pager"] = Refused;
        Stop("a").Advance(600).AddMute(TimeSpan.FromHours(1), node: "a");
        Scenario.Advance(1);
        Failing.Clear();

        Scenario.ReloadRules(CreateRules("receivers = [chat, pager]", definition: "edited") with { Routes = Scenario.Rules.Routes });
        Scenario.Advance(2);

        Assert.Null(FailureAlert);
    }

    [Fact]
    public void One_attempt_that_hangs_for_minutes_confirms_the_failure()
    {
        Start("receivers = chat");
        Failing["chat"] = null;

        Stop("a").Advance(300).Answer(TimedOut).Advance(1);

        Assert.NotNull(FailureAlert);
    }

    [Fact]
    public void Address_that_was_told_late_has_its_own_outcome()
    {
        Start("receivers = team");
        Failing["bob"] = Refused;
        Stop("a").Advance(60);
        Assert.Equal(["audit Delivered", "team ann Delivered"], Deliveries("a2"));

        Failing.Clear();
        Scenario.Advance(75);

        Assert.Equal(["team ann Delivered", "team bob Delivered"], Deliveries("a1"));
    }

    [Fact]
    public void Recovery_that_is_never_accepted_stops_alerting_once_another_notification_passes()
    {
        Start("receivers = chat");
        Scenario.Respond = n => n is { Receiver: "chat", Kind: NotificationKind.Resolved } ? Rejected : DeliveryResult.Delivered();
        Stop("a");
        Recover("a").Advance(60);
        Assert.NotNull(FailureAlert);

        Stop("a").Advance(2);

        Assert.Equal(["Firing a", "Firing a"], Received("chat"));
        Assert.Null(FailureAlert);
        Assert.Equal(1, GetStatus("chat").Queued);

        Scenario.Advance((3 * 86_400) + 120, stepMs: 60_000);
        Assert.Equal((3, 0), (Scenario.EngineState.LastAlertNumber, GetStatus("chat").Queued));
    }

    [Fact]
    public void Recovery_expires_after_three_days_but_an_open_alert_does_not()
    {
        Start("receivers = chat", "grouping.by = [node]");
        Failing["chat"] = Refused;
        Stop("a", "b");
        Recover("a").Advance(3 * 86_400, stepMs: 60_000).Advance(120);

        Assert.Equal(["chat NotDelivered expired; last error: connection refused"], Deliveries("a1"));
        Failing.Clear();
        Scenario.Advance(75);
        Assert.Equal(["Firing b"], Received("chat"));
    }

    [Fact]
    public void Removed_receiver_leaves_nothing_behind()
    {
        Start("receivers = chat");
        Failing["chat"] = Refused;
        Stop("a").Advance(60);

        var rules = CreateRules("receivers = []");
        Scenario.ReloadRules(rules with { Receivers = rules.Receivers.Remove("chat") }).Advance(2);
        Recover("a").Restart(TimeSpan.Zero).Advance(2);

        Assert.Equal("receiver removed", Scenario.GetAlert("a2").Ended);
        Assert.Equal(["chat NotDelivered recipient removed"], Deliveries("a1"));
        Assert.Empty(Scenario.EngineState.Notifications.Groups);
        Assert.Empty(Scenario.EngineState.Notifications.Log.Failures);
    }
}
