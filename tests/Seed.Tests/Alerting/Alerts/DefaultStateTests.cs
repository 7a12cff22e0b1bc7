using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class DefaultStateTests
{
    private static readonly (MetricDescriptor Metric, long Value)[] Series =
    [
        Create(MetricStates.CpuMetric, 69, "user"),
        Create(MetricStates.CpuMetric, 24, "system"),
        Create(MetricStates.CpuMetric, 4, "idle"),
        Create(MetricStates.CpuMetric, 3, "iowait"),
        Create(MetricStates.CpuMetric, 90, "user", ("cpu", "0")),
        Create("system.memory.usage", 30, "used"),
        Create("system.memory.usage", 70, "free"),
        Create("postgresql.connections.count", 10, "active", ("application", "db")),
        Create("postgresql.connections.count", 25, "idle", ("application", "db")),
        Create("haproxy.backend.servers", 2, "up", ("application", "lb"), ("backend", "web")),
        Create("haproxy.backend.servers", 1, "down", ("application", "lb"), ("backend", "web")),
    ];

    [Theory]
    [InlineData(MetricStates.CpuMetric, "", 0.93)]
    [InlineData("system.memory.usage", "state=used", 0.3)]
    [InlineData("postgresql.connections.count", "application=db", 0.35)]
    [InlineData("haproxy.backend.servers", "application=lb,backend=web,state=up", 0.02)]
    public void A_rule_without_attributes_tests_the_same_value_as_a_chart(string metric, string instance, double value)
    {
        var alert = Assert.Single(Evaluate($"metric = {metric}"));
        Assert.Equal((instance, value), (alert.Instance, alert.Value));

        var attributes = alert.Attributes.Where(a => a.Key != "state").ToDictionary();
        var selector = new MetricSelector { Metric = metric, Attributes = { attributes } };
        var columns = SelectorResolver.ResolveColumns(new MetricSchema(Series.Select(s => s.Metric)), selector);
        Assert.Equal(value, columns.Sum(column => Series[column].Value) / 100.0);
    }

    [Fact]
    public void A_rule_with_attributes_tests_every_state_and_gets_a_warning()
    {
        const string Selection = "metric = system.cpu.utilization, attributes.cpu = \"\"";

        Assert.Equal(["idle", "iowait", "system", "user"], Evaluate(Selection).Select(a => a.Attributes["state"]).Order());
        Assert.Contains(
            "no state is selected",
            Assert.Single(StoredRuleReader.ReadRule("x", HoconReader.Read(Selection + ", above = 80%", "x")).Warnings).Text);
    }

    private static List<AlertInfo> Evaluate(string selection) =>
    [
        .. new AlertScenario($"rules.x {{ {selection}, above = 0 }}").AddNodes("a").SetMetrics("a", Series).Advance(2)
            .EngineState.OpenAlerts.Values,
    ];

    private static (MetricDescriptor, long) Create(string name, long value, string state, params (string, string)[] attributes) =>
        (MetricDescriptor.Of(name, "", MetricKind.Gauge, -2, [.. attributes, ("state", state)]), value);
}
