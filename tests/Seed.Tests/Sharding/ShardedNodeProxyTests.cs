using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>The registry's orders reach a node actor that is on its way to another seed.</summary>
public sealed class ShardedNodeProxyTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TestProbe _region;
    private readonly IActorRef _standIn;

    public ShardedNodeProxyTests()
        : base(TestConfigs.TestSchedulerConfig)
    {
        _region = CreateTestProbe();
        var (region, nobody) = (_region.Ref, ActorRefs.Nobody);
        var readers = new SampleReaders(nobody, nobody, nobody, nobody);
        _standIn = Sys.ActorOf(Props.Create(() => new ShardedNodeProxy("n1", region, readers, new SchemaPool())));
        _standIn.Tell(new NodeNamed("web"));
        Assert.Equal("web", Next().Named);
    }

    [Fact]
    public void A_name_that_went_to_a_dead_seed_is_sent_again_and_the_last_orders_follow_the_answer()
    {
        _standIn.Tell(new AgentAdmitted(new NodeHello { Incarnation = 1 }, TestActor));
        _standIn.Tell(new AgentGone("n1", 1));
        _standIn.Tell(new AgentAdmitted(new NodeHello { Incarnation = 2 }, TestActor));
        _standIn.Tell(new AggregateQuery("n1"));
        Assert.True(Next().Values);

        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMilliseconds(500));
        Assert.Equal("web", Next().Named);

        _standIn.Tell(new NodeNews { Here = true }, CreateTestProbe());
        Assert.Equal(1UL, Next().Gone);
        Assert.Equal(2UL, Next().Admitted.Hello.Incarnation);

        ((TestScheduler)Sys.Scheduler).Advance(TimeSpan.FromMinutes(1));
        _standIn.Tell(new AgentGone("n1", 2));
        Assert.Equal(2UL, Next().Gone);
    }

    [Fact]
    public void It_ends_with_the_node_actor()
    {
        var node = CreateTestProbe();
        Watch(_standIn);
        _standIn.Tell(new NodeNews { Here = true }, node);
        Sys.Stop(node);
        ExpectTerminated(_standIn, Patience);
    }

    private NodeOrder Next() => (NodeOrder)_region.ExpectMsg<ShardingEnvelope>(Patience).Message;
}
