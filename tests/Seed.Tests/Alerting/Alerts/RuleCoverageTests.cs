using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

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
    [InlineData("metric = system.uptime, above = 1s", "no-data", 0, "rules.x.metric: no node reports \"system.uptime\"")]
    [InlineData("metric = shop_erors, above = 1", "no-data", 0, "shop_errors")]
    [InlineData("metric = shop_errors, above = 1, nodes = a", "no-data", 0, "none of the nodes that the rule applies to reports")]
    [InlineData("metric = cpu, above = 1", "no-data", 0, "did you mean system.cpu.utilization?")]
    public void The_status_counts_series_with_a_current_value(string rule, string state, int series, string warning)
    {
        var scenario = new AlertScenario($"rules.x {{ {rule} }}").AddNodes("a", "b", "c", "shop");
        scenario.SetDiskUsage("b", double.NaN).SetOnlyMetric("shop", MetricDescriptor.Of("shop_errors", "", MetricKind.Gauge, 0), 0);
        scenario.Advance(2).ReloadRules($"rules.x {{ {rule} }}").Advance(3).SetNodeState("c", AvailabilityUnknown);

        var status = new RuleCoverage(scenario.Evaluator, scenario.Rules.Rules).GetStatus().Rules["x"];

        Assert.Equal((state, series, warning.Length > 0), (status.State, status.Series, status.Warning.Length > 0));
        Assert.Contains(warning, status.Warning);
    }

    [Theory]
    [InlineData("filesystem-full", "attributes.mountpoint = /svr", true)]
    [InlineData("filesystem-full", "attributes.mountpoint = /var", false)]
    [InlineData("memory-full", "above = 80%", false)]
    [InlineData("haproxy-server-down", "attributes.backend = shop", false)]
    public void Attributes_that_leave_a_default_rule_without_series_are_reported(string name, string change, bool hasWarning)
    {
        var scenario = new AlertScenario(DefaultRules.RuleSet).AddNodes("a").Advance(2);
        var rule = StoredRuleReader.ReadRule(name, HoconReader.Read(change, name)).Rule!;

        var query = RuleStatusReader.CreateValidationQuery([rule]);
        var warnings = query is null
            ? []
            : RuleStatusReader.GetWarnings((RuleStatusList)RuleStatusReader.Read(query, scenario.Evaluator, scenario.WallMs));

        Assert.Equal(hasWarning, warnings.Any());
    }
}
