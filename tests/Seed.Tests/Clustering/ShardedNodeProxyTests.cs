using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Verifies that registry commands reach a node actor while it is moving to another seed.</summary>
public sealed class ShardedNodeProxyTests : AkkaTestKit
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TestProbe _region;
    private readonly IActorRef _proxy;

    public ShardedNodeProxyTests()
        : base(TestConfigs.TestSchedulerConfig)
    {
        _region = CreateTestProbe();
        var (region, nobody) = (_region.Ref, ActorRefs.Nobody);
        var readers = new SampleConsumers(nobody, nobody, nobody, nobody);
        _proxy = Sys.ActorOf(Props.Create(() => new ShardedNodeProxy("n1", region, readers, new SchemaPool())));
        _proxy.Tell(new SetNodeName("web"));
        Assert.Equal("web", ExpectCommand().Named);
    }

    [Fact]
    public void Resends_the_name_until_acknowledged_and_then_sends_the_latest_commands()
    {
        _proxy.Tell(new AgentAdmitted(new NodeHello { Incarnation = 1 }, TestActor));
        _proxy.Tell(new AgentTerminated("n1", 1));
        _proxy.Tell(new AgentAdmitted(new NodeHello { Incarnation = 2 }, TestActor));
        _proxy.Tell(new AggregateQuery("n1"));
        Assert.True(ExpectCommand().Values);

        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(500));
        Assert.Equal("web", ExpectCommand().Named);

        _proxy.Tell(new NodeUpdate { Here = true }, CreateTestProbe());
        Assert.Equal(1UL, ExpectCommand().Gone);
        Assert.Equal(2UL, ExpectCommand().Admitted.Hello.Incarnation);

        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMinutes(1));
        _proxy.Tell(new AgentTerminated("n1", 2));
        Assert.Equal(2UL, ExpectCommand().Gone);
    }

    [Fact]
    public void Stops_when_the_node_actor_stops()
    {
        var node = CreateTestProbe();
        Watch(_proxy);
        _proxy.Tell(new NodeUpdate { Here = true }, node);
        Sys.Stop(node);
        ExpectTerminated(_proxy, Timeout);
    }

    private NodeCommand ExpectCommand() => (NodeCommand)_region.ExpectMsg<ShardingEnvelope>(Timeout).Message;
}
