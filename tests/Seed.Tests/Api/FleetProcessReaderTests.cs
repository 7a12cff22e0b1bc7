using ClusterMonitor.Seed.Api;

namespace ClusterMonitor.Seed.Tests.Api;

public sealed class FleetProcessReaderTests : AkkaTestKit
{
    [Fact]
    public async Task Nodes_without_a_list_are_named()
    {
        var reading = ReadAsync("WEB-*");
        Assert.Equal("web-1", ExpectMsg<AgentRequest>().NodeId);
        LastSender.Tell(new ProcessList { Processes = { new ProcessLine { Name = "nginx" } } }, TestActor);
        Assert.Equal("web-2", ExpectMsg<AgentRequest>().NodeId);
        LastSender.Tell(new QueryRefused { Text = "the agent is not connected" }, TestActor);

        var list = Assert.IsType<FleetProcessList>(await reading);

        Assert.Equal(("web-1", 1), (Assert.Single(list.Processes).Node, list.NodeCount));
        Assert.Equal(
            [("web-3", "not reporting"), ("web-2", "the agent is not connected")],
            list.Warnings.Select(warning => (Assert.Single(warning.Nodes), warning.Message)));
    }

    [Fact]
    public async Task A_pattern_that_matches_no_node_is_rejected() =>
        Assert.Equal("node \"cache-*\" not found", Assert.IsType<QueryRefused>(await ReadAsync("web-1,cache-*")).Text);

    private static FleetNode CreateNode(string id, AvailabilityState state = AvailabilityUp) =>
        new() { NodeId = id, Status = new NodeStatus { State = state } };

    private Task<IMessage> ReadAsync(string nodes)
    {
        var reading = new FleetProcessReader(TestActor, TestActor, null!, TimeProvider.System).ReadAsync(new() { Nodes = nodes });
        ExpectMsg<FleetStatusQuery>();
        LastSender.Tell(
            new FleetStatus([CreateNode("db-1"), CreateNode("web-1"), CreateNode("web-2"), CreateNode("web-3", AvailabilityDown)]),
            TestActor);
        return reading;
    }
}
