namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

/// <summary>Tests rule evaluation for rates, absent metrics, sums, trends and rule changes.</summary>
public sealed class EvaluationTests
{
    [Fact]
    public void New_rule_fires_for_a_node_that_is_already_in_the_matching_state()
    {
        var scenario = AlertScenario.WithOpsRoute("").AddNodes("a").SetNodeState("a", AvailabilityLeft).Advance(60);
        Assert.Empty(scenario.EngineState.OpenAlerts);
        scenario.ReloadRules("rules.gone { state = left, for = 30s }").Advance(1);
        Assert.Equal("gone", scenario.GetAlert("a1").Rule);
    }

    [Fact]
    public void Default_text_of_an_absent_rule_includes_the_attributes()
    {
        var scenario = AlertScenario.WithOpsRoute(
            "rules.x { metric = container.cpu.time, attributes { container = \"web{1}\" }, absent = on }");
        Assert.Equal("a is not reporting container.cpu.time (container=web{1})", scenario.AddNodes("a").Advance(3).GetAlert("a1").Text);
    }

    [Fact]
    public void Compares_a_counter_by_its_rate()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.errors { metric = system.network.errors, above = 5, clear = 1 }").AddNodes("x")
            .Advance(3);
        scenario.AddNetworkErrors("x", 3).Advance(1).AddNetworkErrors("x", 3).Advance(3);
        Assert.Empty(scenario.EngineState.OpenAlerts);
        scenario.AddNetworkErrors("x", 20).Advance(1);
        Assert.Equal("eth0", Assert.Single(scenario.EngineState.OpenAlerts.Values).Attributes["device"]);
        scenario.Advance(2);
        Assert.Empty(scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void Absent_rule_fires_for_a_missing_value_or_series_but_not_a_first_counter_sample()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.gone { metric = system.filesystem.utilization, attributes { mountpoint = "/" }, absent = on, for = 3s }
            rules.never { metric = no.such.metric, absent = on, for = 3s }
            rules.errors { metric = system.network.errors, absent = on }
            """).AddNodes("x").Advance(10);
        Assert.Equal(["never"], scenario.EngineState.OpenAlerts.Values.Select(a => a.Rule));
        scenario.SetDiskUsage("x", double.NaN).Advance(6);
        Assert.Equal(["gone", "never"], scenario.EngineState.OpenAlerts.Values.Select(a => a.Rule).Order());
    }

    [Fact]
    public void Failed_collectors_fire_an_alert_that_lists_their_names()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.blind { metric = monitor.collectors.failed, above = 0, for = 2s, text = "{node}: {collectors}" }
            """).AddNodes("x").Advance(5);
        Assert.Empty(scenario.EngineState.OpenAlerts);
        scenario.SetFailingCollectors(new("disk", "denied"), new("psi", "missing")).Advance(4);
        Assert.Equal("x: disk (denied), psi (missing)", Assert.Single(scenario.EngineState.OpenAlerts.Values).Text);
        scenario.SetFailingCollectors().Advance(4);
        Assert.Empty(scenario.EngineState.OpenAlerts);
    }

    [Fact]
    public void Sum_rule_produces_a_single_alert_instance()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.both { metric = system.filesystem.utilization, sum = on, above = 90% }")
            .AddNodes("x");
        scenario.SetDiskUsage("x", 0.5).SetDiskUsage("x", 0.6, seriesIndex: 1).Advance(5);
        Assert.Equal("", Assert.Single(scenario.EngineState.OpenAlerts.Values).Instance);
    }

    [Fact]
    public void Trend_rule_fires_with_the_predicted_time_until_full()
    {
        var scenario = AlertScenario.WithOpsRoute("""
            rules.soon { metric = system.filesystem.utilization, attributes { mountpoint = "/" }, reaches = 100%, within = 24h
                         over = 1h, for = 1m, text = "{mountpoint} {trend}" }
            """).AddNodes("x");
        for (var i = 0; i < 60; i++)
        {
            scenario.SetDiskUsage("x", 0.5 + (i * 0.001)).Advance(30, stepMs: 1000);
        }

        var alert = Assert.Single(scenario.EngineState.OpenAlerts.Values);
        Assert.StartsWith("/ full in ", alert.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Trend_rule_ignores_a_single_step()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.soon { metric = system.filesystem.utilization, reaches = 100%, over = 1h }");

        scenario.AddNodes("x").Advance(3_600, stepMs: 1000).SetDiskUsage("x", 0.8).Advance(1_800, stepMs: 1000);

        Assert.Empty(scenario.Notifications);
    }

    [Fact]
    public void Changed_rule_keeps_its_pending_time_and_applies_only_to_matching_nodes()
    {
        const string RuleTemplate =
            "rules.disk {{ metric = system.filesystem.utilization, above = {0}, for = 10s, nodes {{ name = \"x*\" }} }}";
        string FormatRule(string threshold) => string.Format(CultureInfo.InvariantCulture, RuleTemplate, threshold);
        var scenario = AlertScenario.WithOpsRoute(FormatRule("90%")).AddNodes("x1", "y1").SetDiskUsage("x1", 0.95).SetDiskUsage("y1", 0.95)
            .Advance(8);
        scenario.ReloadRules(AlertScenario.Receivers + FormatRule("80%") + AlertScenario.Routes).Advance(4);
        Assert.Equal(["x1"], scenario.EngineState.OpenAlerts.Values.Select(a => a.Node));
    }

    [Fact]
    public void Pending_time_of_a_state_rule_includes_seed_downtime()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.away { state = down, for = 10m }").AddNodes("x")
            .SetNodeState("x", AvailabilityDown);
        scenario.Advance(300, stepMs: 1000).Restart(TimeSpan.FromMinutes(4)).Advance(65, stepMs: 1000);
        Assert.Single(scenario.Notifications);
    }
}
