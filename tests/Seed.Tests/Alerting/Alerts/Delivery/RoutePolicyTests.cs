using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts.Delivery;

public sealed class RoutePolicyTests : DeliveryTestBase
{
    private const string EscalateB = "match.node = b, receivers = chat, escalate = [ { after = 5m, receivers = pager } ]";
    private const string Warning = "rules.away.severity = warning";

    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public void Routes_that_share_a_receiver_escalate_only_their_own_alerts(string first, string second)
    {
        Start(EscalateB + " }, { receivers = chat");

        Stop(first);
        Stop(second).Advance(600);

        Assert.Equal([$"Firing {first}", $"Firing {second}"], Received("chat"));
        Assert.Equal(["Escalation b"], Received("pager"));
    }

    [Fact]
    public void A_continued_route_does_not_hide_the_escalation_of_a_later_route_to_the_same_receiver()
    {
        Start("receivers = chat, continue = on }, { " + EscalateB);

        Stop("b").Advance(600);

        Assert.Equal(["Firing b"], Received("chat"));
        Assert.Equal(["Escalation b"], Received("pager"));
    }

    [Fact]
    public void A_group_with_mixed_policies_follows_each_one_without_a_second_notification()
    {
        Start("receivers = chat");
        Stop("a", "b").Advance(10);

        Scenario.ReloadRules(CreateRules(EscalateB + ", repeat = 4m }, { receivers = chat, repeat = 10m"));
        Scenario.Restart(TimeSpan.FromSeconds(5), snapshot: true).Advance(13 * 60);
        Recover("b").Advance(5);

        Assert.Equal(["Firing a,b", "Reminder b", "Reminder b", "Reminder a,b"], Received("chat"));
        Assert.Equal(["Escalation b", "Reminder b", "Reminder b", "Resolved b"], Received("pager"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_alert_that_joins_a_group_later_gets_its_whole_escalation_delay(bool snapshot)
    {
        Start("receivers = chat, escalate = [ { after = 5m, receivers = pager } ]");
        Stop("a").Advance(20);
        Stop("b").Advance(20);
        Recover("a").Restart(TimeSpan.FromSeconds(1), snapshot);

        Scenario.Advance(270);
        Assert.Empty(Received("pager"));
        Scenario.Advance(15);
        Assert.Equal(["Escalation b"], Received("pager"));
    }

    [Fact]
    public void A_raised_severity_applies_to_an_open_alert_and_is_routed()
    {
        const string Routes = "match.severity = critical, receivers = pager }, { receivers = chat";
        Start(Routes, Warning);
        Stop("a").Advance(60);

        Scenario.ReloadRules(CreateRules(Routes)).Advance(5).Restart(TimeSpan.FromSeconds(1)).Advance(60);
        Assert.Equal(Severity.Critical, Scenario.GetAlert("a1").Severity);
        Recover("a").Advance(5);

        Assert.Equal(["Firing a", "Resolved a"], Received("chat"));
        Assert.Equal(["Firing a", "Resolved a"], Received("pager"));
    }

    [Fact]
    public void A_receiver_is_notified_once_of_a_raised_severity_even_if_it_is_failing()
    {
        Start("receivers = pager", Warning);
        Stop("a").Advance(60);

        Failing["pager"] = Refused;
        Scenario.ReloadRules(CreateRules("receivers = pager")).Advance(60);
        Failing.Clear();
        Scenario.Advance(300).ReloadRules(CreateRules("receivers = pager", Warning)).Advance(300);

        var delivered = Scenario.Delivered.Where(notification => notification.Receiver == "pager");
        Assert.Equal([Severity.Warning, Severity.Critical], delivered.Select(notification => notification.Severity));
        Assert.Equal(Severity.Warning, Scenario.GetAlert("a1").Severity);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_group_of_each_notification_finds_its_alerts_while_they_are_open_and_in_the_history(bool snapshot)
    {
        Start("receivers = pager, continue = on }, { receivers = chat");
        Stop("a", "b").Advance(60);
        Stop("c").Advance(60);
        AssertLinksFindTheirAlerts();

        Recover("a", "b", "c").Advance(60).Restart(TimeSpan.FromMinutes(1), snapshot);

        Assert.Empty(Scenario.EngineState.Notifications.Groups);
        AssertLinksFindTheirAlerts();
        Assert.Equal("all alerts in i1 are already resolved", Assert.IsType<QueryRefused>(Scenario.Acknowledge("i1")).Text);
    }

    [Fact]
    public void The_link_of_a_summary_lists_its_alerts()
    {
        Start("receivers = chat");
        Stop("a", "b", "c");
        Recover("a", "b", "c");

        var summary = new NotificationPlanned { Kind = (int)NotificationKind.Resolved, Alerts = { "a1", "a3" } };

        Assert.Equal("/alerts?id=a1,a3", NotificationBuilder.Build(summary, Scenario.EngineState, "/").Link);
        Assert.Equal(["a1", "a3"], Query(new AlertsQuery { Id = "a1,a3" }));
    }

    private void AssertLinksFindTheirAlerts() => Assert.All(Scenario.Delivered, notification =>
    {
        var named = notification.Alerts.Select(alert => alert.Id).Order();
        Assert.Equal(named, Query(new AlertsQuery { Id = notification.GroupId }));
        Assert.Equal(named, Query(new AlertsQuery { Filter = notification.GroupId, ToMs = long.MaxValue }));
    });

    private IEnumerable<string> Query(AlertsQuery query) =>
        Assert.IsType<AlertsResponse>(AlertHistoryQuery.Execute(query, Scenario.GetSuppressions())).Alerts.Select(alert => alert.Id)
            .Order();
}
