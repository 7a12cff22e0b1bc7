using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Checks;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Common.Health;
using ClusterMonitor.Seed.Common.Time;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Retirement;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Host.Supervision;
using ClusterMonitor.Seed.Storage.Journal;
using ClusterMonitor.Simulation.Partitions;
using Hocon;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Simulation.Programs;

/// <summary>
/// Simulates one seed process. The production supervisor and its actors run on simulated links, cluster and disk.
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
    private readonly IActorRef _monitoring;
    private readonly RetainedState _retained = new();
    private readonly ClockMonitor _clock;
    private readonly SeedLeadership _leadership;

    public SeedProgram(Fleet fleet, int generation)
    {
        (_fleet, Generation, _prefix) = (fleet, generation, $"{Fleet.SeedHost}.{generation}.");
        Process = new SimulatedProcess(fleet.Time, fleet.GetWallClock(Host));
        _clock = new ClockMonitor(Process, fleet.Disk.ClockState);
        fleet.Disk.ClockState = _clock.GetState();
        _leadership = new SeedLeadership(Health, _clock);
        Cluster = new SimulatedCluster(this);
        var random = new Random(fleet.Options.RandomSeed ^ StableHash.Compute(_prefix));
        var incarnation = (ulong)random.NextInt64(1, long.MaxValue);
        var identity = new SeedIdentity(
            Name, Address.ToString(), Hosting.ProgramContext.Version, Process.GetUtcNow().ToUnixTimeMilliseconds(), incarnation);
        var services = CreateServices(incarnation, random);
        RemoteContacts = services.GetRequiredService<SeedOptions>().RemoteContacts;
        _monitoring = StartActor(
            MonitoringSupervisor.CreateProps(parent => new MonitoringScope(services, CreateContext(parent, identity, random)), Health),
            SeedPaths.Monitoring);
        var nodes = SelectActor(SeedPaths.Nodes);
        Nodes = StartActor(Props.Create(() => new PathAlias(nodes)), SeedPaths.Nodes);
        var projection = SelectActor(SeedPaths.Fleet);
        Func<bool> isOpen = () => Health.CanAnswerRequests;
        var gate = StartActor(Props.Create(() => new RequestGate(projection, Health, isOpen)), SeedPaths.Router);
        fleet.Time.Every(MonitoringHealth.TickInterval, () =>
        {
            if (Process.IsRunning)
            {
                CheckHealth();
            }

            return !Process.IsDead;
        });
        StartActor(Props.Create(() => new DashboardObserver(fleet, generation, gate)), "onlooker");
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
    public RemoteContactTracker RemoteContacts { get; }
    public MonitoringHealth Health { get; } = new(() => TimeSpan.FromSeconds(60));

    /// <summary>Gets the supervisor and all actors below it, keyed by their path relative to the parent of the supervisor.</summary>
    public SortedDictionary<string, IActorRef> SupervisedActors =>
        new(GetDescendants(_monitoring).ToDictionary(actor => string.Join('/', actor.Path.Elements.Skip(2))), StringComparer.Ordinal);

    private SeedSite? Site => _fleet.Options.Site;

    private string Name => Site?.Name ?? Host;

    public IActorRef GetActor(string name) => SupervisedActors[$"{SeedPaths.Supervisor}/{name}"];

    /// <summary>Sends a query to an actor, and runs the simulation until it has responded.</summary>
    public T Ask<T>(string actor, object query) => (T)(TryAsk(actor, query, TimeSpan.FromMilliseconds(1))
        ?? throw new InvalidOperationException($"The actor {actor} did not respond to {query}."));

    /// <summary>Like <see cref="Ask"/>, but returns null after the timeout.</summary>
    public object? TryAsk(string actor, object request, TimeSpan timeout)
    {
        var receiver = new ResponseReceiver();
        SelectActor(actor).Tell(request, receiver);
        for (var deadline = _fleet.Time.Elapsed + timeout; receiver.Response is null && _fleet.Time.Elapsed < deadline;)
        {
            _fleet.Run(TimeSpan.FromMilliseconds(1));
        }

        return receiver.Response;
    }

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

        var change = new LinkStateChanged(address, isOpen, reason, IsGraceful: reason == Link.GoodbyeReason)
        {
            WillReconnect = reason == Link.RestartReason,
        };
        SelectActor(SeedPaths.Membership).Tell(change, ActorRefs.NoSender);
    }

    private static IEnumerable<IActorRef> GetDescendants(IActorRef actor) =>
        ((ActorRefWithCell)actor).Children.SelectMany(child => GetDescendants(child).Prepend(child));

    /// <summary>Replaces the watchdog and the service manager.</summary>
    private void CheckHealth()
    {
        Health.Tick(Process.GetUtcNow().ToUnixTimeMilliseconds());
        if (!Health.IsAlive)
        {
            throw new InvalidOperationException($"The seed would be restarted although no actor hangs: {Health.GetProblem()}");
        }

        if (Health.HasCrashed && !Health.CanAnswerRequests && _fleet.Disk is { FailureMode: DiskFailureMode.Broken } or { CommitMs: > 1 })
        {
            // As at startup, the actors cannot monitor before they have read their journal.
            _fleet.RecordFault(Host, MonitoringHealth.TickInterval);
        }

        if (((ActorRefWithCell)_monitoring).Underlying.IsTerminated)
        {
            Faults.ProcessFaults.Kill(_fleet, Host, TimeSpan.FromSeconds(2), "exited after repeated failures");
        }
    }

    /// <summary>Uses the production registrations and replaces only the settings and the services that access files.</summary>
    private ServiceProvider CreateServices(ulong incarnation, Random random)
    {
        var options = new SeedOptions(DefaultSettings, new DataFolder(AppContext.BaseDirectory), Name, _clock, random)
        {
            GetEnvironmentVariable = _ => null,
            GetDiskUsage = () => double.NaN,
            Seeds = Site?.Roster ?? new SeedRosterStore(SeedRoster.Empty),
            Web = null,
        };
        var timing = FailureDetectionTimeouts.Create(_fleet.Options.Sabotage == Sabotage.Hasty ? 200 : OverdueMs, DownAfterMs, PauseMs);
        if (_fleet.Options.Sabotage == Sabotage.SlowDetection)
        {
            timing = timing with { UnreachableAfterMs = timing.UnreachableAfterMs + 2_000 };
        }

        var channel = _fleet.Options.CreateChannel?.Invoke(_fleet) ?? _fleet.NotificationChannel;

        // The snapshot intervals are short so that every run exercises snapshots.
        return new ServiceCollection()
            .AddSingleton(options)
            .AddSingleton<ILoggerFactory>(NullLoggerFactory.Instance)
            .AddSharedSettings(options)
            .AddMonitoring()
            .RemoveAll<OutputsService>()
            .AddSingleton(Health)
            .AddSingleton<IUnwrittenStateFile>(new SimulatedStateFile(_fleet.Disk, Process))
            .AddSingleton(new RetiredNodeStore(null!))
            .AddSingleton<INodeHistory>(new NodeHistory(ActorRefs.Nobody, new UnsupportedNodeJournal(), _ => { }))
            .AddSingleton<IConfigSource>(StaticConfigSource.Empty)
            .AddSingleton(
                new NodeRegistrySettings(Host, incarnation) { GetRawRetention = () => TimeSpan.FromDays(3650), BlocksPerSnapshot = 7 })
            .AddSingleton(new MembershipSettings(Name, incarnation, () => timing)
            {
                GetAssignedLabels = () => AssignedLabels.Empty,
                LocalNodeName = Fleet.LocalAgent,
                SharedDatabaseSinceMs = _fleet.SharedDatabaseSinceMs,
                Persistence = new() { EventsPerSnapshot = 20 },
            })
            .AddSingleton(new RetirementDependencies(_fleet.Retirement, _fleet.GetPool, () => Fleet.RetireAfter, () => []))
            .AddSingleton(new ChecksSettings(Name, incarnation, Fleet.LocalAgent) { Persistence = new() { EventsPerSnapshot = 20 } })
            .AddSingleton<IAlertingConfigSource>(Site?.Config ?? new SimulatedAlertingConfig(channel, options.GetEnvironmentVariable))
            .AddSingleton<INodeJournal>(new UnsupportedNodeJournal())
            .BuildServiceProvider();
    }

    private MonitoringContext CreateContext(IActorContext supervisor, SeedIdentity identity, Random random)
    {
        var cluster = Cluster;
        return new MonitoringContext
        {
            Identity = identity with { Incarnation = (ulong)random.NextInt64(1, long.MaxValue) },
            AgentIncarnation = identity.Incarnation,
            Retained = _retained,
            Problems = new SeedProblemRegistry(_clock, NullLogger.Instance),
            Supervisor = supervisor,
            StartTopologyActors = scope => Site?.StartPeerActor(scope, _leadership),
            IsLeader = () => _leadership.IsLeader,
            History = null,
            PeerActivity = new LinkEvidence(_fleet, _links),
            DownAgent = cluster.Down,
            ClusterListenerProps = Props.Create(() => new FakeClusterListener(cluster)),
            GetClusterMembers = null,
            CreateNodeProxyFactory = null,
            Archive = null,
            Peers = Site is null ? null : supervisor.ActorSelection(SeedPaths.Peers),
            JournalSubscriber = ActorRefs.Nobody,
            RequiresLeaderElection = Site is not null,
            SharedDatabaseSinceMs = null,
            CreateOutputCheckpointStore = () => throw new NotSupportedException("outputs are not simulated"),
        };
    }

    private IActorRef StartActor(Props props, string name) => _fleet.System.StartActor(Process, props, _prefix + name);

    private ActorSelection SelectActor(string name) => new(_monitoring, $"{SeedPaths.Supervisor}/{name}");

    private sealed class ResponseReceiver : MinimalActorRef
    {
        public object? Response { get; private set; }

        public override ActorPath Path => ActorRefs.Nobody.Path;

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => Response = message;
    }

    private sealed class LinkEvidence(Fleet fleet, Dictionary<Address, Link> links) : IPeerActivityProvider
    {
        public Hosting.Links.SeedLoad Load => fleet.SeedLoad;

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
