using ClusterMonitor.Hosting;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;
using Hocon;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// A seed without a network: registry, aggregates, fleet, archivist and journal as they are in the program, agents in the same process, and
/// a clock that is moved by hand, so that hours of history are made in seconds.
/// </summary>
internal sealed class SeedStandIn
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly ActorSystem _system;
    private readonly List<IActorRef> _agents = [];

    private SeedStandIn(ActorSystem system, string database, HandClock clock, Action<string> say)
    {
        _system = system;
        Clock = clock;
        Journal = new SqlHistory(HistoryDatabase.Sqlite($"Data Source={database}"), say);
        var facts = new SeedIdentity("bench", "", "0", 0, 1);
        var journal = Journal;
        var membership = system.ActorOf(Props.Create(() => new Admission()), SeedPaths.Membership);
        var fleet = system.ActorOf(Props.Create(() => new FleetProjection(facts, membership, clock, null)), SeedPaths.Fleet);
        var needs = new NodesDependencies(membership, fleet, journal, clock)
        {
            Archive = system.ActorSelection("/user/" + SeedPaths.Archive),
        };
        var settings = new NodesSettings("bench", 1) { ArchiveLag = TimeSpan.FromHours(6) };
        var nodes = system.ActorOf(Props.Create(() => new NodeRegistry(settings, needs)), SeedPaths.Nodes);
        var archiving = new ArchiveSettings(new ArchiveRetention(TimeSpan.FromHours(24), TimeSpan.FromDays(30), TimeSpan.FromDays(730)))
        {
            Round = TimeSpan.FromSeconds(1),
            Share = 1,
        };
        system.ActorOf(Props.Create(() => new Compactor(archiving, nodes, fleet, journal, clock)), SeedPaths.Archive);
        Nodes = nodes;
        History = new NodeHistory(nodes, journal, say);
    }

    /// <summary>The seed's clock.</summary>
    public HandClock Clock { get; }

    /// <summary>Its database.</summary>
    public SqlHistory Journal { get; }

    /// <summary>Its registry.</summary>
    public IActorRef Nodes { get; }

    /// <summary>Its history.</summary>
    public NodeHistory History { get; }

    /// <summary>Starts it on a database.</summary>
    public static SeedStandIn Start(string database, HandClock clock, Action<string> say)
    {
        HistoryDatabase.Sqlite($"Data Source={database}").Claim(say);

        // The journal is set as that of a seed; links and cluster are left out.
        var storage = new Dictionary<string, string>
        {
            ["MONITOR_SEED_STORAGE_CONNECTION_STRING"] = $"Data Source={database};Default Timeout=5",
        };
        var folder = new DataFolder(Path.GetDirectoryName(database)!);
        var persistence = AkkaConfig.ForSeed(SettingsLoader.Load(storage, HoconObject.Empty), folder).GetConfig("akka.persistence");
        var config = ConfigurationFactory.ParseString($"akka.loglevel = WARNING\nakka.persistence {{ {persistence} }}");
        return new SeedStandIn(ActorSystem.Create("clustermonitor", MonitorSystem.Setup(config)), database, clock, say);
    }

    /// <summary>An agent joins for each of these nodes.</summary>
    public async Task Join(IEnumerable<string> nodeIds, MetricSchema schema)
    {
        foreach (var id in nodeIds)
        {
            var nodes = Nodes;
            var agent = _system.ActorOf(Props.Create(() => new Agent(nodes)));
            await agent.Ask<string>(new NodeHello { NodeId = id, Name = id, Incarnation = 7, Schema = schema.ToProto() }, Patience);
            _agents.Add(agent);
        }
    }

    /// <summary>Each agent sends what it has of some seconds, on both lanes; returns when all is acked.</summary>
    public Task Send(IReadOnlyList<AgentLot> lots) => Task.WhenAll(_agents.Zip(lots, (agent, lot) => agent.Ask<string>(lot, Patience)));

    /// <summary>Stops it.</summary>
    public Task Stop() => _system.Terminate();

    /// <summary>Lets everybody in.</summary>
    private sealed class Admission : ReceiveActor
    {
        public Admission()
        {
            Receive<AdmitAgent>(claim => Sender.Tell(new AgentAdmitted(claim.Hello, claim.Agent), Self));
            ReceiveAny(_ => { });
        }
    }

    private sealed class Agent : ReceiveActor
    {
        private IActorRef _asker = ActorRefs.Nobody;
        private IActorRef _aggregate = ActorRefs.Nobody;
        private long _last;

        public Agent(ICanTell nodes)
        {
            Receive<NodeHello>(hello =>
            {
                _asker = Sender;
                nodes.Tell(hello, Self);
            });
            Receive<HelloAccepted>(_ =>
            {
                _aggregate = Sender;
                _asker.Tell("joined", Self);
            });
            Receive<AgentLot>(lot =>
            {
                _asker = Sender;
                _last = lot.Block.Sequence;
                foreach (var live in lot.Live)
                {
                    _aggregate.Tell(live, Self);
                }

                _aggregate.Tell(lot.Block, Self);
            });
            Receive<BlockAcked>(acked =>
            {
                if (acked.Sequence == _last)
                {
                    _asker.Tell("acked", Self);
                }
            });
            ReceiveAny(_ => { });
        }
    }
}

/// <summary>What an agent sends of some seconds.</summary>
/// <param name="Live">Each second.</param>
internal sealed record AgentLot(IReadOnlyList<LiveSample> Live, BlockOffered Block);

/// <summary>A clock that is moved by hand; timers run by the machine's.</summary>
internal sealed class HandClock(long nowMs) : TimeProvider
{
    private long _nowMs = nowMs;

    /// <summary>Unix milliseconds.</summary>
    public long NowMs
    {
        get => Volatile.Read(ref _nowMs);
        set => Volatile.Write(ref _nowMs, value);
    }

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(NowMs);
}
