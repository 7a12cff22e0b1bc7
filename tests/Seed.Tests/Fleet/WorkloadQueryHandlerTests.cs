using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Nodes;

namespace ClusterMonitor.Seed.Tests.Fleet;

public sealed class WorkloadQueryHandlerTests : TestKit
{
    [Fact]
    public void The_fleets_list_has_the_true_total_and_keeps_failed_workloads()
    {
        var (nodes, membership) = (CreateTestProbe(), CreateTestProbe());
        var desk = Sys.ActorOf(Props.Create(() => new WorkloadQueryHandler(nodes.Ref, membership.Ref, "seed", TimeProvider.System)));
        desk.Tell(new WorkloadsQuery(), TestActor);
        membership.ExpectMsg<FleetStatusQuery>();
        membership.Reply(new FleetStatus([Node("a"), Node("b")]));

        nodes.ExpectMsg<AgentRequest>();
        nodes.Reply(new WorkloadList
        {
            Total = 7000,
            Workloads = { Enumerable.Range(0, 5000).Select(_ => new WorkloadLine { CpuPermyriad = 5 }) },
        });

        // An older agent sends no total.
        nodes.ExpectMsg<AgentRequest>();
        nodes.Reply(new WorkloadList { Workloads = { new WorkloadLine { Name = "failed", InTrouble = true } } });

        var list = ExpectMsg<WorkloadList>();
        Assert.Equal((7001, 5000, "failed"), (list.Total, list.Workloads.Count, list.Workloads[^1].Name));
    }

    private static FleetNode Node(string id) => new() { NodeId = id, Standing = new NodeStanding { State = AvailabilityUp } };
}
