using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class InhibitedHistoryTests
{
    private readonly AlertScenario _scenario = AlertScenario.WithOpsRoute("""
        rules {
          high { metric = system.filesystem.utilization, above = 0.8, for = 20s }
          full { metric = system.filesystem.utilization, above = 0.9, for = 10s, inhibits { rules = high, same = node } }
        }
        """).AddNodes("web-1");

    [Fact]
    public void The_history_omits_an_alert_that_was_inhibited_throughout()
    {
        _scenario.SetDiskUsage("web-1", 0.95).Advance(120);
        Assert.Equal(["full"], ResolveAndListHistory());
    }

    [Fact]
    public void The_history_keeps_an_alert_that_was_sent_before_it_was_inhibited()
    {
        _scenario.SetDiskUsage("web-1", 0.85).Advance(120).SetDiskUsage("web-1", 0.95).Advance(120);
        var open = _scenario.EngineState.OpenAlerts.Values.Select(_scenario.GetSuppressions().ToView).ToList();
        Assert.Equal((1, 2), (AlertListState.WithoutSymptoms(open).Count(), AlertListState.ForHistory(open).Count()));
        Assert.Equal(["full", "high"], ResolveAndListHistory());
    }

    private IEnumerable<string> ResolveAndListHistory()
    {
        _scenario.SetDiskUsage("web-1", 0.1).Advance(300).Restart(TimeSpan.FromSeconds(5));
        Assert.Equal(2, _scenario.EngineState.ResolvedAlerts.Count);
        return AlertListState.ForHistory(_scenario.EngineState.ResolvedAlerts).Select(alert => alert.Rule).Order();
    }
}
