using Akka.Cluster.Sharding;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Fleet.Membership;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Verifies when a seed redirects an agent to the seed that hosts its node actor.</summary>
public sealed class AgentProxyTests : AkkaTestKit
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly ManualTimeProvider _clock = new(DateTimeOffset.UnixEpoch, uptime: TimeSpan.FromHours(1));
    private readonly AgentRedirectRateLimiter _moves;
    private readonly TestProbe _agent;
    private readonly TestProbe _region;
    private readonly IActorRef _proxy;

    public AgentProxyTests()
    {
        (_agent, _region) = (CreateTestProbe(), CreateTestProbe());
        _moves = new AgentRedirectRateLimiter(_clock, new SeedLinks(isBehind: false, isPeerBehind: false));
        var (singleton, region, moves) = (CreateTestProbe().Ref, _region.Ref, _moves);
        _proxy = Sys.ActorOf(Props.Create(() => new AgentProxy("web", new SeedIdentity("a", "", "", 0, 1), singleton, region, moves)));
        _proxy.Tell(new NodeHello(), _agent);
        _proxy.Tell(new KnownSeeds { Together = true });
    }

    [Fact]
    public void Redirects_an_agent_with_a_remote_node_actor_and_repeats_every_30_blocks()
    {
        var moveRequests = Enumerable.Range(0, 61).Where(_ => MoveAfterAck(new RemoteActorRefStub()) == "10.0.0.2:4053");
        Assert.Equal([0, 30, 60], moveRequests);
    }

    [Fact]
    public void Does_not_redirect_an_agent_whose_node_actor_is_local() => Assert.Null(MoveAfterAck(_region.Ref));

    [Fact]
    public void Rate_limits_redirects()
    {
        Assert.Equal(15, Enumerable.Range(0, 100).Count(_ => _moves.TryAcquire(Address.AllSystems)));
        Assert.Null(MoveAfterAck(new RemoteActorRefStub()));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("10.0.0.2:4053", MoveAfterAck(new RemoteActorRefStub()));
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void Agents_are_redirected_unless_both_seeds_are_behind(bool isBehind, bool isTargetBehind, bool isAllowed) => Assert.Equal(
        isAllowed, new AgentRedirectRateLimiter(_clock, new SeedLinks(isBehind, isTargetBehind)).TryAcquire(Address.AllSystems));

    /// <summary>Returns the address that the agent is redirected to after its next sample, or null if it is not redirected.</summary>
    private string? MoveAfterAck(IActorRef nodeActor)
    {
        _proxy.Tell(new BlockAcked(), nodeActor);
        _proxy.Tell(new LiveSample(), _agent);
        _proxy.Tell("end");
        Assert.IsType<LiveSample>(_region.ExpectMsg<ShardingEnvelope>(WaitTimeout).Message);
        _agent.ExpectMsg<BlockAcked>(WaitTimeout);
        if (_agent.ExpectMsg<object>(WaitTimeout) is not KnownSeeds known)
        {
            return null;
        }

        _agent.ExpectMsg("end", WaitTimeout);
        return known.MoveTo;
    }

    private sealed class RemoteActorRefStub : MinimalActorRef
    {
        public override ActorPath Path { get; } = ActorPath.Parse("akka.ssl.tcp://clustermonitor@10.0.0.2:4053/user/web");

        public override IActorRefProvider Provider => throw new NotSupportedException();
    }

    private sealed class SeedLinks(bool isBehind, bool isPeerBehind) : IPeerActivityProvider
    {
        public SeedLoad Load => new(isBehind ? 3_000 : 0, DelaysConnections: false);

        public long? GetIdleMs(Address address) => 0;

        public bool IsPeerBehind(Address seed) => isPeerBehind;
    }
}
