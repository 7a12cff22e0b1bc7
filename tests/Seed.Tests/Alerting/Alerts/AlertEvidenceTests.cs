using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class AlertEvidenceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Evidence_survives_the_resolution_of_its_alert_and_a_restart(bool fromSnapshot)
    {
        var scenario = AlertScenario.WithOpsRoute("rules { disk { metric = system.filesystem.utilization, above = 0.9 } }");
        scenario.AddNodes("web-1").SetDiskUsage("web-1", 0.95).Advance(60).SetDiskUsage("web-1", 0.1).Advance(120);
        var evidence = new AlertEvidence { AlertId = "a1", DiskUsage = { "largest: /export.tar" } };
        scenario.RecordEvidence(evidence);
        scenario.Advance(1).Restart(TimeSpan.FromHours(8), fromSnapshot);

        var alert = scenario.GetView("a1");
        Assert.Equal((AlertState.Resolved, evidence), (alert.State, alert.Evidence));
    }

    [Theory]
    [InlineData("web-1", true)]
    [InlineData("web-2", false)]
    public void Evidence_of_a_check_requires_access_to_its_host(string visibleNode, bool isVisible)
    {
        var scenario = AlertScenario.WithOpsRoute("");
        var alert = new AlertInfo { Id = "a1", NodeId = "service:shop", MachineId = "web-1", State = AlertState.Firing };
        scenario.EngineState.Apply(new AlertFired { Alert = alert }, scenario.Now);
        scenario.RecordEvidence(new AlertEvidence { AlertId = "a1", Changes = { "unit db failed" } });

        var scope = new ScopeMatcher(new ResolvedScope { Nodes = { [visibleNode] = visibleNode } });
        Assert.Equal(isVisible, new AlertView(scenario.GetSuppressions(), scope).ToView(alert).Evidence is not null);
    }

    [Fact]
    public void The_oldest_evidence_of_resolved_alerts_is_removed_first()
    {
        var log = new AlertEvidenceLog(isOpen: id => id == "a1");
        for (var i = 1; i <= 2_000; i++)
        {
            log.Set(new AlertEvidence { AlertId = $"a{i}", Changes = { new string('x', 400) } });
        }

        Assert.InRange(log.All.Sum(evidence => evidence.CalculateSize()), AlertEvidenceLog.MaxBytes - 500, AlertEvidenceLog.MaxBytes);
        Assert.NotNull(log.Find("a1"));
        Assert.Null(log.Find("a2"));
        Assert.NotNull(log.Find("a2000"));
    }
}
