using ClusterMonitor.Seed.Tests.Alerting.Checks;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class DeviceAlertTests
{
    private const string Rules = "rules { battery { metric = hw.status, above = 0 }, port { metric = hw.network.up, below = 1 } }";

    private static readonly string Id = DeviceNode.GetId("ups-1");

    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute(Rules).AddNode(Id);

    [Theory]
    [InlineData("hw.status", 1, 0)]
    [InlineData("hw.network.up", 0, 1)]
    public void Alert_stays_open_while_its_MIB_is_unreadable(string metric, long failing, long healthy)
    {
        Report(metric, failing);
        Report(metric, MetricValue.Missing);
        Report("system.uptime", 1);
        _scenario.Restart(TimeSpan.FromMinutes(1));
        Report("system.uptime", 1);
        Assert.Equal("a1", Assert.Single(_scenario.EngineState.OpenAlerts.Keys));

        Report(metric, healthy);
        Assert.Empty(_scenario.EngineState.OpenAlerts);
    }

    [Theory]
    [InlineData("ups-mib", 0)]
    [InlineData("Printer-MIB", 1)]
    public void Excluding_a_MIB_resolves_only_its_alerts(string mib, int expectedOpenAlerts)
    {
        Report("hw.status", 1);
        var checks = new ChecksScenario($"ups-1 {{ snmp = ups.example, community = public, exclude-mibs = {mib} }}", "a");
        _scenario.Apply(checks.Engine.Checks["ups-1"].ToStatusChange(_scenario.WallMs));
        Report("system.uptime", 1);
        Assert.Equal(expectedOpenAlerts, _scenario.EngineState.OpenAlerts.Count);
    }

    [Fact]
    public void Disabling_the_only_port_resolves_its_alert()
    {
        Report("hw.network.up", 0);
        Report("system.network.io", 1);
        Assert.EndsWith("is no longer reported", _scenario.GetAlert("a1").Ended, StringComparison.Ordinal);
    }

    private void Report(string metric, long value) => _scenario
        .SetOnlyMetric(Id, MetricDescriptor.Of(metric, "1", MetricKind.Gauge, 0, ("device", "a")), value)
        .Advance(5).Sweep().Advance(70).Sweep();
}
