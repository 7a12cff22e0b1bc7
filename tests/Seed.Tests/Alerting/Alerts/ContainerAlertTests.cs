using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class ContainerAlertTests
{
    [Fact]
    public void OOM_kill_inhibits_the_restart_alert_of_the_same_container_only()
    {
        var rules = AlertScenario.ParseRules(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf")));
        var inhibitor = new Inhibitor(rules, [CreateAlert("container-out-of-memory", "worker")]);
        Assert.Equal("container-out-of-memory", inhibitor.FindInhibitingAlert(CreateAlert("container-restarts", "worker")));
        Assert.Equal("", inhibitor.FindInhibitingAlert(new AlertInfo { Rule = "out-of-memory", NodeId = "a" }));
        Assert.Equal("", inhibitor.FindInhibitingAlert(CreateAlert("container-restarts", "shop")));
    }

    [Theory]
    [InlineData(2, 115)]
    [InlineData(300, 15)]
    public void Single_OOM_kill_on_the_host_fires_after_a_delay(int uptimeSeconds, int maxDelaySeconds)
    {
        var kills = MetricDescriptor.Of("system.linux.memory.oom_kills", "{process}", MetricKind.Counter, 0);
        var scenario = new AlertScenario(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"))).AddNodes("web-1");
        scenario.SetOnlyMetric("web-1", kills, 0).Advance(uptimeSeconds);

        scenario.SetOnlyMetric("web-1", kills, 1).Advance(5);
        Assert.DoesNotContain(scenario.EngineState.OpenAlerts.Values, alert => alert.FiredMs > 0);

        scenario.Advance(maxDelaySeconds - 5);
        Assert.Equal("out-of-memory", Assert.Single(scenario.EngineState.OpenAlerts.Values, alert => alert.FiredMs > 0).Rule);

        scenario.Advance(300);
        Assert.Empty(scenario.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData("container.crashed", "container", "it crashed with exit code 3", "container x is not running: it crashed with exit code 3")]
    [InlineData("container.crashed", "container", null, "container x is not running: it crashed")]
    [InlineData("systemd.unit.failed", "unit", "exit code 3", "x failed: exit code 3")]
    [InlineData("systemd.unit.failed", "unit", null, "x failed")]
    public void Failure_alert_includes_the_reason_if_the_agent_reports_one(string metric, string attribute, string? reason, string expected)
    {
        List<MetricDescriptor> series =
        [
            ReasonMetrics.ForUnit("other", ReasonMetrics.FailureFault, "exit code 9"),
            ReasonMetrics.ForContainer([("container", "x")], ReasonMetrics.OomFault, "a memory limit was reached"),
            MetricDescriptor.Of(metric, "1", MetricKind.Gauge, 0, (attribute, "x")),
        ];
        if (reason is not null)
        {
            series.Add(ReasonMetrics.ForUnit("x", ReasonMetrics.FailureFault, reason));
            series.Add(ReasonMetrics.ForContainer([("container", "x")], ReasonMetrics.FailureFault, reason));
        }

        var scenario = new AlertScenario(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"))).AddNodes("web-1");
        scenario.SetSample("web-1", new MetricSchema(series), [.. series.Select(_ => 1L)]).Advance(90);
        Assert.Equal($"web-1: {expected}", Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);
    }

    [Theory]
    [InlineData("system.linux.memory.oom_kills", null, "web-1 or one of its workloads ran out of memory: sort (user ann) was")]
    [InlineData("systemd.unit.oom_killed", "unit", "web-1: sort (user ann) in x was")]
    [InlineData("container.oom_kills", "container", "web-1: sort (user ann) in container x was")]
    public void OOM_alert_names_the_victim_even_after_the_agent_restarts(string metric, string? attribute, string expected)
    {
        var kills = MetricDescriptor.Of(metric, "1", MetricKind.Gauge, 0, attribute is null ? [] : [(attribute, "x")]);
        var victim = attribute switch
        {
            "unit" => ReasonMetrics.ForUnit("x", ReasonMetrics.OomVictimFault, "sort (user ann)"),
            "container" => ReasonMetrics.ForContainer([("container", "x")], ReasonMetrics.OomVictimFault, "sort (user ann)"),
            _ => ReasonMetrics.ForHost([], ReasonMetrics.OomVictimFault, "sort (user ann)"),
        };
        var other = ReasonMetrics.ForUnit("other", ReasonMetrics.OomVictimFault, "make (user chen)");
        var scenario = new AlertScenario(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"))).AddNodes("web-1");

        scenario.SetMetrics("web-1", (other, 1), (victim, 1), (kills, 1)).Advance(150);
        scenario.SetNodeState("web-1", AvailabilityState.AvailabilityDown).Advance(5).Sweep();
        scenario.SetNodeState("web-1", AvailabilityState.AvailabilityUp).SetMetrics("web-1", (kills, 1)).Advance(150).Sweep();

        Assert.StartsWith($"{expected} OOM-killed", Assert.Single(scenario.EngineState.OpenAlerts.Values).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Reports_an_unknown_key_in_an_inhibition_list()
    {
        var error = Assert.Throws<HoconException>(() =>
            AlertScenario.ParseRules("rules.x { metric = container.restarts, above = 0, inhibits = [ { rules = y }, { rule = z } ] }"));
        Assert.Contains("unknown key \"rules.x.inhibits[1].rule\"", error.Message);
    }

    [Fact]
    public void Crashed_container_alerts_by_default_until_it_is_started_or_removed()
    {
        var crashed = MetricDescriptor.Of("container.crashed", "1", MetricKind.Gauge, 0, ("container", "shop"));
        var scenario = new AlertScenario(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"))).AddNodes("web-1");
        scenario.SetOnlyMetric("web-1", crashed, 1).Advance(90);
        var alert = Assert.Single(scenario.EngineState.OpenAlerts);
        Assert.Equal("container-crashed", alert.Value.Rule);

        // After an agent restart, the series is absent until the first engine poll completes.
        scenario.SetOnlyMetric("web-1", MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, 0), 9000).Advance(20);
        scenario.SetOnlyMetric("web-1", crashed, 1).Advance(90);
        Assert.Equal(alert.Value.Id, Assert.Single(scenario.EngineState.OpenAlerts.Values).Id);

        scenario.SetOnlyMetric("web-1", crashed, 0).Advance(90);
        Assert.Empty(scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void Only_the_documented_absent_rule_fires_for_a_container_that_exits_without_a_crash()
    {
        var defaultRules = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "hocon/rules.conf"));
        var example = File.ReadAllText(Path.Combine(RepositoryPaths.Root, "docs/reference/containers.md"))
            .Split("```")
            .Single(block => block.Contains("\nrules.shop-down", StringComparison.Ordinal))["hocon".Length..];
        var memory = MetricDescriptor.Of("container.memory.working_set", "By", MetricKind.Gauge, 0, ("container", "shop"));
        var scenario = new AlertScenario(defaultRules + example).AddNodes("web-1").SetOnlyMetric("web-1", memory, 1 << 20).Advance(300);
        Assert.Empty(scenario.EngineState.OpenAlerts);

        scenario.SetOnlyMetric("web-1", memory, MetricValue.Missing).Advance(300);
        Assert.Equal("shop-down", Assert.Single(scenario.EngineState.OpenAlerts.Values).Rule);
    }

    private static AlertInfo CreateAlert(string rule, string container) =>
        new() { Rule = rule, NodeId = "a", Attributes = { ["container"] = container } };
}
