using ClusterMonitor.Seed.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class RuleCoverageTests
{
    private const string Disk = "metric = system.filesystem.utilization, above = 90%";

    [Theory]
    [InlineData(Disk, "ok", 3, "")]
    [InlineData("state = down", "ok", 3, "")]
    [InlineData("service = down", "no-data", 0, "")]
    [InlineData(Disk + ", average = 5m", "waiting", 0, "")]
    [InlineData(Disk + ", nodes = c", "no-data", 0, "")]
    [InlineData(Disk + ", attributes.mountpoint = /srv", "no-data", 0, "system.filesystem.utilization matches mountpoint=/srv")]
    [InlineData("metric = system.uptime, above = 1", "no-data", 0, "rules.x.metric: no node reports \"system.uptime\"")]
    [InlineData("metric = shop_erors, above = 1", "no-data", 0, "shop_errors")]
    [InlineData("metric = shop_errors, above = 1, nodes = a", "no-data", 0, "none of the nodes that the rule applies to reports")]
    [InlineData("metric = cpu, above = 1", "no-data", 0, "did you mean system.cpu.utilization?")]
    public void The_status_counts_series_with_a_current_value(string rule, string state, int series, string warning)
    {
        var scenario = new AlertScenario($"rules.x {{ {rule} }}").AddNodes("a", "b", "c", "shop");
        scenario.SetDiskUsage("b", double.NaN).SetOnlyMetric("shop", MetricDescriptor.Of("shop_errors", "", MetricKind.Gauge, 0), 0);
        scenario.Advance(5).SetNodeState("c", AvailabilityUnknown);

        var status = new RuleCoverage(scenario.Evaluator.Nodes, scenario.Evaluator.QueryRules).GetStatus(scenario.Rules.Rules).Rules["x"];

        Assert.Equal((state, series, warning.Length > 0), (status.State, status.Series, status.Warning.Length > 0));
        Assert.Contains(warning, status.Warning);
    }
}
