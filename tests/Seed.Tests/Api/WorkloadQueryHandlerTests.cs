using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Api.Boards;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class WorkloadQueryHandlerTests : AkkaTestKit
{
    [Fact]
    public void Truncated_fleet_list_reports_the_full_total_and_keeps_failed_workloads()
    {
        var (nodes, membership) = (CreateTestProbe(), CreateTestProbe());
        var handler = CreateHandler(nodes.Ref, membership.Ref);
        handler.Tell(new WorkloadsQuery(), TestActor);
        membership.ExpectMsg<FleetStatusQuery>();
        membership.Reply(new FleetStatus([CreateNode("a"), CreateNode("b")]));

        nodes.ExpectMsg<AgentRequest>();
        nodes.Reply(new WorkloadList
        {
            Total = 7000,
            Workloads = { Enumerable.Range(0, 5000).Select(_ => new WorkloadLine { CpuPermyriad = 5 }) },
        });

        nodes.ExpectMsg<AgentRequest>();
        nodes.Reply(new WorkloadList { Total = 1, Workloads = { new WorkloadLine { Name = "failed", HasProblem = true } } });

        var list = ExpectMsg<WorkloadList>();
        Assert.Equal((7001, 5000, "failed"), (list.Total, list.Workloads.Count, list.Workloads[^1].Name));
    }

    [Fact]
    public void Applications_are_requested_only_from_agents_that_support_them_and_failing_ones_are_listed_first()
    {
        var (nodes, membership) = (CreateTestProbe(), CreateTestProbe());
        var handler = CreateHandler(nodes.Ref, membership.Ref);
        handler.Tell(new WorkloadsQuery { Kind = WorkloadKind.WorkloadApplications }, TestActor);
        membership.ExpectMsg<FleetStatusQuery>();
        membership.Reply(new FleetStatus([CreateNode("a")]));

        var request = nodes.ExpectMsg<AgentRequest>();
        Assert.False(request.IsSupported(new NodeHello { ListsWorkloads = true }));
        Assert.True(request.IsSupported(new NodeHello { ListsApplications = true }));
        nodes.Reply(new WorkloadList
        {
            Workloads = { new WorkloadLine { Name = "ok" }, new WorkloadLine { Name = "down", HasProblem = true } },
        });

        Assert.Equal(["down", "ok"], ExpectMsg<WorkloadList>().Workloads.Select(w => w.Name));
    }

    [Fact]
    public void Background_refresh_skips_nodes_that_were_recently_refreshed()
    {
        var handler = CreateHandler(TestActor, ActorRefs.Nobody);
        handler.Tell(new FleetStatus([CreateNode("a")]), TestActor);
        handler.Tell(new FleetStatus([CreateNode("a"), CreateNode("b")]), TestActor);
        Assert.Equal(["a", "a", "b", "b"], ReceiveN(4).Cast<AgentRequest>().Select(request => request.NodeId));
    }

    [Fact]
    public void Kubernetes_objects_are_requested_only_from_readers()
    {
        var handler = CreateHandler(TestActor, TestActor);
        handler.Tell(new WorkloadsQuery { Kind = WorkloadKind.WorkloadKubernetes }, TestActor);
        ExpectMsg<FleetStatusQuery>();
        LastSender.Tell(new FleetStatus([CreateNode("web"), CreateNode("reader")]), TestActor);
        ExpectMsg<KubernetesReadersQuery>();
        LastSender.Tell(new HashSet<string> { "reader" }, TestActor);

        Assert.Equal("reader", ExpectMsg<AgentRequest>().NodeId);
        LastSender.Tell(new QueryRefused(), TestActor);
        Assert.Equal(1, ExpectMsg<WorkloadList>().Silent);
    }

    [Theory]
    [InlineData("", 4, "prod db blog")]
    [InlineData("shop", 3, "prod db cart")]
    [InlineData("sho", 1, "prod")]
    public void A_Kubernetes_list_is_filtered_before_truncation_and_keeps_unreadable_clusters(string filter, int total, string names)
    {
        var reader = new WorkloadList
        {
            Total = 4,
            Workloads =
            {
                new WorkloadLine { Name = "cart", Kubernetes = new() { Namespace = "shop" } },
                new WorkloadLine { Name = "blog", Kubernetes = new() { Namespace = "news" } },
                new WorkloadLine { Name = "db", HasProblem = true, Kubernetes = new() { Namespace = "shop" } },
                new WorkloadLine { Name = "prod", Kubernetes = new() { Kind = "Cluster" } },
            },
        };
        var invalid = new WorkloadList { Total = 1, Workloads = { new WorkloadLine { Name = "container" } } };

        var list = KubernetesListMerger.Merge([reader, invalid], filter, maxCount: 3, nowMs: 0);

        Assert.Equal((total, names), (list.Total, string.Join(' ', list.Workloads.Select(line => line.Name))));
        Assert.Equal(["news", "shop"], list.Namespaces);
    }

    private static FleetNode CreateNode(string id) => new() { NodeId = id, Status = new NodeStatus { State = AvailabilityUp } };

    private IActorRef CreateHandler(IActorRef nodes, IActorRef membership)
    {
        var boards = new ApplicationBoardService(_ => Task.FromResult(new PromQLResult()), TimeProvider.System);
        return Sys.ActorOf(
            Props.Create(() => new WorkloadQueryHandler(nodes, membership, TestActor, null!, boards, "seed", TimeProvider.System)));
    }
}
