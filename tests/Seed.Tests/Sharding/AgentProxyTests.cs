using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>When a seed asks an agent to move to the seed of its node actor.</summary>
public sealed class AgentProxyTests : TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly HandClock _clock = new(DateTimeOffset.UnixEpoch);
    private readonly AgentMoves _moves;
    private readonly TestProbe _agent;
    private readonly TestProbe _region;
    private readonly IActorRef _proxy;

    public AgentProxyTests()
    {
        (_agent, _region, _moves) = (CreateTestProbe(), CreateTestProbe(), new AgentMoves(_clock));
        var (singleton, region, moves) = (CreateTestProbe().Ref, _region.Ref, _moves);
        _proxy = Sys.ActorOf(Props.Create(() => new AgentProxy("web", new SeedIdentity("a", "", "", 0, 1), singleton, region, moves)));
        _proxy.Tell(new NodeHello(), _agent);
        _proxy.Tell(new SeedsKnown { Together = true });
    }

    [Fact]
    public void An_agent_whose_blocks_another_seed_acks_is_asked_to_move_and_asked_again_after_30_blocks()
    {
        var asked = Enumerable.Range(0, 61).Where(_ => MoveAfterAck(new OtherSeed()) == "10.0.0.2:4053");
        Assert.Equal([0, 30, 60], asked);
    }

    [Fact]
    public void An_agent_whose_node_actor_is_here_stays() => Assert.Null(MoveAfterAck(_region.Ref));

    [Fact]
    public void An_agent_waits_for_its_turn_when_many_move()
    {
        Assert.Equal(15, Enumerable.Range(0, 100).Count(_ => _moves.TryTake()));
        Assert.Null(MoveAfterAck(new OtherSeed()));
        _clock.Move(TimeSpan.FromSeconds(1));
        Assert.Equal("10.0.0.2:4053", MoveAfterAck(new OtherSeed()));
    }

    /// <summary>Where the agent is sent with its next sample; null: nowhere.</summary>
    private string? MoveAfterAck(IActorRef nodeActor)
    {
        _proxy.Tell(new BlockAcked(), nodeActor);
        _proxy.Tell(new LiveSample(), _agent);
        _proxy.Tell("end");
        Assert.IsType<LiveSample>(_region.ExpectMsg<ShardingEnvelope>(Patience).Message);
        _agent.ExpectMsg<BlockAcked>(Patience);
        if (_agent.ExpectMsg<object>(Patience) is not SeedsKnown known)
        {
            return null;
        }

        _agent.ExpectMsg("end", Patience);
        return known.MoveTo;
    }

    private sealed class OtherSeed : MinimalActorRef
    {
        public override ActorPath Path { get; } = ActorPath.Parse("akka.ssl.tcp://clustermonitor@10.0.0.2:4053/user/web");

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }
}
