using ClusterMonitor.Seed.Alerting.Notifications.Formatting;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class AcknowledgmentTests : DeliveryTestBase
{
    private IEnumerable<string> Acknowledged =>
        Scenario.EngineState.OpenAlerts.Values.Where(alert => alert.Acknowledged is not null).Select(alert => alert.Node).Order();

    [Fact]
    public void Group_ID_does_not_cover_an_alert_that_has_not_been_announced()
    {
        Start("receivers = chat");
        Stop("a", "b");
        Stop("c");

        var response = Assert.IsType<CommandSucceeded>(Scenario.Acknowledge("i1"));
        Scenario.Advance(30);

        Assert.Equal(["a", "b"], Acknowledged);
        Assert.EndsWith("Still unacknowledged (not in the notification): a3", response.Text, StringComparison.Ordinal);
        Assert.Equal(["Firing a,b", "Firing c"], Received("chat"));
    }

    [Fact]
    public void Command_of_a_notification_does_not_cover_the_alerts_of_a_later_one()
    {
        Start("receivers = chat");
        Stop("a", "b");
        Stop("c", "d").Advance(30);
        var commands = Scenario.Delivered.Select(NotificationTextFormatter.FormatAcknowledgeCommand);
        Assert.Equal(["clustermonitor alert ack i1:a1-a2", "clustermonitor alert ack i1:a3-a4"], commands);

        Scenario.Acknowledge("i1:a1-a2");
        Assert.Equal(["a", "b"], Acknowledged);

        Scenario.Acknowledge("i1");
        Assert.Equal(["a", "b", "c", "d"], Acknowledged);
    }

    [Fact]
    public void Notification_can_be_acknowledged_while_its_attempt_is_in_flight()
    {
        Start("receivers = chat");
        Stop("a");
        Failing["chat"] = null;
        Stop("b").Advance(30);

        Scenario.Acknowledge("i1");

        Assert.Equal(["a", "b"], Acknowledged);
    }

    [Theory]
    [InlineData("i1:a7-a9")]
    [InlineData("i1:a1")]
    [InlineData("i2:a1-a2")]
    [InlineData("i1:a-a")]
    public void Invalid_range_acknowledges_nothing(string id)
    {
        Start("receivers = chat");
        Stop("a", "b");

        Assert.IsType<QueryRefused>(Scenario.Acknowledge(id));
        Assert.Empty(Acknowledged);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Later_outage_opens_its_own_incident_after_a_reminder_or_an_acknowledgment(bool isAcknowledged)
    {
        Start("receivers = pager", "grouping.repeat = 2m");
        Stop("a");
        if (isAcknowledged)
        {
            Scenario.Acknowledge("a1");
        }

        Scenario.Advance(isAcknowledged ? 1 : 123);
        Stop("b");

        Assert.Equal(["i1", "i1", "i2"], Scenario.Delivered.Select(notification => notification.GroupId));
    }

    [Fact]
    public void Incident_is_closed_if_the_only_open_alert_was_acknowledged_before_it_was_sent()
    {
        Start("receivers = pager");
        Stop("a");
        Stop("b").Acknowledge("a2");

        Recover("a");

        Assert.Equal(["Firing a", "Resolved a"], Received("pager"));
    }

    [Fact]
    public void On_call_service_stops_escalating_only_while_all_alerts_are_acknowledged()
    {
        Start("receivers = [chat, pager]");
        Stop("a", "b").Acknowledge("a1");
        Scenario.Advance(5);
        Assert.Equal(["Firing a,b"], Received("pager"));

        Scenario.Acknowledge("a2");
        Scenario.Advance(1).Restart(TimeSpan.FromSeconds(5), snapshot: true).Advance(5).Acknowledge("a2", undo: true);
        Scenario.Advance(1);

        Assert.Equal(["Firing a,b", "Acknowledged a,b", "Firing b"], Received("pager"));
        Assert.Equal([false, false, true], AttemptsFor("pager").Select(attempt => attempt.Notification.Reopens));
        Assert.Equal(["Firing a,b"], Received("chat"));
    }
}
