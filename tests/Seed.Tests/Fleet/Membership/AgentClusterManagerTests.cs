using System.Threading.Channels;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Tests.Certificates;

namespace ClusterMonitor.Seed.Tests.Fleet.Membership;

public sealed class AgentClusterManagerTests
{
    [Fact]
    public async Task Failure_detector_of_every_cluster_follows_the_link()
    {
        await using var seed = await TlsTestSeed.StartAsync();
        var clusters = AgentClusterManager.Get(seed.System);
        clusters.MaxAgentsPerCluster = 1;
        seed.System.ActorOf(Props.Create(() => new ClusterListener(TimeProvider.System)));
        for (var i = 0; i < 2; i++)
        {
            var agent = seed.StartPeer(seed.Folder.LocalAgentCertificate, PeerRoles.Agent);
            var address = Cluster.Get(agent).SelfAddress;
            Cluster.Get(agent).JoinSeedNodes([Cluster.Get(seed.System).SelfAddress]);
            await TlsTestSeed.WaitAsync(
                () => clusters.All.Where(c => c.FailureDetector.IsMonitoring(address) && c.FailureDetector.IsAvailable(address)));
            var cluster = clusters.All.ElementAt(i);

            await agent.Terminate();
            await TlsTestSeed.WaitAsync(() => new[] { address }.Where(a => PeerLinkManager.Get(seed.System).GetPeer(a) is null));

            Assert.False(cluster.FailureDetector.IsAvailable(address));
            await TlsTestSeed.WaitAsync(() => cluster.State.Unreachable.Where(m => m.Address == address));
        }
    }

    [Fact]
    public async Task Agent_joins_between_the_delays_of_a_seed_that_never_recovers()
    {
        await using var seed = await TlsTestSeed.StartAsync();
        var (cluster, backlog) = (Cluster.Get(seed.System), PeerLinkManager.Get(seed.System).Backlog);
        seed.System.ActorOf(Props.Create(() => new ClusterListener(TimeProvider.System)));
        var agent = Cluster.Get(seed.StartPeer(seed.Folder.LocalAgentCertificate, PeerRoles.Agent));
        backlog.RecordDelayedConnection(SeedBacklog.MaxDelayMs + 1);

        agent.JoinSeedNodes([cluster.SelfAddress]);

        await TlsTestSeed.WaitAsync(() =>
        {
            backlog.RecordDelayedConnection(SeedBacklog.MaxDelayMs + 1);
            return cluster.State.Members.Where(m => m.Address == agent.SelfAddress);
        });
    }

    [Fact]
    public async Task A_quarantine_is_no_evidence_about_an_agent_without_a_link()
    {
        await using var seed = await TlsTestSeed.StartAsync();
        var reasons = Channel.CreateUnbounded<string>();
        var listener = await seed.System.ActorOf(Props.Create(() => new ListenerParent(reasons.Writer))).Ask<IActorRef>("child");
        var address = Cluster.Get(seed.System).SelfAddress.WithPort(1);
        var peer = new PeerIdentity("web-1", PeerRoles.Agent, "n1", "1", null);

        listener.Tell(new Akka.Remote.QuarantinedEvent(address, 1));
        listener.Tell(new LinkTerminated(address, peer, new LinkCloseInfo("closed", HasLeft: false)));

        Assert.Equal("closed", await reasons.Reader.ReadAsync());
    }

    [Slow]
    [Fact]
    public async Task Limits_agents_per_cluster_and_quarantines_a_downed_agent_without_convergence()
    {
        await using var seed = await TlsTestSeed.StartAsync();
        var (address, clusters) = (Cluster.Get(seed.System).SelfAddress, AgentClusterManager.Get(seed.System));
        clusters.MaxAgentsPerCluster = 2;
        seed.System.ActorOf(Props.Create(() => new ClusterListener(TimeProvider.System)));
        var agents = Enumerable.Range(0, 5).Select(_ => seed.StartPeer(seed.Folder.LocalAgentCertificate, PeerRoles.Agent)).ToList();
        foreach (var a in agents)
        {
            Cluster.Get(a).JoinSeedNodes([address]);
        }

        await TlsTestSeed.WaitAsync(() => new[] { CountAgentsPerCluster() }.Where(a => a.Sum() == agents.Count));
        Assert.Equal([2, 2, 1], CountAgentsPerCluster());
        Assert.Equal("akka.ssl.tcp", address.Protocol);

        // An unreachable member prevents convergence, and therefore the removal of the downed member.
        var cluster = clusters.All.ElementAt(1);
        var members = agents.Where(a => cluster.State.Members.Any(m => m.Address == Cluster.Get(a).SelfAddress)).ToList();
        await members[0].Terminate();
        await TlsTestSeed.WaitAsync(() => cluster.State.Unreachable);

        var lastAgent = members[1];
        var terminationReason = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        Action<string> onTerminated = reason => terminationReason.TrySetResult(reason);
        lastAgent.ActorOf(Props.Create(() => new QuarantineWatcher(address, onTerminated)));
        clusters.TryMarkDown(Cluster.Get(lastAgent).SelfAddress);
        await TlsTestSeed.WaitAsync(() =>
        {
            // Simulates the hello messages that the agent sends periodically.
            lastAgent.ActorSelection(seed.GetActorPath("nodes")).Tell(new NodeHello { NodeId = "n" });
            return new[] { terminationReason.Task }.Where(e => e.IsCompleted);
        });
        Assert.Contains("quarantined", await terminationReason.Task, StringComparison.Ordinal);
        Assert.Equal([2, 2, 1], CountAgentsPerCluster());

        clusters.TryMarkDown(clusters.All.Last().State.Members.Single(m => m.HasRole(AkkaConfig.AgentRole)).Address);
        await TlsTestSeed.WaitAsync(() => new[] { CountAgentsPerCluster() }.Where(counts => counts.SequenceEqual([2, 2, 0])));

        IEnumerable<int> CountAgentsPerCluster() =>
            clusters.All.Select(c => c.State.Members.Count(m => m.HasRole(AkkaConfig.AgentRole))).ToList();
    }

    private sealed class ListenerParent : ReceiveActor
    {
        public ListenerParent(ChannelWriter<string> closeReasons)
        {
            var listener = Context.ActorOf(Props.Create(() => new ClusterListener(TimeProvider.System)));
            Receive<string>(_ => Sender.Tell(listener));
            Receive<LinkStateChanged>(change => closeReasons.TryWrite(change.Detail), change => !change.IsOpen);
        }
    }
}
