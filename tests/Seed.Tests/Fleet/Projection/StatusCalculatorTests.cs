using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Client.Fleet;
using ClusterMonitor.Seed.Fleet.Projection;

namespace ClusterMonitor.Seed.Tests.Fleet.Projection;

public sealed class StatusCalculatorTests
{
    private const long SinceMs = 1_000_000;

    private readonly List<StatusInputNode> _nodes = [.. Enumerable.Range(0, 4).Select(CreateNode)];
    private readonly List<CheckState> _checks = [];
    private readonly List<AlertInfo> _alerts = [];

    private StatusInput Input => new(_nodes, _checks, _alerts) { SeedVersion = "0.2.0" };

    private StatusSummary Current => StatusCalculator.Calculate(Input);

    [Fact]
    public void Reports_healthy_only_if_the_alerts_are_loaded_and_none_is_open()
    {
        Assert.Equal(("all 4 nodes are healthy", "", Severity.Unspecified), (Current.Text, Current.Detail, Current.Severity));
        Assert.Equal("all 4 nodes are up", StatusCalculator.Calculate(Input with { Alerts = null }).Text);

        AddAlert("n1", "disk").MutedUntilMs = 1;
        _nodes[2].Status.MaintenanceUntilMs = 1;
        _nodes[3].Identity.AgentVersion = "0.1.0";
        Assert.Equal(
            ("all 4 nodes are up", "1 alert muted, 1 node in maintenance, 1 agent version mismatch"), (Current.Text, Current.Detail));
        Assert.Empty(Current.Problems);
    }

    [Theory]
    [InlineData(AvailabilityUp, Severity.Warning)]
    [InlineData(AvailabilityLeft, Severity.Unspecified)]
    public void An_alert_without_data_is_a_warning_while_its_node_is_running(AvailabilityState state, Severity expected)
    {
        AddAlert("n1", "disk").State = AlertState.Unknown;
        _nodes[1].Status.State = state;

        Assert.Equal(("1 alert without data", expected), (Current.Detail, Current.Severity));
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("seed")]
    [InlineData("service:shop")]
    public void An_alert_without_data_is_a_problem(string target)
    {
        var alert = AddAlert(target, "disk", Severity.Critical);
        alert.State = AlertState.Unknown;
        alert.Text = "/ is full";

        Assert.Equal("no data: / is full", Assert.Single(Current.Problems).Text);
        Assert.Equal(Severity.Warning, Current.Severity);
    }

    [Fact]
    public void An_alert_without_data_marks_its_node_and_is_listed_after_firing_alerts()
    {
        AddAlert("n0", "disk").State = AlertState.Unknown;
        AddAlert("n1", "disk");

        Assert.Equal(["n1 disk", "n0 disk"], Describe(Current));
        Assert.Equal(["n0", "n1"], Assert.Single(Current.Urgency).NodeIds);
    }

    [Fact]
    public void A_node_with_collector_errors_is_not_called_healthy_before_its_alert_fires()
    {
        _nodes[0].Status.HasCollectorErrors = true;

        Assert.Equal(("all 4 nodes are up", "1 node with collector errors"), (Current.Text, Current.Detail));
    }

    [Fact]
    public void A_node_with_stale_values_is_not_healthy()
    {
        _nodes[0].Status.IsStale = true;

        Assert.Equal(("1 of 4 nodes has no current data", Severity.Warning), (Current.Text, Current.Severity));
    }

    [Theory]
    [InlineData(AvailabilityDown, 1, "n0 is down")]
    [InlineData(AvailabilityUnreachable, 2, "2 nodes unreachable")]
    [InlineData(AvailabilityUnknown, 1, "1 of 4 nodes has not reported yet")]
    [InlineData(AvailabilityLeft, 1, "3 of 4 nodes are up")]
    [InlineData(AvailabilityExpectedOff, 2, "2 of 4 nodes are up")]
    public void Describes_nodes_that_are_not_up(AvailabilityState state, int count, string expected)
    {
        foreach (var node in _nodes.Take(count).ToList())
        {
            node.Status.State = state;
        }

        Assert.Equal(expected, Current.Text);
    }

    [Fact]
    public void A_node_that_left_with_a_critical_alert_is_a_problem_and_ranks_above_alerting_nodes()
    {
        _nodes[3].Status.State = AvailabilityLeft;
        AddAlert("n3", "node-left", Severity.Critical);
        AddAlert("n0", "cpu");
        AddAlert("n1", "disk", Severity.Critical).Acknowledged = new Attribution { User = "ann" };
        AddCheck("shop", "HTTP 502");
        Assert.Equal(("check shop is down, n3 has left", "2 critical, 1 warning, 1 alert acknowledged"), (Current.Text, Current.Detail));
        Assert.Equal(["n3 left", "shop down", "n0 cpu", "n1 disk ann"], Describe(Current));
        Assert.Equal(["n3", "n0", "n1"], Current.Urgency.SelectMany(group => group.NodeIds));
        Assert.Equal([Severity.Critical, Severity.Warning, Severity.Unspecified], Current.Urgency.Select(group => group.AlertSeverity));
    }

    [Fact]
    public void An_outage_is_one_problem_with_the_common_label_and_the_hosted_checks()
    {
        _nodes[0].Status.State = _nodes[1].Status.State = AvailabilityDown;
        var outage = AddAlert("n0", "node-unreachable", Severity.Critical);
        AddAlert("n0", "disk").Cause = outage.Id;
        AddCheck("shop", "node n1 is down; refused (from n2)", host: "n1");
        var problem = Assert.Single(Current.Problems);
        Assert.Equal(("all in rack a0; no heartbeat; 1 check down", outage.Id, 2), (problem.Text, problem.AlertId, problem.Count));
    }

    [Theory]
    [InlineData("Магазин", "Магазин: HTTP 502")]
    [InlineData("Shop search", "HTTP 502")]
    public void A_problem_includes_a_check_title_that_differs_from_the_name(string title, string expected)
    {
        _checks.Add(new CheckState("shop-search", AvailabilityDown, SinceMs, "HTTP 502", "", IsDevice: false) { Title = title });

        Assert.Equal(expected, Assert.Single(Current.Problems).Text);
    }

    [Fact]
    public void A_problem_of_one_site_includes_its_URL()
    {
        _checks.Add(new CheckState("shop", AvailabilityDown, SinceMs, "HTTP 502", "", IsDevice: false) { Target = "https://a.example/" });

        Assert.Equal("HTTP 502 (https://a.example/)", Assert.Single(Current.Problems).Text);
    }

    [Fact]
    public void Checks_are_grouped_by_reason_and_a_device_is_counted_as_a_node()
    {
        AddCheck("shop", "HTTP 502 (from n0, n1)");
        AddCheck("api", "HTTP 502 (from n2)");
        AddCheck("mail", "refused (from n2)");
        _checks.Add(new CheckState("switch", AvailabilityDown, SinceMs, "timeout", "", IsDevice: true));
        Assert.Equal(["api,shop down", "mail down"], Describe(Current));
        Assert.Equal(["HTTP 502", "refused (from n2)"], Current.Problems.Select(problem => problem.Text));
        Assert.Equal(("3 checks down", 4), (Current.Text, Assert.Single(Current.Checks).Count));
    }

    [Fact]
    public void Many_alerts_in_a_large_fleet_remain_a_summary()
    {
        _nodes.AddRange(Enumerable.Range(4, 996).Select(CreateNode));
        foreach (var i in Enumerable.Range(0, 200))
        {
            AddAlert($"n{i}", i < 170 ? "cpu" : $"rule-{i}", i < 170 ? Severity.Critical : Severity.Warning);
        }

        var status = StatusCalculator.Calculate(Input, maxUrgencyBytes: 100);
        Assert.Equal(("170 critical alerts, 30 warnings", 31), (status.Text, status.ProblemCount));
        Assert.Equal((StatusCalculator.MaxProblems, "n0,n1,n2,n3,n4 cpu"), (status.Problems.Count, Describe(status)[0]));
        Assert.InRange(status.Urgency.Sum(group => group.NodeIds.Count), 1, 25);
    }

    [Fact]
    public void A_problem_counts_the_alerts_that_exceed_its_ID_limit()
    {
        for (var i = 0; i < 250; i++)
        {
            AddAlert("n0", "backlog").GroupId = "i1";
        }

        var problem = Assert.Single(Current.Problems);
        Assert.Equal((200, 50, "i1"), (problem.AlertIds.Count, problem.OmittedAlertCount, problem.GroupIdsByAlert["a0"]));
    }

    [Fact]
    public void A_large_fleet_is_recalculated_only_after_a_change_and_at_most_once_per_second()
    {
        var table = new FleetTable();
        foreach (var node in Enumerable.Range(0, 10_000).Select(CreateNode))
        {
            table.Apply(new NodeStatusChanged(node.Id, node.Identity, node.Status));
        }

        var cache = new StatusCache(table, "0.2.0", int.MaxValue);
        var healthy = cache.Get(scope: null, nowMs: 0);
        table.Apply(new NodeStatusChanged("n0", null, new NodeStatus(_nodes[0].Status) { Availability1H = 0.5 }));
        Assert.Same(healthy, cache.Get(scope: null, nowMs: 5_000));

        table.Apply(new NodeStatusChanged("n0", null, new NodeStatus { State = AvailabilityDown }));
        Assert.Equal("n0 is down", cache.Get(scope: null, nowMs: 5_000).Text);
        table.Apply(new NodeStatusChanged("n1", null, new NodeStatus { State = AvailabilityDown }));
        Assert.Equal("n0 is down", cache.Get(scope: null, nowMs: 5_999).Text);
        Assert.Equal("2 nodes down", cache.Get(scope: null, nowMs: 6_000).Text);
    }

    [Fact]
    public void A_scope_hides_other_nodes_checks_and_warnings()
    {
        _nodes[0].Status.State = AvailabilityDown;
        AddCheck("shop", "refused", host: "n0");
        AddCheck("hidden", "refused");
        AddAlert("n1", "cpu").Cause = AddAlert("n0", "node-unreachable", Severity.Critical).Id;
        var input = Input with { Warnings = [new NotificationWarning()] };
        var status = StatusCalculator.Calculate(input.Restrict(new ResolvedScope { Nodes = { ["n1"] = "n1" }, Checks = { "shop" } }));
        Assert.Equal(["shop down", "n1 cpu"], Describe(status));
        Assert.DoesNotMatch("n0|hidden|warnings", status.ToString());
    }

    [Fact]
    public void A_seed_restart_does_not_reset_the_start_of_an_outage()
    {
        _nodes[0].Status.State = AvailabilityDown;
        AddAlert("n0", "node-down", Severity.Critical);
        AddCheck("shop", "HTTP 502");
        foreach (var alert in _alerts)
        {
            alert.FiredMs = 5;
        }

        Assert.Equal([5, 5], Current.Problems.Select(problem => problem.SinceMs));

        foreach (var alert in _alerts)
        {
            alert.Flapping = true;
        }

        Assert.Equal([SinceMs, SinceMs], Current.Problems.Select(problem => problem.SinceMs));
    }

    [Fact]
    public void An_older_query_alert_is_not_the_start_of_an_outage()
    {
        _nodes[0].Status.State = AvailabilityDown;
        var alert = AddAlert("n0", "error-rate", Severity.Critical);
        (alert.IsQuery, alert.FiredMs) = (true, 5);

        var problem = Assert.Single(Current.Problems);
        Assert.Equal((SinceMs, ""), (problem.SinceMs, problem.AlertId));
    }

    [Fact]
    public void A_past_status_shows_alerts_as_they_were_at_that_time()
    {
        _nodes[0].Status.State = AvailabilityDown;
        var alert = AddAlert("n1", "disk");
        (alert.State, alert.ResolvedMs, alert.Text) = (AlertState.Resolved, SinceMs + 630_000, "usage dropped");
        (alert.SinceMs, alert.ClearDelayMs) = (SinceMs - 30_000, 60_000);
        alert.Acknowledged = new Attribution { User = "ann", TimeMs = SinceMs + 5_000 };
        var nodes = _nodes.Select(node => new FleetNode { NodeId = node.Id, Identity = node.Identity, Status = node.Status });
        var status = StatusCalculator.Calculate(StatusInput.FromHistory(SinceMs + 1_000, nodes, [], _alerts));
        Assert.Equal(["n0 down", "n1 disk"], Describe(status));
        Assert.Equal(("n0 was down", "resolved after 10m"), (status.Text, status.Problems[1].Text));

        alert.FiredText = "disk is full";
        status = StatusCalculator.Calculate(StatusInput.FromHistory(SinceMs + 1_000, nodes, [], _alerts));
        Assert.Equal("disk is full (resolved after 10m: usage dropped)", status.Problems[1].Text);
    }

    [Fact]
    public void A_muted_outage_follows_the_alerts_that_are_not_muted()
    {
        AddCheck("shop", "HTTP 502");
        _alerts[0].MutedUntilMs = 1;
        AddAlert("n1", "disk", Severity.Critical);

        Assert.Equal("1 critical alert, check shop is down", Current.Text);
    }

    [Theory]
    [InlineData("n1: disk is full", "disk is full")]
    [InlineData("n1 is swapping heavily", "swapping heavily")]
    public void A_problem_does_not_repeat_its_subject(string text, string expected)
    {
        AddAlert("n1", "rule").Text = text;
        Assert.Equal(expected, Assert.Single(Current.Problems).Text);
    }

    [Theory]
    [InlineData(AvailabilityDown)]
    [InlineData(AvailabilityLeft)]
    public void A_stopped_ephemeral_node_is_retiring_only_while_its_pool_is_reporting(AvailabilityState state)
    {
        foreach (var node in _nodes)
        {
            node.Status.Ephemeral = true;
            node.Status.Pool = node.Identity.Labels["rack"];
        }

        _nodes[0].Status.State = state;
        var fleet = FleetState.From(CreateFrame());
        Assert.Equal(("all 3 nodes are healthy", "1 node retiring"), (Current.Text, Current.Detail));
        Assert.Empty(Current.Urgency);
        Assert.Equal("3 of 3 nodes up, 1 retiring", StatusLineDto.From(fleet).Text);
        Assert.Equal("n0", Assert.Single(fleet.Rows, NodeFilter.Parse("state:retiring").Matches).Name);

        _nodes[1].Status.State = state;
        fleet.Apply(CreateFrame());
        Assert.Equal("2 of 4 nodes are up", Current.Text);
        Assert.Equal(2, fleet.GetCount(state));

        FleetFrame CreateFrame() => new()
        {
            Full = true,
            Status = Current,
            Nodes = { _nodes.Select(node => new FleetNode { NodeId = node.Id, Identity = node.Identity, Status = node.Status }) },
        };
    }

    [Fact]
    public void Workloads_with_the_same_name_count_once_per_cluster_and_have_no_node()
    {
        foreach (var reader in new[] { "n0", "n1" })
        {
            var alert = AddAlert(reader, "kubernetes-job-failed");
            alert.Metric = "kubernetes.job.failed";
            alert.Attributes["namespace"] = "shop";
            alert.Attributes["workload"] = "backup";
        }

        var problem = Assert.Single(Current.Problems);
        Assert.Equal((2, ""), (problem.Count, problem.NodeId));
    }

    private static string[] Describe(StatusSummary status) =>
        [.. status.Problems.Select(problem => $"{string.Join(',', problem.Names)} {problem.Cause} {problem.AcknowledgedBy}".TrimEnd())];

    private static StatusInputNode CreateNode(int i) => new(
        $"n{i}",
        new NodeIdentity { Name = $"n{i}", AgentVersion = "0.2.7", Labels = { ["system"] = "linux", ["rack"] = $"a{i / 2}" } },
        new NodeStatus { State = AvailabilityUp, SinceMs = SinceMs, Reason = "no heartbeat for 21s" });

    private void AddCheck(string name, string reason, string host = "")
    {
        _checks.Add(new CheckState(name, AvailabilityDown, SinceMs, reason, host, IsDevice: false));
        AddAlert($"service:{name}", "service-down", Severity.Critical).MachineId = host;
    }

    private AlertInfo AddAlert(string node, string rule, Severity severity = Severity.Warning)
    {
        _alerts.Add(new AlertInfo
        {
            Id = $"a{_alerts.Count}",
            Rule = rule,
            NodeId = node,
            Node = node,
            Severity = severity,
            State = AlertState.Firing,
            FiredMs = SinceMs,
        });
        return _alerts[^1];
    }
}
