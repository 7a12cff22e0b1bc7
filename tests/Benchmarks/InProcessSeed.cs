using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;
using Hocon;

namespace ClusterMonitor.Benchmarks;

/// <summary>
/// Runs the production registry, aggregates, fleet projection, compactor and journal with in-process agents and no network. A manually
/// advanced clock allows hours of history to be generated in seconds.
/// </summary>
internal sealed class InProcessSeed
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly ArchiveRetention Retention = new(TimeSpan.FromHours(24), TimeSpan.FromDays(30), TimeSpan.FromDays(730));

    private readonly ActorSystem _system;
    private readonly List<IActorRef> _agents = [];

    private InProcessSeed(ActorSystem system, string database, ManualWallClock clock, Action<string> log)
    {
        _system = system;
        Clock = clock;
        Journal = new SqlHistoryStore(HistoryDatabase.CreateSqlite($"Data Source={database}"), log);
        var identity = new SeedIdentity("bench", "", "0", 0, 1);
        var journal = Journal;
        var membership = system.ActorOf(Props.Create(() => new FakeMembership()), SeedPaths.Membership);
        var problems = new SeedProblemRegistry(clock, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        var fleet = system.ActorOf(Props.Create(() => new FleetProjection(identity, membership, clock, null, problems)), SeedPaths.Fleet);
        var dependencies = new NodeRegistryDependencies(membership, fleet, journal, clock.Monitor)
        {
            RetiredNodes = null,
            Archive = system.ActorSelection("/user/" + SeedPaths.Archive),
            Alerts = ActorRefs.Nobody,
            Checks = ActorRefs.Nobody,
            Problems = problems,
            ProxyFactory = null,
        };
        var settings = new NodeRegistrySettings("bench", 1) { MaxArchiveLag = TimeSpan.FromHours(6) };
        var nodes = system.ActorOf(Props.Create(() => new NodeRegistry(settings, dependencies)), SeedPaths.Nodes);
        var archiveSettings = new ArchiveSettings(() => Retention) { PollInterval = TimeSpan.FromSeconds(1), TargetCpuFraction = 1 };
        system.ActorOf(
            Props.Create(() => new Compactor(archiveSettings, nodes, fleet, journal, clock.Monitor, problems)), SeedPaths.Archive);
        Nodes = nodes;
        History = new NodeHistory(nodes, journal, log);
    }

    public ManualWallClock Clock { get; }

    public SqlHistoryStore Journal { get; }

    public IActorRef Nodes { get; }

    public NodeHistory History { get; }

    public static InProcessSeed Start(string database, ManualWallClock clock, Action<string> log)
    {
        var history = HistoryDatabase.CreateSqlite($"Data Source={database}");
        history.ValidateAndInitialize(log);

        // Use the production journal configuration without the link and cluster settings.
        var storage = new Dictionary<string, string>
        {
            ["MONITOR_SEED_STORAGE_CONNECTION_STRING"] = $"Data Source={database};Default Timeout=5",
        };
        var folder = new DataFolder(Path.GetDirectoryName(database)!);
        var seed = AkkaConfig.ForSeed(SettingsLoader.Load(storage, HoconObject.Empty), folder);
        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = WARNING
            akka.log-serializer-override-on-start = off
            akka.persistence { {{seed.GetConfig("akka.persistence")}} }
            akka.stream { {{seed.GetConfig("akka.stream")}} }
            """);
        var system = ActorSystem.Create("clustermonitor", ActorSystemFactory.CreateSetup(config));
        JournalSchema.Prepare(system, history);
        return new InProcessSeed(system, database, clock, log);
    }

    /// <summary>Starts one agent per node ID and waits until each agent has joined.</summary>
    public async Task Join(IEnumerable<string> nodeIds, MetricSchema schema)
    {
        foreach (var id in nodeIds)
        {
            var nodes = Nodes;
            var agent = _system.ActorOf(Props.Create(() => new FakeAgent(nodes, schema)));
            await agent.Ask<string>(new NodeHello { NodeId = id, Name = id, Incarnation = 7 }, Timeout);
            _agents.Add(agent);

            // Blocks are ignored until the journal has been recovered, and these agents do not resend them.
            await nodes.Ask<HistoryContext>(new GetHistoryContext(id, 0, 0), Timeout);
        }
    }

    /// <summary>Sends one batch from each agent. The task completes when all blocks are acknowledged.</summary>
    public Task Send(IReadOnlyList<AgentBatch> batches) =>
        Task.WhenAll(_agents.Zip(batches, (agent, batch) => agent.Ask<string>(batch, Timeout)));

    public Task Stop() => _system.Terminate();

    /// <summary>Admits every agent.</summary>
    private sealed class FakeMembership : ReceiveActor
    {
        public FakeMembership()
        {
            Receive<AdmitAgent>(request => Sender.Tell(new AgentAdmitted(request.Hello, request.Agent), Self));
            ReceiveAny(_ => { });
        }
    }

    private sealed class FakeAgent : ReceiveActor
    {
        private IActorRef _replyTo = ActorRefs.Nobody;
        private IActorRef _aggregate = ActorRefs.Nobody;
        private long _lastSequence;

        public FakeAgent(ICanTell nodes, MetricSchema schema)
        {
            Receive<NodeHello>(hello =>
            {
                _replyTo = Sender;
                nodes.Tell(hello, Self);
            });
            Receive<HelloAccepted>(_ =>
            {
                _aggregate = Sender;
                _aggregate.Tell(schema.ToProto(), Self);
                _replyTo.Tell("joined", Self);
            });
            Receive<AgentBatch>(batch =>
            {
                _replyTo = Sender;
                _lastSequence = batch.Block.Sequence;
                if (batch.NewSchema is not null)
                {
                    _aggregate.Tell(batch.NewSchema, Self);
                }

                foreach (var live in batch.Live)
                {
                    _aggregate.Tell(live, Self);
                }

                _aggregate.Tell(batch.Block, Self);
            });
            Receive<BlockAcked>(acked =>
            {
                if (acked.Sequence == _lastSequence)
                {
                    _replyTo.Tell("acked", Self);
                }
            });
            ReceiveAny(_ => { });
        }
    }
}

/// <summary>The data that an agent sends for an interval of several seconds.</summary>
/// <param name="Live">One live sample per second.</param>
internal sealed record AgentBatch(IReadOnlyList<LiveSample> Live, BlockOffered Block)
{
    /// <summary>Gets the schema of the samples if it differs from that of the previous batch.</summary>
    public SchemaAnnounced? NewSchema { get; init; }
}

/// <summary>A time provider whose wall clock is set manually. Timers still use the system clock.</summary>
internal sealed class ManualWallClock : TimeProvider
{
    private const long MaxStepMs = 60_000;

    private long _nowMs;

    public ManualWallClock(long nowMs)
    {
        _nowMs = nowMs;
        Monitor = new ClockMonitor(this);
    }

    public ClockMonitor Monitor { get; }

    /// <summary>The current time, in Unix milliseconds.</summary>
    public long NowMs
    {
        get => Volatile.Read(ref _nowMs);
        set
        {
            // The monitor accepts each small step when it reads the clock. It would distrust a single jump and delay retention.
            while (_nowMs != value)
            {
                Volatile.Write(ref _nowMs, _nowMs + Math.Clamp(value - _nowMs, -MaxStepMs, MaxStepMs));
                Monitor.GetRetentionTime();
            }
        }
    }

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(NowMs);
}
