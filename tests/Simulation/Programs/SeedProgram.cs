using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Definitions;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Notifications;
using ClusterMonitor.Seed.Notifications.Delivery;
using ClusterMonitor.Seed.Startup;
using ClusterMonitor.Seed.Storage.Journal;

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

    private readonly Fleet _fleet;
    private readonly Dictionary<Address, Link> _links = [];
    private readonly string _prefix;
    private readonly IActorRef _membership;

    public SeedProgram(Fleet fleet, int generation)
    {
        (_fleet, Generation, _prefix) = (fleet, generation, $"{Fleet.SeedHost}.{generation}.");
        Process = new SimulatedProcess(fleet.Time, fleet.GetWallClock(Host));
        Cluster = new SimulatedCluster(fleet, this);
        var random = new Random(fleet.Options.RandomSeed ^ StableHash.Compute(_prefix));
        var incarnation = (ulong)random.NextInt64(1, long.MaxValue);
        var identity = new SeedIdentity(Host, Address.ToString(), "simulated", Process.GetUtcNow().ToUnixTimeMilliseconds(), incarnation);
        var (toNodes, toMembership, toChecks, clock) = (SelectActor(SeedPaths.Nodes), SelectActor(SeedPaths.Membership),
            SelectActor(SeedPaths.Checks), Process);
        var projection = StartActor(SeedPaths.Fleet, Props.Create(() => new FleetProjection(identity, toMembership, clock, null)));
        var alerts = StartAlerts(incarnation, projection, random);
        var evidence = new LinkEvidence(_links);
        var cluster = Cluster;
        var dependencies = new MembershipDependencies(
            toNodes,
            new Broadcast(projection, new Broadcast(alerts, toChecks)),
            evidence,
            cluster.Down,
            Props.Create(() => new FakeClusterListener(cluster)),
            clock);
        var settings = new MembershipSettings(
            Host, incarnation, AvailabilityTiming.Create(fleet.Options.Sabotage == Sabotage.Hasty ? 200 : OverdueMs, DownAfterMs, PauseMs))
        {
            Persistence = new() { EventsPerSnapshot = 20 },
        };
        var nodesDependencies = new NodesDependencies(
            toMembership, projection, new UnsupportedNodeJournal(), clock)
        { Alerts = alerts, Checks = toChecks };

        // The snapshot interval is short so that every run exercises snapshots.
        var nodesSettings = new NodesSettings(Host, incarnation) { RawRetention = TimeSpan.FromDays(3650), BlocksPerSnapshot = 7 };
        Nodes = StartActor(SeedPaths.Nodes, Props.Create(() => new NodeRegistry(nodesSettings, nodesDependencies)));
        Action<string?> onWriteStatusChanged = _ => { };
        _membership = StartActor(
            SeedPaths.Membership, Props.Create(() => new MembershipActor(settings, dependencies, onWriteStatusChanged)));
        var checksDependencies = new ChecksDependencies(
            toMembership,
            toNodes,
            alerts,
            projection,
            new ChecksFile(Path.Combine(AppContext.BaseDirectory, "checks.conf"), _ => null),
            clock);
        var checksSettings = new ChecksSettings(Host, incarnation, "") { Persistence = new() { EventsPerSnapshot = 20 } };
        StartActor(SeedPaths.Checks, Props.Create(() => new ChecksActor(checksSettings, checksDependencies)));
        StartActor("onlooker", Props.Create(() => new DashboardObserver(fleet, generation, projection)));
        fleet.Time.Every(TimeSpan.FromSeconds(1), () =>
        {
            Process.Run(() => Cluster.Tick());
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

    private IActorRef StartAlerts(ulong incarnation, IActorRef projection, Random random)
    {
        var queue = new NotificationQueue(RetryPolicy.Default);
        var senderDependencies = new NotificationSenderDependencies(
            SelectActor(SeedPaths.Alerts), new ChannelDependencies(Process, _ => null), new Random(random.Next()));
        var notificationSender = StartActor(SeedPaths.Notifications, Props.Create(() => new NotificationSender(queue, senderDependencies)));
        var dependencies = new AlertDependencies(
            SelectActor(SeedPaths.Membership),
            SelectActor(SeedPaths.Nodes),
            projection,
            notificationSender,
            null,
            new FakeRulesFile(_fleet.NotificationChannel),
            () => double.NaN,
            Process);
        var settings = new AlertSettings(incarnation);
        var pendingEvents = new PendingEvents(settings.Persistence.MaxPendingEvents);
        return StartActor(SeedPaths.Alerts, Props.Create(() => new AlertsActor(settings, dependencies, pendingEvents)));
    }

    private IActorRef StartActor(string name, Props props) => _fleet.System.StartActor(Process, props, _prefix + name);

    private ActorSelection SelectActor(string name) => _fleet.System.Actors.ActorSelection($"/user/{_prefix}{name}");

    private sealed class LinkEvidence(Dictionary<Address, Link> links) : IPeerEvidence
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
