using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Definitions;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Startup;
using Hocon;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Simulation.Programs;

/// <summary>
/// Simulates one seed process. The production registry, aggregates, membership and projection run on simulated links, cluster and disk.
/// </summary>
internal sealed class SeedProgram : ILinkEndpoint
{
    /// <summary>These values match hocon/common.reference.conf.</summary>
    private const long OverdueMs = 2_700;
    private const long DownAfterMs = 20_000;
    private const long PauseMs = 1_700;

    private static readonly MonitorSettings DefaultSettings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);

    private readonly Fleet _fleet;
    private readonly Dictionary<Address, Link> _links = [];
    private readonly string _prefix;
    private readonly IActorRef _membership;
    private readonly ClockMonitor _clock;

    public SeedProgram(Fleet fleet, int generation)
    {
        (_fleet, Generation, _prefix) = (fleet, generation, $"{Fleet.SeedHost}.{generation}.");
        Process = new SimulatedProcess(fleet.Time, fleet.GetWallClock(Host));
        _clock = new ClockMonitor(Process, fleet.Disk.ClockState);
        fleet.Disk.ClockState = _clock.GetState();
        Cluster = new SimulatedCluster(this);
        var random = new Random(fleet.Options.RandomSeed ^ StableHash.Compute(_prefix));
        var incarnation = (ulong)random.NextInt64(1, long.MaxValue);
        var identity = new SeedIdentity(Host, Address.ToString(), "simulated", Process.GetUtcNow().ToUnixTimeMilliseconds(), incarnation);
        var actors = new MonitoringScope(CreateServices(incarnation, random), CreateContext(identity));
        actors.StartCoreActors();
        Nodes = actors.Nodes;
        _membership = actors.Membership;
        var projection = actors.Fleet;
        StartActor(Props.Create(() => new DashboardObserver(fleet, generation, projection)), "onlooker");
        fleet.Time.Every(TimeSpan.FromMilliseconds(500), () =>
        {
            Process.Run(() => Cluster.Tick());
            Process.Run(() => fleet.Disk.ClockState = _clock.GetState());
            return !Process.IsDead;
        });
    }

    public string Host => Fleet.SeedHost;

    public int Generation { get; }
    public Address Address { get; } = new("akka.ssl.tcp", "clustermonitor", Fleet.SeedHost, 4053);
    public SimulatedProcess Process { get; }
    public SimulatedCluster Cluster { get; }
    public IActorRef Nodes { get; }

    public void OnLinkStateChanged(Link link, bool isOpen, string reason)
    {
        var address = link.Agent.Address;
        if (isOpen)
        {
            _links[address] = link;
        }
        else if (_links.GetValueOrDefault(address) == link)
        {
            _links.Remove(address);
        }
        else
        {
            // The agent's next actor system connected before this link was detected as closed.
            return;
        }

        _membership.Tell(new LinkStateChanged(address, isOpen, reason), ActorRefs.NoSender);
    }

    /// <summary>Uses the production registrations and replaces only the settings and the services that access files.</summary>
    private ServiceProvider CreateServices(ulong incarnation, Random random)
    {
        var options = new SeedOptions(DefaultSettings, new DataFolder(AppContext.BaseDirectory), Host, _clock, random)
        {
            GetEnvironmentVariable = _ => null,
            GetDiskUsage = () => double.NaN,
            Seeds = new SeedRosterStore(SeedRoster.Empty),
            Web = null,
        };
        var timing = FailureDetectionTimeouts.Create(_fleet.Options.Sabotage == Sabotage.Hasty ? 200 : OverdueMs, DownAfterMs, PauseMs);
        if (_fleet.Options.Sabotage == Sabotage.SlowDetection)
        {
            timing = timing with { UnreachableAfterMs = timing.UnreachableAfterMs + 2_000 };
        }

        // The snapshot intervals are short so that every run exercises snapshots.
        return new ServiceCollection()
            .AddSingleton(options)
            .AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance)
            .AddSharedSettings(options)
            .AddMonitoring()
            .AddSingleton<IConfigSource>(StaticConfigSource.Empty)
            .AddSingleton(
                new NodeRegistrySettings(Host, incarnation) { GetRawRetention = () => TimeSpan.FromDays(3650), BlocksPerSnapshot = 7 })
            .AddSingleton(new MembershipSettings(Host, incarnation, () => timing)
            {
                GetAssignedLabels = () => AssignedLabels.Empty,
                Persistence = new() { EventsPerSnapshot = 20 },
            })
            .AddSingleton(new RetirementDependencies(_fleet.Retirement, _fleet.GetPool, () => Fleet.RetireAfter, () => [], ""))
            .AddSingleton(new ChecksSettings(Host, incarnation, "") { Persistence = new() { EventsPerSnapshot = 20 } })
            .AddSingleton(new ChecksFile(
                Path.Combine(AppContext.BaseDirectory, "checks.conf"), options.GetEnvironmentVariable, StaticConfigSource.Empty))
            .AddSingleton<IRulesFile>(new FakeRulesFile(_fleet.NotificationChannel))
            .AddSingleton<INodeJournal>(new UnsupportedNodeJournal())
            .BuildServiceProvider();
    }

    private MonitoringContext CreateContext(SeedIdentity identity)
    {
        var cluster = Cluster;
        return new MonitoringContext
        {
            Identity = identity,
            Problems = new SeedProblemRegistry(_clock, NullLogger.Instance),
            StartActor = StartActor,
            SelectActor = SelectActor,
            History = null,
            PeerActivity = new LinkEvidence(_links),
            DownAgent = cluster.Down,
            ClusterListenerProps = Props.Create(() => new FakeClusterListener(cluster)),
            GetClusterMembers = null,
            CreateNodeProxyFactory = null,
            Archive = null,
            Peers = null,
            RequiresLeaderElection = false,
            SharedDatabaseSinceMs = null,
            CreateOutputCheckpointStore = () => throw new NotSupportedException("outputs are not simulated"),
        };
    }

    private IActorRef StartActor(Props props, string name) => _fleet.System.StartActor(Process, props, _prefix + name);

    private ActorSelection SelectActor(string name) => _fleet.System.Actors.ActorSelection($"/user/{_prefix}{name}");

    private sealed class LinkEvidence(Dictionary<Address, Link> links) : IPeerActivityProvider
    {
        public long? GetIdleMs(Address address) => links.TryGetValue(address, out var link) ? (long)link.IdleTime.TotalMilliseconds : null;
    }

    /// <summary>Replaces the production cluster listener and forwards events from the simulated cluster.</summary>
    private sealed class FakeClusterListener : UntypedActor
    {
        private readonly SimulatedCluster _cluster;

        public FakeClusterListener(SimulatedCluster cluster) => _cluster = cluster;

        protected override void PreStart()
        {
            var membership = Context.Parent;
            _cluster.Subscribe(clusterEvent => membership.Tell(clusterEvent, ActorRefs.NoSender));
        }

        protected override void OnReceive(object message)
        {
        }
    }

    /// <summary>History reads run on other threads in production, so the simulation does not support them.</summary>
    private sealed class UnsupportedNodeJournal : INodeJournal
    {
        public IHistorySession Open() => throw new NotSupportedException("The simulation does not support history queries.");
    }
}
