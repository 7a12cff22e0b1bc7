using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Alerting.Alerts;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Suppressions;
using ClusterMonitor.Seed.Tests.Alerting.Notifications;
using ClusterMonitor.Seed.Web.Live;
using Xunit.Abstractions;

namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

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
            alert.GroupId = "i1";
            state.Apply(new AlertFired { Alert = alert }, Now);
        }

        var table = new AlertTable(1);
        table.Update(new AlertSuppressions(state, RuleSet.Empty, [], _ => null, new Dictionary<string, long>(), Now),
            "", Now.WallMs);
        var frame = table.GetFrameSince(0, Now.WallMs);
        output.WriteLine($"{frame.Alerts.Count} alerts in {frame.CalculateSize()} bytes");
        Assert.Equal(10_000, frame.Counts.Critical);
        Assert.InRange(frame.CalculateSize(), 1, 2 << 20);
    }

    [Theory]
    [InlineData(AlertState.Firing, "", "", 2_000, 1_000)]
    [InlineData(AlertState.Firing, "WEB-1", "", 1, 0)]
    [InlineData(AlertState.Firing, "reader", "", 2_000, 999)]
    [InlineData(AlertState.Firing, "db-1", "", 0, 0)]
    [InlineData(AlertState.Firing, "", "A1 reader", 1_111, 0)]
    [InlineData(AlertState.Pending, "reader", "", 1_000, 1_999)]
    [InlineData(AlertState.Pending, "", "a5", 111, 0)]
    public void Filters_are_applied_before_truncation(AlertState state, string node, string filter, int listedCount, int omittedCount)
    {
        var pull = new AlertsPull { Node = node, Filter = filter };

        var frame = new AlertTable(1).CreateFilteredFrame(CreateAlertStorm(state), pull, Now.WallMs);

        Assert.Equal((listedCount, omittedCount), (frame.Alerts.Count, frame.Omitted.Sum(group => group.Count)));
        Assert.Equal(2_999, frame.Counts.Critical + frame.Counts.Pending);
    }

    [Fact]
    public void A_storm_does_not_hide_other_nodes_or_acknowledged_alerts()
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        suppressions.State.Apply(new AlertAcknowledged { Id = "a1", Attribution = new Attribution() }, Now);

        var frame = CreateFrame(suppressions);

        Assert.Contains(frame.Alerts, alert => alert.Node == "web-1");
        Assert.Contains(frame.Alerts, alert => alert.Id == "a1");
        var omitted = Assert.Single(frame.OmittedFiringByNode);
        Assert.Equal(("reader", 1_000), (omitted.Key, omitted.Value.Count));
    }

    [Fact]
    public void Node_summaries_include_omitted_alerts_across_incremental_frames()
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        for (var i = 0; i < 500; i++)
        {
            var alert = new AlertInfo { Id = $"a{5_000 + i}", NodeId = $"n{i}", Severity = Severity.Warning, State = AlertState.Firing };
            suppressions.State.Apply(new AlertFired { Alert = alert }, Now);
        }

        var table = new AlertTable(1);
        var client = new AlertListState();
        Synchronize();
        suppressions.State.Apply(new AlertChanged { Id = "a2999", State = AlertState.Firing, Text = "changed" }, Now);
        Assert.Empty(Synchronize().OmittedFiringByNode);
        var summaries = NodeAlertSummary.GetByNodeId(client);
        Assert.Equal((502, 3_500), (summaries.Count, summaries.Values.Sum(summary => summary.Count)));
        Assert.Equal(Severity.Warning, summaries["n499"].Severity);

        for (var i = 1; i <= 1_600; i++)
        {
            suppressions.State.Apply(new AlertChanged { Id = $"a{i}", State = AlertState.Resolved }, Now);
        }

        Synchronize();
        Assert.Equal(1_900, NodeAlertSummary.GetByNodeId(client).Values.Sum(summary => summary.Count));

        AlertsFrame Synchronize()
        {
            table.Update(suppressions, "", Now.WallMs);
            var frame = table.GetFrameSince(client.CreatePullRequest().KnownVersion, Now.WallMs);
            client.Apply(frame);
            return frame;
        }
    }

    [Fact]
    public void Unchanged_alerts_do_not_displace_events()
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        suppressions.State.Apply(new AlertChanged { Id = "a0", State = AlertState.Resolved, TimeMs = 9_000 }, Now);
        var log = new EventLog();
        var query = log.CreateAlertsQuery(5_000, 10_000);

        log.AppendAlerts(query, (AlertsResponse)AlertHistoryQuery.Execute(query, suppressions));

        Assert.Equal("resolved", Assert.Single(log.Lines).ToLabel);
        Assert.False(log.HasOmittedAlerts);
    }

    [Fact]
    public void The_history_filter_matches_the_group_of_an_open_alert()
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        suppressions.State.Apply(new AlertsGrouped { Id = "i1", Alerts = { "a2" } }, Now);

        var history = (AlertsResponse)AlertHistoryQuery.Execute(new AlertsQuery { ToMs = Now.WallMs, Filter = "i1" }, suppressions);

        Assert.Equal("a2", Assert.Single(history.Alerts).Id);
    }

    [Theory]
    [InlineData("", false, 1_000, 2_000)]
    [InlineData("web-1", false, 1, 0)]
    [InlineData("", true, 0, 0)]
    public void History_is_filtered_before_truncation(string filter, bool resolvedOnly, int listedCount, int omittedCount)
    {
        var query = new AlertsQuery { ToMs = Now.WallMs, Filter = filter, ResolvedOnly = resolvedOnly };

        var history = (AlertsResponse)AlertHistoryQuery.Execute(query, CreateAlertStorm(AlertState.Firing));

        Assert.Equal((listedCount, omittedCount), (history.Alerts.Count, history.Omitted));
    }

    [Theory]
    [InlineData("timeout", 1)]
    [InlineData("db-1", 0)]
    public void A_scoped_filter_does_not_match_redacted_text(string filter, int expectedCount)
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        suppressions.State.Apply(new AlertChanged { Id = "a0", State = AlertState.Firing, Text = "timeout (from db-1)" }, Now);
        var pull = new AlertsPull { Filter = filter, Scope = new ResolvedScope { Nodes = { ["web-1"] = "web-1" } } };

        Assert.Equal(expectedCount, new AlertTable(1).CreateFilteredFrame(suppressions, pull, Now.WallMs).Alerts.Count);
    }

    [Fact]
    public void An_update_copies_only_the_alerts_that_changed()
    {
        var suppressions = CreateAlertStorm(AlertState.Firing);
        var table = new AlertTable(1);
        table.Update(suppressions, "", Now.WallMs);
        var previous = table.OpenAlerts.Alerts!;
        suppressions.State.Apply(new AlertChanged { Id = "a1", State = AlertState.Firing, Text = "changed" }, Now);
        suppressions.State.Apply(new AlertsGrouped { Id = "i1", Alerts = { "a2" } }, Now);

        table.Update(suppressions, "", Now.WallMs);

        var copies = table.OpenAlerts.Alerts!.Except<AlertInfo>(previous, ReferenceEqualityComparer.Instance);
        Assert.Equal(["a1", "a2"], copies.Select(alert => alert.Id));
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

        var suppressions = new AlertSuppressions(state, RuleSet.Empty, [], _ => null, new Dictionary<string, long>(), Now);
        var scope = new ResolvedScope { Nodes = { ["n0"] = "web-0" } };

        var frame = new AlertTable(1).CreateFilteredFrame(suppressions, new AlertsPull { Scope = scope }, Now.WallMs);
        var history = AlertHistoryQuery.Execute(new AlertsQuery { ToMs = Now.WallMs, Limit = 1, Scope = scope }, suppressions);

        Assert.Equal("a0", Assert.Single(frame.Alerts).Id);
        Assert.Equal(new AlertCounts { Warning = 1 }, frame.Counts);
        Assert.Equal("a0", Assert.Single(Assert.IsType<AlertsResponse>(history).Alerts).Id);
    }

    private static AlertsFrame CreateFrame(AlertSuppressions suppressions)
    {
        var table = new AlertTable(1);
        table.Update(suppressions, "", Now.WallMs);
        return table.GetFrameSince(0, Now.WallMs);
    }

    private static AlertSuppressions CreateAlertStorm(AlertState readerState)
    {
        List<(AlertInfo, long)> pending = [];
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
            if (alert.State == AlertState.Pending)
            {
                pending.Add((alert, 0));
            }
            else
            {
                state.Apply(new AlertFired { Alert = alert }, Now);
            }
        }

        return new AlertSuppressions(state, RuleSet.Empty, pending, _ => null, new Dictionary<string, long>(), Now);
    }
}
