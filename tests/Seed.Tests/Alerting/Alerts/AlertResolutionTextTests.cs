using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Verifies that a resolved notification describes the current state instead of the original problem.</summary>
public sealed class AlertResolutionTextTests
{
    private const string Rules = AlertScenario.Receivers + """
        rules {
          away { state = [unreachable, down], text = "{node} is gone!" }
          disk { metric = system.filesystem.utilization, above = 90%, text = "{node}: {mountpoint} is full" }
        }
        routes = [ { receivers = ops } ]
        """;

    [Fact]
    public void Default_title_states_that_a_value_is_an_average()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.disk { metric = system.filesystem.utilization, above = 90%, average = 10s }");
        scenario.AddNodes("web-1").SetDiskUsage("web-1", 0.95).Advance(20);
        scenario.SetDiskUsage("web-1", 0.2).Advance(120);

        Assert.Matches(@"recovered to [\d.]+% \(10s average\)$", Assert.Single(GetResolvedTitles(scenario)));
    }

    [Fact]
    public void Default_title_reports_the_current_node_state_or_metric_value()
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1", "web-2").Advance(3).SetNodeState("web-1", AvailabilityDown)
            .SetDiskUsage("web-2", 0.95).Advance(5);
        scenario.SetNodeState("web-1", AvailabilityUp).SetDiskUsage("web-2", 0.4).Advance(40);

        Assert.Equal(
            ["resolved: web-1 is up", "resolved: web-2: space used on / recovered to 40%"],
            GetResolvedTitles(scenario).Order());
        Assert.All(scenario.EngineState.ResolvedAlerts, a => Assert.Equal("cleared", a.Ended));
    }

    [Fact]
    public void Title_names_the_series_when_it_no_longer_exists()
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1").Advance(3).SetDiskUsage("web-1", 0.95, seriesIndex: 1).Advance(5);
        Assert.Equal(
            ("mountpoint=/var", "system.filesystem.utilization"), (scenario.GetAlert("a1").Instance, scenario.GetAlert("a1").Metric));

        scenario.Unmount("web-1").Advance(100).Sweep();
        Assert.Equal(["resolved: web-1: space used on /var is no longer reported"], GetResolvedTitles(scenario));
    }

    [Fact]
    public void Rule_can_override_the_resolved_text()
    {
        var rules = Rules.Replace(" is gone!\"", " is gone!\", clear-text = \"{node} is back\"", StringComparison.Ordinal);
        var scenario = new AlertScenario(rules).AddNodes("web-1").SetNodeState("web-1", AvailabilityDown).Advance(5)
            .SetNodeState("web-1", AvailabilityUp).Advance(5);

        Assert.Equal(["resolved: web-1 is back"], GetResolvedTitles(scenario));
        Assert.Equal("RESOLVED: web-1 is back (lasted 5.5s)", NotificationTextFormatter.FormatSubject(
            NotificationBuilder.Build(scenario.Notifications[^1], scenario.EngineState)));
    }

    [Fact]
    public void Every_default_metric_rule_defines_clear_text()
    {
        var file = new RulesFile("/does/not/exist", _ => null, NotificationTestData.CreateDependencies(), StaticConfigSource.Empty);

        Assert.All(
            file.ReadOrDefault().Rules.Where(r => r.Condition is SeriesCondition),
            r => Assert.Contains("clear-text", r.Definition, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("https://monitor.example/", "https://monitor.example/alerts?id=a1")]
    public void Notification_links_to_the_alert_when_the_web_URL_is_configured(string webUrl, string expectedLink)
    {
        var scenario = new AlertScenario(Rules).AddNodes("web-1").SetNodeState("web-1", AvailabilityDown).Advance(5);

        var notification = NotificationBuilder.Build(Assert.Single(scenario.Notifications), scenario.EngineState, webUrl);

        Assert.Equal(expectedLink, notification.Link);
        var mail = ParsedMail.Parse(EmailMessageBuilder.Create(notification, "m@x.y", ["o@x.y"]));
        Assert.Equal(expectedLink.Length > 0, mail.TextBody.Contains(
            "\nDetails: https://monitor.example/alerts?id=a1\n", StringComparison.Ordinal));
        Assert.Equal(expectedLink.Length > 0, mail.HtmlBody.Contains($"<a href=\"{expectedLink}\">", StringComparison.Ordinal));
    }

    private static IEnumerable<string> GetResolvedTitles(AlertScenario scenario) =>
        scenario.Notifications.Where(p => p.Kind == (int)NotificationKind.Resolved).Select(p => p.Title);
}
