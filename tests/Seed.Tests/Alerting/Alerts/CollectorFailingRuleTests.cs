using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class CollectorFailingRuleTests
{
    private static readonly CollectorError Script = new("queue.sh", "exit code 1");
    private static readonly CollectorError Pool = new("ZFS pool tank", "zpool status does not respond");

    [Fact]
    public void Each_source_notifies_when_it_fails_and_when_it_recovers()
    {
        var scenario = CreateScenario().SetFailingCollectors(Script).Advance(120);
        scenario.SetFailingCollectors(Script, Pool).Advance(120);
        scenario.SetFailingCollectors(Pool).Advance(120);
        scenario.SetFailingCollectors().Advance(120);

        Assert.Collection(
            scenario.Notifications.Select(n => n.Title),
            title => Assert.Equal($"warning: a: collector errors in {Script.Text}", title),
            title => Assert.Equal($"warning: a: collector errors in {Pool.Text}", title),
            title => Assert.StartsWith("resolved: a: no more collector errors in queue.sh", title, StringComparison.Ordinal),
            title => Assert.StartsWith("resolved: a: no more collector errors in ZFS pool tank", title, StringComparison.Ordinal));
    }

    [Fact]
    public void A_new_reason_for_the_same_source_does_not_notify_again()
    {
        var scenario = CreateScenario().SetFailingCollectors(Script).Advance(120);

        scenario.SetFailingCollectors(new CollectorError("queue.sh", "exit code 2")).Advance(120);

        Assert.Single(scenario.Notifications);
    }

    [Fact]
    public void A_seed_restart_keeps_the_alerts_of_failing_sources_and_ends_the_others()
    {
        var scenario = CreateScenario().SetFailingCollectors(Script, Pool).Advance(120);

        scenario.SetFailingCollectors(Pool).Restart(TimeSpan.FromSeconds(10)).Advance(10).Sweep().Advance(70).Sweep();

        var open = Assert.Single(scenario.EngineState.OpenAlerts.Values);
        Assert.Equal((AlertState.Firing, "source=ZFS pool tank"), (open.State, open.Instance));
        Assert.Equal(2, scenario.Journal.OfType<AlertFired>().Count());
    }

    [Fact]
    public void A_threshold_tolerates_that_many_errors_per_node()
    {
        var scenario = AlertScenario.WithOpsRoute("rules.x { metric = monitor.collector.failing, above = 1 }").AddNodes("a");

        Assert.Empty(scenario.SetFailingCollectors(Script).Advance(60).EngineState.OpenAlerts);
        Assert.Equal(2, scenario.SetFailingCollectors(Script, Pool).Advance(60).EngineState.OpenAlerts.Count);
    }

    [Fact]
    public void Sources_beyond_the_limit_share_one_alert()
    {
        var errors = Enumerable.Range(1, 52).Select(n => new CollectorError($"s{n}", "failed"));
        var scenario = CreateScenario().SetFailingCollectors([.. errors]).Advance(60);

        var alerts = scenario.EngineState.OpenAlerts.Values.ToList();
        Assert.Equal(51, alerts.Count);
        Assert.Contains(alerts, alert => alert.Text == "a: collector errors in s51 (failed), s52 (failed)");
        Assert.Empty(scenario.SetFailingCollectors().Advance(60).EngineState.OpenAlerts);
    }

    [Fact]
    public void Collector_errors_wait_while_a_disk_is_stalled()
    {
        var stalled = MetricDescriptor.Of("hw.status", "1", MetricKind.Gauge, 0, ("type", "disk"), ("device", "sda"), ("state", "stalled"));
        var scenario = CreateScenario().SetOnlyMetric("a", stalled, 1).SetFailingCollectors(Script, Pool).Advance(300);
        Assert.Contains("disk sda has stopped", Assert.Single(scenario.Notifications).Title, StringComparison.Ordinal);

        scenario.SetOnlyMetric("a", stalled, 0).SetFailingCollectors(Script).Advance(300);

        var firing = scenario.Notifications.Where(n => (NotificationKind)n.Kind == NotificationKind.Firing).Skip(1);
        Assert.Equal($"warning: a: collector errors in {Script.Text}", Assert.Single(firing).Title);
    }

    [Theory]
    [InlineData("clustermonitor-helper@12-345-999.service", 0)]
    [InlineData("nginx.service", 1)]
    public void A_failed_helper_request_is_not_also_reported_as_a_failed_unit(string unit, int expected)
    {
        var metric = MetricDescriptor.Of("systemd.unit.failed", "1", MetricKind.Gauge, 0, ("unit", unit));

        Assert.Equal(expected, CreateScenario().SetOnlyMetric("a", metric, 1).Advance(60).Notifications.Count);
    }

    private static AlertScenario CreateScenario()
    {
        var rules = AlertScenario.ParseRules(AlertScenario.Receivers + AlertScenario.Routes) with { Rules = DefaultRules.RuleSet.Rules };
        return new AlertScenario(rules).AddNodes("a");
    }
}
