using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerts.Routing;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Tests.Notifications;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Alerts;

public sealed class AlertTableTests(ITestOutputHelper output)
{
    private static readonly ClockReading Now = new(1_797_900_000_000, 1_000);

    [Fact]
    public void Frame_for_10000_alerts_fits_in_one_message_and_counts_all_of_them()
    {
        var state = new AlertsState();
        for (var i = 0; i < 10_000; i++)
        {
            var name = $"web-{i:00000}.berlin.example.com";
            var alert = NotificationTestData.CreateAlert($"a{i}", name, $"{name}: /var/lib/postgresql is filling up: 97% used, full in 3h");
            alert.NodeId = Guid.NewGuid().ToString();
            alert.Instance = "mountpoint=/var/lib/postgresql";
            alert.Metric = "system.filesystem.utilization";
            alert.Incident = "i1";
            state.Apply(new AlertFired { Alert = alert }, Now);
        }

        var table = new AlertTable(1);
        table.Update(new AlertSuppressions(state, RuleSet.Empty, [], _ => false, new Dictionary<string, long>(), Now),
            [], "", Now.WallMs);
        var frame = table.GetFrameSince(0, Now.WallMs);
        output.WriteLine($"{frame.Alerts.Count} alerts in {frame.CalculateSize()} bytes");
        Assert.Equal(10_000, frame.Counts.Critical);
        Assert.InRange(frame.CalculateSize(), 1, 2 << 20);
    }

    [Fact]
    public void Scope_is_applied_before_the_frame_and_the_history_are_truncated()
    {
        var state = new AlertsState();
        for (var i = 0; i < 3_000; i++)
        {
            var severity = i == 0 ? Severity.Warning : Severity.Critical;
            var alert = new AlertInfo { Id = $"a{i}", NodeId = $"n{i}", FiredMs = i, Severity = severity, State = AlertState.Firing };
            state.Apply(new AlertFired { Alert = alert }, Now);
        }

        var suppressions = new AlertSuppressions(state, RuleSet.Empty, [], _ => false, new Dictionary<string, long>(), Now);
        var scope = new ResolvedScope { Nodes = { ["n0"] = "web-0" } };

        var frame = new AlertTable(1).CreateScopedFrame(suppressions, scope, Now.WallMs);
        var history = AlertHistoryQuery.Execute(new AlertsQuery { ToMs = Now.WallMs, Limit = 1, Scope = scope }, suppressions);

        Assert.Equal("a0", Assert.Single(frame.Alerts).Id);
        Assert.Equal(new AlertCounts { Warning = 1 }, frame.Counts);
        Assert.Equal("a0", Assert.Single(Assert.IsType<AlertsAnswer>(history).Alerts).Id);
    }
}
