using ClusterMonitor.Tui.Tests.Terminal;

namespace ClusterMonitor.Tui.Tests.Views.Workloads;

public sealed class KubernetesViewTests() : WindowTestBase(80, 24)
{
    private readonly WorkloadList _list = new()
    {
        Total = 3,
        Workloads =
        {
            CreateLine("shop", "web", "Unschedulable: 0/3 nodes are available: 3 Insufficient cpu."),
            CreateLine("shop", "cart"),
            CreateLine("workshop", "web"),
        },
    };

    [Fact]
    public void An_alert_opens_its_workload_with_the_full_reason()
    {
        ShowAlert();
        _window.NewKeyDownEvent(Key.Enter);
        Respond(GetActiveRequest<WorkloadsQuery>(), _list);

        Assert.Contains("3 Insufficient cpu.", ScreenText);
        Assert.Contains("1 of 3", ScreenText);
    }

    [Fact]
    public void The_namespace_filter_is_exact_and_keeps_an_unreadable_cluster()
    {
        _list.Workloads.Add(new WorkloadLine { Name = "prod", Output = "connection refused", Kubernetes = new() { Kind = "Cluster" } });
        Type(":kubernetes");
        _window.NewKeyDownEvent(Key.Enter);
        Respond(GetActiveRequest<WorkloadsQuery>(), _list);
        Assert.Contains("workshop/web", ScreenText);

        Type(":namespace\n");

        Assert.Equal("shop", GetActiveRequest<WorkloadsQuery>().Namespace);
        Assert.Contains("shop/cart", ScreenText);
        Assert.Contains("connection refused", ScreenText);
        Assert.DoesNotContain("workshop", ScreenText);
    }

    [Fact]
    public void An_alert_selects_its_workload_among_similar_ones()
    {
        var otherCluster = CreateLine("shop", "web", "CrashLoopBackOff");
        otherCluster.Node = "staging-reader";
        var otherKind = CreateLine("shop", "web", "BackoffLimitExceeded");
        otherKind.Kubernetes.Kind = "Job";
        var list = new WorkloadList { Workloads = { otherCluster, otherKind, CreateLine("shop", "web-admin"), _list.Workloads[0] } };

        ShowAlert();
        _window.NewKeyDownEvent(Key.Enter);
        Respond(GetActiveRequest<WorkloadsQuery>(), list);

        Assert.Contains("3 Insufficient cpu.", ScreenText);
    }

    [Theory]
    [InlineData("W", "W changes")]
    [InlineData("L", "L logs")]
    [InlineData("x", "x action")]
    [InlineData("p", "p proc")]
    public void Node_keys_do_not_act_on_the_reader(string key, string hint)
    {
        ShowAlert();
        Assert.DoesNotContain(hint, ScreenText);

        Type(key);

        Assert.Equal("alerts", _state.View.Name);
        Assert.Null(_state.Form);
    }

    [Fact]
    public void A_long_alert_shows_the_end_of_its_name_and_its_reason()
    {
        ShowAlert("recommendation-service-worker");

        Assert.Contains("shop/…ice-worker", ScreenText);
        Assert.Contains("3 Insufficient memory.", ScreenText);
    }

    [Theory]
    [InlineData("W", "W (what )?change")]
    [InlineData("p", "p proc")]
    public void The_board_has_no_node_keys(string key, string hintPattern)
    {
        Type(":board kubernetes");
        _window.NewKeyDownEvent(Key.Enter);
        Assert.DoesNotMatch(hintPattern, ScreenText);

        Type(key);

        Assert.Equal("board", _state.View.Name);
        Assert.Contains("not a node", ScreenText);
    }

    [Theory]
    [InlineData("W", "W (what )?change")]
    [InlineData("p", "p proc")]
    public void The_node_view_of_the_reader_has_no_host_keys(string key, string hintPattern)
    {
        var nodes = _state.Fleet.Rows.Where(row => row.HasCurrentMetrics).ToList();
        nodes[1].Identity.Cores = 0;
        Type($":node {nodes[0].Name}");
        _window.NewKeyDownEvent(Key.Enter);
        Assert.Matches(hintPattern, ScreenText);

        Type($":node {nodes[1].Name}");
        _window.NewKeyDownEvent(Key.Enter);
        Assert.DoesNotMatch(hintPattern, ScreenText);
        Type(key);

        Assert.Equal("node", _state.View.Name);
        Assert.Contains("does not collect host metrics", ScreenText);
    }

    [Fact]
    public void A_grouped_problem_shows_the_end_of_its_name_and_its_reason()
    {
        var problem = new StatusProblem
        {
            Kind = ProblemKind.Alert,
            Cause = "kubernetes-pods-pending",
            Names = { "shop/recommendation-service-worker", "shop/web" },
            Count = 2,
            SinceMs = _state.Fleet.TimeMs,
            Text = "shop/recommendation-service-worker has pending pods: ImagePullBackOff",
        };
        var status = new StatusSummary { Version = 2, ProblemCount = 1, Problems = { problem } };

        _window.Post(s => s.Apply(new FleetFrame { SeedIncarnation = 77, Version = 1, TimeMs = s.Fleet.TimeMs, Status = status }));
        Type("1");

        Assert.Matches(@"shop/…\S*-worker \+1 +pods-pending .* e\.g\. ImagePullBackOff", ScreenText);
    }

    private void ShowAlert(string workload = "web")
    {
        var alert = new AlertInfo
        {
            Id = "a70",
            NodeId = _state.Fleet.Rows.First(row => row.HasCurrentMetrics).Id,
            Node = "prod-reader",
            State = AlertState.Firing,
            Metric = "kubernetes.workload.unavailable",
            Attributes = { ["namespace"] = "shop", ["kind"] = "Deployment", ["workload"] = workload },
            Text = $"Deployment shop/{workload} is unavailable: Unschedulable: 0/3 nodes are available: 3 Insufficient memory.",
        };
        _window.Post(s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } }));
        Type("3");
        Assert.Contains("a70", ScreenText);
    }

    private static WorkloadLine CreateLine(string namespaceName, string name, string reason = "") => new()
    {
        Name = name,
        Node = "prod-reader",
        State = reason.Length > 0 ? "unavailable" : "available",
        Output = reason,
        Kubernetes = new() { Namespace = namespaceName, Kind = "Deployment" },
    };
}
