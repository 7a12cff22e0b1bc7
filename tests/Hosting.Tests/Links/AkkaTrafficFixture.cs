using Akka.Remote.Transport;
using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>A payload that a real actor system wrote to its transport.</summary>
/// <param name="From">The sender's host name.</param>
/// <param name="To">The recipient's host name.</param>
/// <param name="Payload">The encoded Akka.Remote PDU.</param>
public sealed record CapturedPayload(string From, string To, ReadOnlyMemory<byte> Payload);

/// <summary>
/// Captures the traffic between a seed, two agents, a dashboard and an unauthorized peer over Akka.NET's in-memory test transport. The
/// traffic covers joining, gossip, leaving, remote watches, dashboard requests, and messages that a seed must reject.
/// </summary>
public sealed class AkkaTrafficFixture : IAsyncLifetime
{
    public const string Seed = "seed";
    public const string Agent = "web-1";
    public const string OtherAgent = "web-2";
    public const string Dashboard = "ada";
    public const string Attacker = "thief";

    private static readonly string[] Hosts = [Seed, Agent, OtherAgent, Dashboard, Attacker];

    private readonly AssociationRegistry _registry;
    private readonly string _registryKey = Guid.NewGuid().ToString("N");

    public AkkaTrafficFixture() => _registry = AssociationRegistry.Get(_registryKey);

    /// <summary>All captured payloads, in the order in which they were sent.</summary>
    public IReadOnlyList<CapturedPayload> Payloads { get; private set; } = [];

    public static Address GetAddress(string host) => new("akka.test", AkkaConfig.SystemName, host, 1 + Array.IndexOf(Hosts, host));

    public IEnumerable<ReadOnlyMemory<byte>> GetPayloads(string from, string to) =>
        Payloads.Where(s => s.From == from && s.To == to).Select(s => s.Payload);

    public async Task InitializeAsync()
    {
        var systems = Hosts.ToDictionary(h => h, StartSystem);
        try
        {
            var seed = GetAddress(Seed);
            systems[Seed].ActorOf(Props.Create(() => new FakeNodeRegistry()), "nodes");
            await Cluster.Get(systems[Seed]).JoinAsync(seed);
            await Cluster.Get(systems[Agent]).JoinSeedNodesAsync([seed]);
            await Cluster.Get(systems[OtherAgent]).JoinSeedNodesAsync([seed]);

            systems[Agent].ActorOf(Props.Create(() => new FakeUplink($"{seed}/user/nodes")), "uplink");
            systems[Dashboard].ActorOf(Props.Create(() => new FakeUplink($"{seed}/user/nodes")), "uplink");
            await WaitForPayloadsAsync(
                Agent, Seed, "4053 a1", "4053 a6", "22 Watch", "22 Unwatch", "5 HB", "5 HBR", "5 GossipStatus", "Heartbeat");
            await WaitForPayloadsAsync(Dashboard, Seed, "4053 a1", "4053 a6", "22 Watch", "22 Unwatch", "16 RWHB");
            await WaitForPayloadsAsync(Agent, OtherAgent, "5 HB", "5 HBR", "5 GossipStatus");

            await SendForbiddenMessagesAsync(systems[Attacker], seed);
            await Cluster.Get(systems[Agent]).LeaveAsync().WaitAsync(TimeSpan.FromSeconds(60));
            await WaitForPayloadsAsync(Agent, Seed, "5 InternalClusterAction+ExitingConfirmed");
        }
        finally
        {
            await Task.WhenAll(systems.Values.Select(s => s.Terminate()));
        }

        Payloads = GetCapturedPayloads();
    }

    public Task DisposeAsync()
    {
        _registry.Reset();
        return Task.CompletedTask;
    }

    private async Task SendForbiddenMessagesAsync(ActorSystem attacker, Address seed)
    {
        var nodes = attacker.ActorSelection($"{seed}/user/nodes");
        var nodesRef = (IInternalActorRef)await nodes.ResolveOne(TimeSpan.FromSeconds(60));
        nodes.Tell("a text");
        nodes.Tell(new Uri("http://any.type/of/dotnet"));
        nodes.Tell(new Status.Failure(new InvalidOperationException("an exception of any type")));
        attacker.ActorOf(Props.Create(() => new FakeNodeRegistry()).WithDeploy(Deploy.None.WithScope(new RemoteScope(seed))), "planted");
        nodesRef.Suspend();
        nodesRef.Resume();
        nodesRef.Restart(new InvalidOperationException("again"));
        nodes.Tell(Kill.Instance);
        nodes.Tell(PoisonPill.Instance);
        nodesRef.Stop();
        await WaitForPayloadsAsync(
            Attacker,
            Seed,
            "17 String",
            "1",
            "16 STF",
            "3",
            "22 Suspend",
            "22 Resume",
            "22 Recreate",
            "16 K",
            "16 PP",
            "22 Terminate",
            "16 ID");
    }

    private async Task WaitForPayloadsAsync(string from, string to, params string[] kinds)
    {
        using var cts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        List<string> missing;
        while ((missing = [.. kinds.Except(GetCapturedPayloads()
            .Where(s => s.From == from && s.To == to)
            .Select(s => DecodedAkkaPayload.Decode(s.Payload).Kind))]).Count > 0)
        {
            Assert.False(cts.IsCancellationRequested, $"Timed out waiting for payloads from {from} to {to}: {string.Join(", ", missing)}");
            await timer.WaitForNextTickAsync();
        }
    }

    private List<CapturedPayload> GetCapturedPayloads() => [.. _registry
        .LogSnapshot()
        .OfType<WriteAttempt>()
        .Select(w => new CapturedPayload(w.Sender.Host, w.Recipient.Host, w.Payload.Memory))];

    private ActorSystem StartSystem(string host)
    {
        var address = GetAddress(host).WithProtocol("test");
        var config = ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = ERROR, loggers = [], stdout-loglevel = OFF, log-serializer-override-on-start = off
              actor.provider = {{(host is Dashboard or Attacker ? "remote" : "cluster")}}
              remote {
                enabled-transports = ["akka.remote.test"]
                test { transport-class = "Akka.Remote.Transport.TestTransport, Akka.Remote", applied-adapters = [], registry-key = "{{_registryKey}}", local-address = "{{address}}", maximum-payload-bytes = 1000000, scheme-identifier = test }
                transport-failure-detector.heartbeat-interval = 200ms
                watch-failure-detector { heartbeat-interval = 200ms, acceptable-heartbeat-pause = 60s }
              }
              cluster {
                roles = [{{(host == Seed ? AkkaConfig.SeedRole : AkkaConfig.AgentRole)}}], downing-provider-class = ""
                gossip-interval = 200ms, leader-actions-interval = 200ms, run-coordinated-shutdown-when-down = off
                failure-detector { heartbeat-interval = 200ms, acceptable-heartbeat-pause = 60s }
              }
              coordinated-shutdown { run-by-clr-shutdown-hook = off, exit-clr = off, run-by-actor-system-terminate = off }
            }
            """);
        var setup = BootstrapSetup.Create().WithConfig(config);
        return ActorSystem.Create(
            AkkaConfig.SystemName, host == Attacker ? ActorSystemSetup.Create(setup) : setup.And(MonitorSerializer.Setup));
    }

    /// <summary>Implements the part of the node registry protocol that agents use.</summary>
    private sealed class FakeNodeRegistry : ReceiveActor
    {
        public FakeNodeRegistry() => Receive<NodeHello>(hello => Context.ActorOf(Props.Create(() => new FakeNode())).Forward(hello));
    }

    private sealed class FakeNode : ReceiveActor
    {
        public FakeNode() => Receive<NodeHello>(_ => Sender.Tell(new HelloAccepted()));
    }

    /// <summary>Sends a hello through an actor selection, watches the responder, sends it a sample, and then unwatches it.</summary>
    private sealed class FakeUplink : ReceiveActor, IWithTimers
    {
        public FakeUplink(string nodes)
        {
            Context.ActorSelection(nodes).Tell(new NodeHello { Name = AkkaTrafficFixture.Agent, NodeId = "id-1" });
            Receive<HelloAccepted>(_ =>
            {
                Context.Watch(Sender);
                Sender.Tell(new LiveSample { NodeId = "id-1", Values = { Enumerable.Range(0, 120).Select(i => i * 1_000L) } });
                Timers.StartSingleTimer("forget", Sender, TimeSpan.FromSeconds(1));
            });
            Receive<IActorRef>(node => Context.Unwatch(node));
        }

        public ITimerScheduler Timers { get; set; } = null!;
    }
}
