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
        var alert = new AlertInfo
        {
            Id = "a70",
            NodeId = _state.Fleet.Rows.First().Id,
            State = AlertState.Firing,
            Metric = "kubernetes.workload.unavailable",
            Attributes = { ["namespace"] = "shop", ["workload"] = "web" },
        };
        _window.Post(s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true, Alerts = { alert } }));
        Type("3");
        Assert.Contains("a70", ScreenText);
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

        Type("n");

        Assert.Equal("shop", GetActiveRequest<WorkloadsQuery>().Namespace);
        Assert.Contains("shop/cart", ScreenText);
        Assert.Contains("connection refused", ScreenText);
        Assert.DoesNotContain("workshop", ScreenText);
    }

    private static WorkloadLine CreateLine(string namespaceName, string name, string reason = "") => new()
    {
        Name = name,
        State = reason.Length > 0 ? "unavailable" : "available",
        Output = reason,
        Kubernetes = new() { Namespace = namespaceName, Kind = "Deployment" },
    };
}
