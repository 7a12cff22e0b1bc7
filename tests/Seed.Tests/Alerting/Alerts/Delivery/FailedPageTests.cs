namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class FailedPageTests : DeliveryTestBase
{
    private const string Escalation =
        "receivers = team, escalate = [ { after = 15m, receivers = chat }, { after = 30m, receivers = pager } ]";

    [Fact]
    public void Next_step_starts_when_all_recipients_are_known_to_fail()
    {
        Start(Escalation);
        Failing["ann"] = Failing["bob"] = Refused;

        Stop("a").Advance(20);
        Assert.Equal(["Escalation a"], Received("chat"));
        Assert.Empty(Received("pager"));

        Failing.Clear();
        Scenario.Advance(75);
        Recover("a");
        Assert.Equal(["Escalation a", "Resolved a"], Received("chat"));
    }

    [Fact]
    public void One_working_recipient_or_a_brief_failure_keeps_the_delay()
    {
        Start(Escalation);
        Failing["ann"] = Failing["bob"] = Refused;
        Stop("a");
        Failing.Remove("ann");

        Scenario.Advance(880);

        Assert.Empty(Received("chat"));
    }

    [Fact]
    public void Recipient_that_failed_earlier_gets_an_attempt_before_the_escalation()
    {
        Start("receivers = chat, escalate = [ { receivers = pager } ]");
        Failing["chat"] = TimedOut;
        Stop("a").Advance(1_000);
        Failing.Clear();

        Stop("b").Advance(5);

        Assert.Equal(["Escalation a"], Received("pager"));
    }

    [Fact]
    public void Paused_and_rejecting_steps_are_skipped()
    {
        Start(Escalation).ReloadRules(CreateRules(Escalation).PauseReceiver("team"));
        Failing["chat"] = Rejected;

        Stop("a").Advance(1);

        Assert.Equal(["Escalation a"], Received("pager"));
    }

    [Fact]
    public void Others_are_told_again_when_another_alert_reaches_nobody()
    {
        Start("receivers = chat");
        Failing["chat"] = Refused;
        Stop("a").Advance(600);

        Stop("b").Advance(600);

        Assert.Equal(
            [
                "critical: receiver chat is failing: connection refused; not delivered: away on a (a1)",
                "still critical: receiver chat is failing: connection refused; not delivered: away on b (a3); away on a (a1)",
            ],
            AttemptsFor("audit").Select(attempt => attempt.Notification.Title));
    }

    [Fact]
    public void Others_are_not_told_again_of_an_alert_that_reached_another_receiver()
    {
        Start("receivers = [chat, pager]");
        Failing["chat"] = Refused;
        Stop("a").Advance(600);

        Stop("b").Advance(600);

        Assert.Single(AttemptsFor("audit"));
    }
}
