using System.Text.Json.Nodes;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Formatting;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertHistoryTests
{
    private const string Rule = """
        rules.x { metric = system.filesystem.utilization, above = 90%, for = 10s, clear-for = 1m }
        rules.x { text = "{node} is {value} full", clear-text = "{node} has space" }

        """;

    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(Rule).AddNodes("a", "b").SetDiskUsage("a", 0.95);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_resolved_alert_keeps_its_receivers_and_both_texts_after_a_restart(bool snapshot)
    {
        Recover().Restart(TimeSpan.FromHours(1), snapshot);

        var query = new AlertsQuery { ToMs = long.MaxValue, Filter = "full" };
        var alert = Assert.Single(((AlertsResponse)AlertHistoryQuery.Execute(query, _scenario.GetSuppressions())).Alerts);

        Assert.Equal(["ops"], alert.Notified);
        Assert.Equal(("a is 95% full", "a has space"), (alert.FiredText, alert.Text));
    }

    [Fact]
    public void Only_an_alert_with_recorded_receivers_says_that_nobody_was_notified()
    {
        _scenario.AddMute(TimeSpan.FromHours(1), rule: "x");
        var alert = Recover().GetAlert("a1");
        Assert.Equal("not sent: muted by ann (s1)", AlertFormatter.FormatReceivers(alert));
        Assert.Equal("no notifications sent", AlertFormatter.FormatReceivers(new AlertInfo(alert) { SuppressionReason = "" }));
        Assert.Null(new AlertDto(alert).ToldUnknown);

        var upgraded = new AlertsState();
        upgraded.Load(new AlertsSnapshot { Alerts = { new AlertInfo(alert) { ReceiversRecorded = false } } }, _scenario.Now);
        Assert.Equal("receivers not recorded", AlertFormatter.FormatReceivers(upgraded.Find("a1")!));
        Assert.True(new AlertDto(upgraded.Find("a1")!).ToldUnknown);
    }

    [Fact]
    public void A_summary_after_quiet_hours_adds_its_receiver()
    {
        var summary =
            new NotificationPlanned { Key = "quiet/1", Receiver = "boss", Kind = (int)NotificationKind.Resolved, Alerts = { "a1" } };
        Recover().Lifecycle.Emit(summary, _scenario.Now);
        Assert.Equal(["ops"], _scenario.GetView("a1").Notified);

        Assert.Equal(["boss", "ops"], _scenario.Advance(1).GetView("a1").Notified);
    }

    [Fact]
    public void A_recovery_says_how_long_the_condition_was_true()
    {
        var notification = NotificationBuilder.Build(Recover().Notifications[^1], _scenario.EngineState);

        Assert.Equal("RESOLVED: a has space (lasted 5m)", ChatMessageFormatter.Format(notification, 1_000));
        Assert.Contains("(lasted 5m)", ChatMessageFormatter.FormatWithoutSubject(notification, 1_000), StringComparison.Ordinal);
        Assert.Matches(@"^.{145}\.\.\. \(lasted 5m\)$", SmsFormatter.Format(notification with { Title = new string('x', 300) }, 160));
        Assert.Equal(300, (double)JsonNode.Parse(NotificationJsonSerializer.Serialize(notification))!["alerts"]![0]!["duration_seconds"]!);
    }

    [Fact]
    public void The_start_and_end_of_a_recovery_match_its_duration()
    {
        var notification = NotificationBuilder.Build(Recover().Notifications[^1], _scenario.EngineState);

        Assert.Contains(
            "(lasted 5m)\n  resolved, started 2023-11-14 22:13:21 UTC, ended 2023-11-14 22:18:21 UTC,",
            NotificationTextFormatter.FormatBody(notification, maxAlerts: 1),
            StringComparison.Ordinal);
        Assert.Equal(300_000, AlertFormatter.GetListedDurationMs(notification.Alerts[0]));
    }

    [Theory]
    [InlineData(0, "RESOLVED: a has space (lasted up to 1h 05m)")]
    [InlineData(60, "RESOLVED: a has space (lasted 1h 06m)")]
    public void The_duration_is_an_upper_bound_if_the_problem_ended_while_the_seed_was_offline(int secondsAfterRestart, string expected)
    {
        _scenario.Advance(300).Restart(TimeSpan.FromHours(1)).Advance(secondsAfterRestart).SetDiskUsage("a", 0.1).Advance(120);

        var notification = NotificationBuilder.Build(_scenario.Notifications[^1], _scenario.EngineState);

        Assert.Equal(expected, ChatMessageFormatter.Format(notification, 1_000));
    }

    [Theory]
    [InlineData("monitor.reboot.downtime", "", null)]
    [InlineData("monitor.seed.problems", "monitoring gap", null)]
    [InlineData("monitor.seed.problems", "load-shedding", 600_000L)]
    public void The_lifetime_of_a_notice_is_not_reported_as_a_duration(string metric, string source, long? expectedMs)
    {
        var alert = new AlertInfo { Metric = metric, Attributes = { ["source"] = source }, SinceMs = 1_000, ResolvedMs = 601_000 };

        Assert.Equal(expectedMs, AlertFormatter.GetDurationMs(alert));
    }

    [Fact]
    public void The_recovery_of_a_group_has_the_duration_of_each_alert()
    {
        _scenario.SetDiskUsage("b", 0.95).Advance(290).SetDiskUsage("b", 0.1).Advance(10).SetDiskUsage("a", 0.1).Advance(120);

        var notification = NotificationBuilder.Build(_scenario.Notifications[^1], _scenario.EngineState);

        Assert.Matches(@"lasted up to 5m.\n.*lasted 5m.\n.*lasted 4m 50s", ChatMessageFormatter.Format(notification, 1_000));
    }

    [Fact]
    public void A_notification_during_the_recovery_shows_the_value_that_fired()
    {
        _scenario.AddMute(TimeSpan.FromSeconds(40), rule: "x");
        _scenario.Advance(20).SetDiskUsage("a", 0.1).Advance(30);

        var notification = NotificationBuilder.Build(Assert.Single(_scenario.Notifications), _scenario.EngineState);

        Assert.Equal("warning: a is 95% full (recovering)", notification.Title);
        Assert.Equal("a is 95% full (recovering)", notification.Alerts[0].Text);
    }

    [Fact]
    public void A_text_that_looks_like_a_note_is_still_updated()
    {
        var scenario = AlertScenario.WithOpsRoute(Rule + """rules.x.text = "x (flapping: fired at {value}) (as of now)" """).AddNodes("a");

        scenario.SetDiskUsage("a", 0.95).Advance(20).SetDiskUsage("a", 0.97).Advance(10).SetNodeState("a", AvailabilityDown).Advance(10);

        Assert.StartsWith("x (flapping: fired at 97%) (as of now) (as of 2023", scenario.GetAlert("a1").Text, StringComparison.Ordinal);
    }

    private AlertScenario Recover() => _scenario.Advance(300).SetDiskUsage("a", 0.1).Advance(120);
}
