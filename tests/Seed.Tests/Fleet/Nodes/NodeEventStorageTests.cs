using Akka.Event;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.Tests.History;

namespace ClusterMonitor.Seed.Tests.Fleet.Nodes;

public sealed class NodeEventStorageTests : ArchiveTestBase
{
    private const long DayMs = TimeSpan.MillisecondsPerDay;

    [Fact]
    public async Task A_restarted_seed_requests_only_the_events_that_it_lacks()
    {
        using var store = CreateStore();
        await DeliverAsync(CreateReceiver(store), agentSequence: 20, expectedAfter: 0, CreateEvent(1), CreateEvent(2));
        await WaitForCountAsync(store, 2);

        await DeliverAsync(CreateReceiver(store), agentSequence: 30, expectedAfter: 20, CreateEvent(3));
        await WaitForCountAsync(store, 3);
    }

    [Fact]
    public async Task An_agent_whose_numbers_restart_is_read_again_without_duplicates()
    {
        using var store = CreateStore();
        await store.AppendAsync("n1", [CreateEvent(1)], sequence: 900, trim: false);
        var receiver = CreateReceiver(store);

        await DeliverAsync(receiver, agentSequence: 5, expectedAfter: 900);
        var forged = new ChangeEvent(CreateEvent(3)) { Kind = ChangeEventKind.Mark };
        await DeliverAsync(receiver, agentSequence: 5, expectedAfter: 0, CreateEvent(1), CreateEvent(2), forged);

        await WaitForCountAsync(store, 2);
        Assert.Empty(store.Read(null, ChangeEventKind.Mark, 0, long.MaxValue, 10));
    }

    [Fact]
    public async Task Events_are_limited_per_node_expire_with_the_minutes_and_are_removed_with_their_node()
    {
        using var store = CreateStore();
        var writer = new ArchiveWriter(History.Database);
        await store.AppendAsync("n2", [CreateEvent(0)], sequence: 1, trim: true);
        await store.AppendAsync("n1", [.. Enumerable.Range(0, NodeEventStore.MaxEventsPerNode + 5).Select(CreateEvent)], 1, trim: true);
        Assert.Equal((NodeEventStore.MaxEventsPerNode, CreateEvent(5)), (Read(store, "n1").Count, Read(store, "n1")[^1]));

        writer.Write(NodeCompactor.CreateExpirationChange("n2", Retention, NodeTestData.T0 + (29 * DayMs)));
        writer.Write(NodeCompactor.CreateExpirationChange("n1", Retention, NodeTestData.T0 + (32 * DayMs)));
        Assert.Equal((0, 1), (Read(store, "n1").Count, Read(store, "n2").Count));

        writer.DeleteNode("n2");
        Assert.Empty(Read(store, "n2"));
    }

    private static ChangeEvent CreateEvent(int second) =>
        new() { TimeMs = NodeTestData.T0 + (second * 1000L), Kind = ChangeEventKind.Unit, Subject = "a", Text = "unit a restarted" };

    private static List<ChangeEvent> Read(NodeEventStore store, string nodeId) =>
        store.Read([nodeId], ChangeEventKind.Unit, 0, long.MaxValue, int.MaxValue).ConvertAll(row => row.Event);

    private static Task WaitForCountAsync(NodeEventStore store, int count) =>
        NodeRegistryHarness.WaitUntilAsync(() => Read(store, "n1").Count == count);

    /// <summary>Connecting an agent creates the journal, without which the archive tables are not created.</summary>
    private NodeEventStore CreateStore()
    {
        Harness.ConnectAgent();
        return new NodeEventStore(History.Database);
    }

    private NodeEventReceiver CreateReceiver(NodeEventStore store) =>
        new("n1", store, Harness.Agent.Ref, TimeProvider.System, NoLogger.Instance);

    private async Task DeliverAsync(NodeEventReceiver receiver, long agentSequence, long expectedAfter, params ChangeEvent[] events)
    {
        AgentRequest? request = null;
        await NodeRegistryHarness.WaitUntilAsync(() =>
        {
            receiver.OnSample(agentSequence);
            request = Harness.Agent.HasMessages ? Harness.Agent.ReceiveOne() as AgentRequest : null;
            return request is not null;
        });
        Assert.Equal(expectedAfter, ((HostEventsRequest)request!.CreateMessage(1)).AfterSequence);
        Harness.Agent.Reply(new HostEvents { Events = { events }, LastSequence = agentSequence });
    }
}
