using ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Covers series that stay in the schema without a value.</summary>
public sealed class MissingValueTests
{
    [Theory]
    [InlineData("container.memory.working_set", "container", "", "container hog is no longer running")]
    [InlineData("container.memory.working_set", "container", ", average = 10m", "container hog is no longer running")]
    [InlineData("systemd.unit.memory.working_set", "unit", "", "unit hog is no longer running")]
    [InlineData("program.memory.usage", "program", "", "program hog is no longer running")]
    [InlineData("queue_bytes", "queue", "", "queue_bytes for queue hog is no longer reported")]
    public void The_alert_of_a_stopped_workload_resolves_and_can_fire_again(string name, string attribute, string options, string reason)
    {
        var (scenario, metric) = Fire(name, attribute, options);

        scenario.SetOnlyMetric("a", metric, MetricValue.Missing).Advance(50);
        Assert.Single(scenario.EngineState.OpenAlerts);
        Assert.Equal($"a: {reason}", scenario.Advance(15).GetAlert("a1").Text);
        Assert.Empty(scenario.Advance(600).EngineState.OpenAlerts);

        Assert.Single(scenario.SetOnlyMetric("a", metric, 5).Advance(600).EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData("container.memory.working_set", "container", "containers")]
    [InlineData("container.unhealthy", "container", "container engine")]
    [InlineData("queue_bytes", "queue", "queues.sh")]
    [InlineData("hw.status", "device", "")]
    public void The_alert_of_an_unreadable_value_is_unknown_until_the_value_returns(string name, string attribute, string collector)
    {
        var (scenario, metric) = Fire(name, attribute, "");

        scenario.SetFailingCollectors(collector.Length > 0 ? [new(collector, "failed") { Collector = collector }] : []);
        scenario.SetOnlyMetric("a", metric, MetricValue.Missing).Advance(300).Sweep();
        Assert.Equal(AlertState.Unknown, scenario.GetAlert("a1").State);

        Assert.Equal(AlertState.Firing, scenario.SetOnlyMetric("a", metric, 5).Advance(2).GetAlert("a1").State);
        Assert.Single(scenario.Notifications);
    }

    [Theory]
    [InlineData("prometheus", 1, "", AlertState.Resolved)]
    [InlineData("prometheus", 0, "", AlertState.Unknown)]
    [InlineData("prometheus", 1, "login refused: HTTP 401", AlertState.Unknown)]
    [InlineData("mysql", 1, "", AlertState.Unknown)]
    public void An_alert_resolves_only_if_a_successful_scrape_lacks_its_series(string type, int up, string error, AlertState expected)
    {
        var (scenario, metric) = Fire("queue_bytes", "application", "");
        var upMetric = MetricDescriptor.Of("application.up", "1", MetricKind.Gauge, 0, ("application", "hog"), ("type", type));

        var failure = new CollectorError("hog", error) { Collector = CollectorNames.Applications, Subject = "hog" };
        scenario.SetFailingCollectors(error.Length > 0 ? [failure] : []).SetMetrics("a", (metric, MetricValue.Missing), (upMetric, up));

        Assert.Equal(expected, scenario.Advance(65).GetAlert("a1").State);
    }

    [Fact]
    public void The_alert_of_a_program_that_is_no_longer_followed_does_not_claim_a_recovery()
    {
        var (scenario, _) = Fire(ProgramMetrics.Memory, ProgramMetrics.Attribute, "");

        scenario.SetOnlyMetric("a", ProgramMetrics.DescribeMemory("other"), 0).Advance(65).Sweep();
        var alert = scenario.Advance(65).GetAlert("a1");

        Assert.Equal("a: program hog is no longer measured, so its state is unknown", alert.Text);
        Assert.Contains(alert.Text, scenario.Notifications[^1].Title, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("other", "program hog is no longer measured, so its state is unknown")]
    [InlineData("hog", "cleared")]
    public void A_query_alert_recovers_only_if_its_program_is_still_followed(string followed, string reason)
    {
        var scenario = new QueryRuleScenario("rules.x { query = \"program_memory_usage > 1e6\" }").AddNodes("web", "a");
        scenario["a"].Schema = new([ProgramMetrics.DescribeMemory("hog")]);
        scenario["a"].GetValues = () => [50];
        var alert = Assert.Single(scenario.Run(120).Alerts);

        scenario["a"].Schema = new([ProgramMetrics.DescribeMemory(followed)]);
        scenario["a"].GetValues = () => [1];

        Assert.Empty(scenario.Run(180).Alerts);
        Assert.Equal(reason, scenario.Engine.State.Find(alert.Id)!.Ended);
    }

    private static (AlertScenario Scenario, MetricDescriptor Metric) Fire(string name, string attribute, string options)
    {
        var metric = MetricDescriptor.Of(name, "By", MetricKind.Gauge, 0, (attribute, "hog"));
        var scenario = AlertScenario.WithOpsRoute($"rules.x {{ metric = {name}, above = 1{options} }}").AddNodes("a");
        Assert.Single(scenario.SetOnlyMetric("a", metric, 5).Advance(600).EngineState.OpenAlerts);
        return (scenario, metric);
    }
}
