using ClusterMonitor.Seed.Alerting.Alerts.Conditions;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class LogRuleTests
{
    private const string Upstream = "\nrules.upstream { log = \"!timed out\", in = nginx.service, more-than = 10 }\n";
    private static readonly CollectorError NoHelper = CreateError(LogRuleMetrics.NoHelperReason);
    private static readonly CollectorError NotAllowed = CreateError("not allowed");

    private static readonly string DefaultRules = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"));
    private static readonly MetricDescriptor Uptime = MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, 0);

    private static readonly MetricDescriptor Matches = LogRuleMetrics.Describe(
        new LogWatch { Rule = "upstream", Pattern = "!timed out", Source = "nginx.service", WindowSeconds = 300 });

    [Fact]
    public void Notifies_once_across_restarts_of_the_agent_and_the_seed()
    {
        var scenario = AlertScenario.WithOpsRoute(Upstream + "rules.upstream.overrides.b.more-than = 50").AddNodes("a", "b");
        scenario.SetOnlyMetric("a", Matches, 11).SetOnlyMetric("b", Matches, 50).Advance(5);
        var alert = Assert.Single(scenario.EngineState.OpenAlerts.Values);
        Assert.Equal("a: 11 lines matching \"!timed out\" in nginx.service within 5m", alert.Text);

        scenario.SetOnlyMetric("a", Matches, MetricValue.Missing).Advance(120).Sweep();
        Assert.Equal(AlertState.Unknown, scenario.GetAlert(alert.Id).State);
        scenario.SetOnlyMetric("a", Uptime, 1).Advance(5).Restart(TimeSpan.FromSeconds(5)).SetOnlyMetric("a", Matches, 12).Advance(60);
        Assert.Single(scenario.Notifications);

        scenario.SetOnlyMetric("a", Matches, 10).Advance(5);
        Assert.Empty(scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void Updates_the_count_of_a_firing_alert_without_notifying_again()
    {
        var scenario = AlertScenario.WithOpsRoute(Upstream).AddNodes("a").SetOnlyMetric("a", Matches, 11).Advance(5);

        scenario.SetOnlyMetric("a", Matches, 480).Advance(600);

        var alert = Assert.Single(scenario.EngineState.OpenAlerts.Values);
        Assert.Equal(("a: 480 lines matching \"!timed out\" in nginx.service within 5m", 480.0), (alert.Text, alert.Value));
        Assert.Single(scenario.Notifications);
    }

    [Theory]
    [InlineData(true, "not allowed")]
    [InlineData(false, "the agent has not started the rule")]
    public void A_rule_that_cannot_be_evaluated_raises_one_alert_with_the_reason(bool isSupported, string reason)
    {
        var scenario = new AlertScenario(DefaultRules + Upstream).AddNodes("a");
        scenario.SetOnlyMetric("a", isSupported ? Matches : Uptime, MetricValue.Missing)
            .SetFailingCollectors(isSupported ? [NotAllowed] : []).Advance(40);
        Assert.Equal($"a: log rule upstream cannot be evaluated: {reason}", Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);

        scenario.SetOnlyMetric("a", Matches, 0).SetFailingCollectors().Advance(20);
        Assert.Empty(scenario.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData("", new string[0])]
    [InlineData("nodes = \"!db-*\"", new string[0])]
    [InlineData("nodes = [seed-1, web-1]", new[] { "seed-1" })]
    [InlineData("overrides.seed-1.more-than = 5", new[] { "seed-1" })]
    [InlineData("nodes = \"!web-*\"", new[] { "seed-1" })]
    public void A_node_without_the_helper_is_reported_if_it_is_selected_or_no_other_node_has_the_helper(string settings, string[] expected)
    {
        var scenario = CreateFleet(settings).SetOnlyMetric("web-1", Matches, 0).Advance(60);

        Assert.Equal(expected, scenario.EngineState.OpenAlerts.Values.Select(alert => alert.Node));
    }

    [Fact]
    public void A_skipped_node_is_reported_when_the_rule_no_longer_runs_on_any_node()
    {
        var scenario = CreateFleet("").SetOnlyMetric("web-1", Matches, 0).Advance(60);
        Assert.Empty(scenario.EngineState.OpenAlerts);

        scenario.SetNodeFailingCollectors("web-1", NoHelper).SetOnlyMetric("web-1", Matches, MetricValue.Missing).Advance(60);
        Assert.Equal(["seed-1", "web-1"], scenario.EngineState.OpenAlerts.Values.Select(alert => alert.Node).Order());

        scenario.SetNodeFailingCollectors("web-1", NotAllowed).Advance(60);
        Assert.Equal("web-1", Assert.Single(scenario.EngineState.OpenAlerts.Values).Node);
    }

    [Theory]
    [InlineData("log = x", "missing key \"in\"")]
    [InlineData("log = \"a\\tb\", in = kernel", "without tabs")]
    [InlineData("log = x, in = \"/var/log/syslog\"", "file:/PATH")]
    [InlineData("log = x, in = \"file:/var/log/../x\"", "file:/PATH")]
    [InlineData("log = x, in = \"app-*\"", "without wildcards")]
    [InlineData("log = x, in = clustermonitor-seed", "can quote the rule")]
    [InlineData("log = x, in = kernel, within = 2d", "rules.r.within")]
    [InlineData("log = x, in = kernel, more-than = -1", "rules.r.more-than")]
    public void Rejects_an_invalid_rule(string body, string message) =>
        Assert.Contains(message, Assert.Throws<HoconException>(() => AlertScenario.ParseRules($"rules.r {{ {body} }}")).Message);

    [Theory]
    [InlineData("file:/var/log/shop-*.log")]
    [InlineData("container:shop-web-?")]
    public void Accepts_a_wildcard_for_files_and_containers(string source) => Assert.Equal(
        source, LogCondition.Read(new ConfigBlock(HoconReader.Read($"log = x, in = \"{source}\"", "test"), "")).Watch.Source);

    private static AlertScenario CreateFleet(string settings) =>
        new AlertScenario($"{DefaultRules}{Upstream}rules.upstream {{ {settings} }}")
            .AddNodes("seed-1", "web-1")
            .SetOnlyMetric("seed-1", Matches, MetricValue.Missing)
            .SetNodeFailingCollectors("seed-1", NoHelper);

    private static CollectorError CreateError(string reason) =>
        new("log rule upstream", reason) { Collector = CollectorNames.LogRules, Subject = "upstream", Reason = reason };
}
