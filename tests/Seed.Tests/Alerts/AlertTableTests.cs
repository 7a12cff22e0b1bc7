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

    [Theory]
    [InlineData("WEB-1", 1, 0)]
    [InlineData("reader", 2_000, 999)]
    [InlineData("db-1", 0, 0)]
    public async Task Node_filter_is_applied_before_truncation(string node, int expectedCount, int expectedOmittedCount)
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        var frame = CreateFrame(suppressions);
        Assert.DoesNotContain(frame.Alerts, alert => alert.Node == "web-1");
        Assert.Equal(1_000, AlertRows.CountOmitted(frame));

        var (alerts, omittedCount) = await AlertRows.SelectNodeRowsAsync(
            frame, node, query => Task.FromResult((AlertsAnswer)AlertHistoryQuery.Execute(query, suppressions)));

        Assert.Equal((expectedCount, expectedOmittedCount), (alerts.Count, omittedCount));
    }

    [Fact]
    public void Unknown_alerts_do_not_displace_firing_alerts()
    {
        var frame = CreateFrame(CreateAlertStorm(AlertState.Unknown));

        Assert.Equal("web-1", Assert.Single(frame.Alerts, alert => alert.State == AlertState.Firing).Node);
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

    private static AlertsFrame CreateFrame(AlertSuppressions suppressions)
    {
        var table = new AlertTable(1);
        table.Update(suppressions, [], "", Now.WallMs);
        return table.GetFrameSince(0, Now.WallMs);
    }

    private static AlertSuppressions CreateAlertStorm(AlertState readerState)
    {
        var state = new AlertsState();
        for (var i = 0; i < 3_000; i++)
        {
            var node = i == 0 ? "web-1" : "reader";
            var alert = new AlertInfo
            {
                Id = $"a{i}",
                Node = node,
                NodeId = node,
                Instance = $"workload={i}",
                FiredMs = i,
                Severity = i == 0 ? Severity.Warning : Severity.Critical,
                State = i == 0 ? AlertState.Firing : readerState,
            };
            state.Apply(new AlertFired { Alert = alert }, Now);
        }

        return new AlertSuppressions(state, RuleSet.Empty, [], _ => false, new Dictionary<string, long>(), Now);
    }
}
