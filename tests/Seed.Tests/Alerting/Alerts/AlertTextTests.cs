using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertTextTests
{
    private const string DiskRule = "rules.x { metric = system.filesystem.utilization, above = 90%, clear-for = 1m }\n";

    [Theory]
    [InlineData("")]
    [InlineData(", sum = on")]
    public void The_text_names_the_attributes_that_the_rule_selects(string settings)
    {
        var scenario = AlertScenario.WithOpsRoute($$"""
            rules.x { metric = system.filesystem.usage, attributes { state = free, mountpoint = "/srv" }, below = 20GiB{{settings}} }
            """);
        var free = MetricDescriptor.Of("system.filesystem.usage", "By", MetricKind.Gauge, 0, ("mountpoint", "/srv"), ("state", "free"));

        var alert = scenario.AddNodes("db-1").SetOnlyMetric("db-1", free, 0).Advance(2).GetAlert("a1");

        Assert.Equal(("db-1: space free on /srv is 0 B (threshold 20.0 GiB)", ""), (alert.Text, alert.Instance));
    }

    /// <summary>A pending alert has the same text as a firing one, and an override can change either delay.</summary>
    [Fact]
    public void No_default_rule_states_a_fixed_duration()
    {
        var texts = File.ReadLines(Path.Combine(RepositoryPaths.Root, "hocon", "rules.conf"))
            .Where(line => line.Contains("text = ", StringComparison.Ordinal) && !line.TrimStart().StartsWith('#'))
            .ToList();

        Assert.NotEmpty(texts);
        Assert.All(texts, text => Assert.DoesNotMatch(@"\b(\d+ ?[smhd]|(second|minute|hour|day|week|month)s?)\b", text));
    }

    [Fact]
    public void An_outage_names_the_title_and_the_URL_of_its_check()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.x.service = down");
        scenario.Apply(CreateCheck(AvailabilityDown));

        var alert = scenario.Advance(10).GetAlert("a1");

        var notification = NotificationBuilder.Build(scenario.Notifications[0], scenario.EngineState);
        var line = NotificationTextFormatter.FormatAlertLine(notification, alert);
        Assert.Equal("官网首页 is down: status 502 (https://shop.example/)", line);
        Assert.Equal("check-21", alert.Node);
    }

    [Fact]
    public void A_slow_site_is_the_subject_of_the_alerts_of_all_its_locations()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.slow { metric = check.duration, above = 1s }").AddNodes("a", "b");
        var duration = MetricDescriptor.Of("check.duration", "s", MetricKind.Gauge, -3, ("check", "check-21"), ("phase", "all"));
        scenario.Apply(CreateCheck(AvailabilityUp));

        scenario.SetOnlyMetric("a", duration, 1_500).SetOnlyMetric("b", duration, 1_500).Advance(3);

        Assert.Matches(@"^response time of 官网首页 from a is 1.5s .* \(https://shop.example/\)$", scenario.GetAlert("a1").Text);
        Assert.Equal("warning: slow on 官网首页 (2 firing)", Assert.Single(scenario.Notifications).Title);
    }

    [Fact]
    public void The_value_follows_the_samples_and_an_unchanged_value_is_not_journaled()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("a").SetDiskUsage("a", 0.92).Advance(2);

        var alert = scenario.SetDiskUsage("a", 0.96).Advance(7).GetAlert("a1");
        Assert.Equal("a: space used on / is 96% (threshold 90%)", alert.Text);
        Assert.Equal("a: space used on / is 92% (threshold 90%)", alert.FiredText);
        Assert.Equal(scenario.Journal.Count, scenario.Advance(60).Journal.Count);

        alert = scenario.SetDiskUsage("a", 0.35).Advance(7).GetAlert("a1");
        Assert.Equal("a: space used on / is 35% (threshold 90%) (recovering)", alert.Text);
        Assert.Single(scenario.Notifications);
    }

    [Fact]
    public void Emptying_a_full_disk_sends_no_warning_that_it_is_nearly_full()
    {
        var rules = AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules };
        var scenario = new AlertScenario(rules).AddNodes("a").SetDiskUsage("a", 1).Advance(120);
        Assert.Equal(2, scenario.EngineState.OpenAlerts.Count);

        scenario.SetDiskUsage("a", 0.1).Advance(120);

        Assert.Equal(["critical", "resolved"], scenario.Notifications.Select(n => n.Title.Split(':')[0]).Distinct());
    }

    [Fact]
    public void A_steady_value_that_is_no_longer_measured_has_the_time_of_its_last_sample()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("a").SetDiskUsage("a", 0.92).Advance(600);

        scenario.SetDiskUsage("a", double.NaN).Advance(30).Restart(TimeSpan.FromHours(1)).Advance(10);

        Assert.EndsWith("(as of 2023-11-14 22:23:20 UTC)", scenario.GetAlert("a1").Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_value_of_an_event_that_has_ended_has_the_time_at_which_it_was_last_measured()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule + "rules.x.above = 0").AddNodes("a").Advance(600);

        scenario.SetDiskUsage("a", 0).Advance(30);

        Assert.EndsWith("(as of 2023-11-14 22:23:20 UTC)", scenario.GetAlert("a1").Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_time_of_a_value_from_before_a_restart_is_a_lower_bound()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule).AddNodes("a").SetDiskUsage("a", 0.92).Advance(2);

        scenario.SetNodeState("a", AvailabilityDown).Restart(TimeSpan.FromHours(1), snapshot: true).Advance(30);
        Assert.Equal("a: space used on / is 92% (threshold 90%) (as of 2023-11-14 22:13:21 UTC or later)", scenario.GetAlert("a1").Text);

        scenario.SetNodeState("a", AvailabilityUp).Advance(2);
        Assert.Equal("a: space used on / is 92% (threshold 90%)", scenario.GetAlert("a1").Text);
    }

    [Fact]
    public void The_forecast_follows_a_burst_of_writes_and_its_end()
    {
        var scenario = AlertScenario.WithOpsRoute(DiskRule + "rules.x.text = \"{trend}\"").AddNodes("a").Advance(300);
        for (var percent = 11; percent <= 91; percent += 2)
        {
            scenario.SetDiskUsage("a", percent / 100.0).Advance(1);
        }

        Assert.Matches(@"^full in 4\.\ds at the current rate$", scenario.GetAlert("a1").Text);
        Assert.Equal("not growing", scenario.Advance(30).GetAlert("a1").Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_recovery_in_a_group_is_announced_once_and_does_not_postpone_reminders(bool snapshot)
    {
        var scenario = AlertScenario.WithOpsRoute("rules.x.state = down, grouping.repeat = 2m").AddNodes("a", "b");
        scenario.SetNodeState("a", AvailabilityDown).SetNodeState("b", AvailabilityDown).Advance(60);

        scenario.SetNodeState("a", AvailabilityUp).Advance(35).Restart(TimeSpan.Zero, snapshot).Advance(35);
        scenario.SetNodeState("b", AvailabilityUp).Advance(60);

        Assert.Equal(
            ["resolved: a is up (1 other alert still open)", "still warning: b is down: simulated failure", "resolved: b is up"],
            scenario.Notifications.Skip(1).Select(notification => notification.Title));
        Assert.Equal(["i1", "", "i1", "i1"], scenario.Notifications.Select(GetIncident));
        Assert.Empty(scenario.EngineState.Notifications.Groups);

        string GetIncident(NotificationPlanned planned)
        {
            var json = NotificationJsonSerializer.Serialize(NotificationBuilder.Build(planned, scenario.EngineState));
            return (string)System.Text.Json.Nodes.JsonNode.Parse(json)!["incident"]!;
        }
    }

    [Fact]
    public void An_on_call_incident_stays_open_until_its_last_alert_resolves()
    {
        const string Receiver = "pager { type = pagerduty, key = \"env:KEY\" }";
        var channels = NotificationTestData.ParseReceivers(Receiver, new(TimeProvider.System, _ => "key"));
        var rules = AlertScenario.ParseRules($"receivers.{Receiver}, rules.x.state = down") with { Channels = channels };
        var scenario = new AlertScenario(rules).AddNodes("a", "b");
        scenario.SetNodeState("a", AvailabilityDown).SetNodeState("b", AvailabilityDown).Advance(5);

        Assert.Single(scenario.SetNodeState("a", AvailabilityUp).Advance(60).Notifications);
        Assert.Equal(2, scenario.SetNodeState("b", AvailabilityUp).Advance(5).Notifications[1].Alerts.Count);
    }

    private static CheckStatusChanged CreateCheck(AvailabilityState state) =>
        new("check-21", new Dictionary<string, string>(), "", new NodeStatus { State = state, Reason = "status 502" })
        {
            Title = "官网首页",
            Target = "https://shop.example/",
        };
}
