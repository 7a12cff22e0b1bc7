using ClusterMonitor.Seed;
using ClusterMonitor.Seed.Alerts;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Notify.Sending;
using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Reading;
using ClusterMonitor.Seed.Common;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Journal;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.History;

namespace Fleets.Programs;

/// <summary>
/// One start of the seed's process: registry, aggregates, membership and projection as the program has them, on links, a cluster and a disk
/// that are simulated.
/// </summary>
internal sealed class SeedProgram : IEnd
{
    /// <summary>As hocon/common.reference.conf has them.</summary>
    private const long OverdueMs = 2_700;
    private const long DownAfterMs = 20_000;
    private const long PauseMs = 1_700;

    private readonly Fleet _fleet;
    private readonly Dictionary<Address, Link> _links = [];
    private readonly string _prefix;
    private readonly IActorRef _membership;

    public SeedProgram(Fleet fleet, int life)
    {
        (_fleet, Life, _prefix) = (fleet, life, $"{Fleet.SeedHost}.{life}.");
        Machine = new Machine(fleet.Time, fleet.WallOf(Host));
        Cluster = new ClusterTable(fleet, this);
        var dice = new Random(fleet.Plan.Number ^ StableHash.Of(_prefix));
        var incarnation = (ulong)dice.NextInt64(1, long.MaxValue);
        var facts = new SeedIdentity(Host, Address.ToString(), "simulated", Machine.GetUtcNow().ToUnixTimeMilliseconds(), incarnation);
        var (toNodes, toMembership, toChecks, clock) = (To(SeedPaths.Nodes), To(SeedPaths.Membership), To(SeedPaths.Checks), Machine);
        var projection = Start(SeedPaths.Fleet, Props.Create(() => new FleetProjection(facts, toMembership, clock, null)));
        var alerts = StartAlerts(incarnation, projection, dice);
        var evidence = new LinkEvidence(_links);
        var cluster = Cluster;
        var world = new MembershipDependencies(
            toNodes,
            new Broadcast(projection, new Broadcast(alerts, toChecks)),
            evidence,
            cluster.Down,
            Props.Create(() => new Listener(cluster)),
            clock);
        var settings = new MembershipSettings(
            Host, incarnation, AvailabilityTiming.Of(fleet.Plan.Sabotage == Sabotage.Hasty ? 200 : OverdueMs, DownAfterMs, PauseMs))
        {
            Pace = new() { SnapshotEvery = 20 },
        };
        var nodesNeeds = new NodesDependencies(toMembership, projection, new NoHistory(), clock) { Alerts = alerts, Checks = toChecks };

        // States are saved every so often that each run sees it.
        var nodesSettings = new NodesSettings(Host, incarnation) { KeepRaw = TimeSpan.FromDays(3650), SnapshotEvery = 7 };
        Nodes = Start(SeedPaths.Nodes, Props.Create(() => new NodeRegistry(nodesSettings, nodesNeeds)));
        Action<string?> outcome = _ => { };
        _membership = Start(SeedPaths.Membership, Props.Create(() => new MembershipActor(settings, world, outcome)));
        var checks = new ChecksDependencies(
            toMembership,
            toNodes,
            alerts,
            projection,
            new ChecksFile(Path.Combine(AppContext.BaseDirectory, "checks.conf"), _ => null),
            clock);
        var checksSettings = new ChecksSettings(Host, incarnation, "") { Pace = new() { SnapshotEvery = 20 } };
        Start(SeedPaths.Checks, Props.Create(() => new ChecksActor(checksSettings, checks)));
        Start("onlooker", Props.Create(() => new Onlooker(fleet, life, projection)));
        fleet.Time.Every(TimeSpan.FromSeconds(1), () =>
        {
            Machine.Run(() => Cluster.Look());
            return !Machine.IsDead;
        });
    }

    public string Host => Fleet.SeedHost;

    public int Life { get; }
    public Address Address { get; } = new("akka.ssl.tcp", "clustermonitor", Fleet.SeedHost, 4053);
    public Machine Machine { get; }
    public ClusterTable Cluster { get; }
    public IActorRef Nodes { get; }

    public void Hear(Link link, bool open, string why)
    {
        var address = link.Agent.Address;
        if (open)
        {
            _links[address] = link;
        }
        else if (_links.GetValueOrDefault(address) == link)
        {
            _links.Remove(address);
        }
        else
        {
            // Its next actor system has dialled before this link was found dead.
            return;
        }

        _membership.Tell(new LinkStateChanged(address, open, why), ActorRefs.NoSender);
    }

    private IActorRef StartAlerts(ulong incarnation, IActorRef projection, Random dice)
    {
        var queue = new NotificationQueue(RetryPolicy.Default);
        var needs = new NotificationSenderDependencies(
            To(SeedPaths.Alerts), new ChannelDependencies(Machine, _ => null), new Random(dice.Next()));
        var pages = Start(SeedPaths.Notifications, Props.Create(() => new NotificationSender(queue, needs)));
        var world = new AlertDependencies(
            To(SeedPaths.Membership),
            To(SeedPaths.Nodes),
            projection,
            pages,
            null,
            new PagerRules(_fleet.Pager),
            () => double.NaN,
            Machine);
        var settings = new AlertSettings(incarnation);
        var unwritten = new PendingEvents(settings.Pace.MostUnwritten);
        return Start(SeedPaths.Alerts, Props.Create(() => new AlertsActor(settings, world, unwritten)));
    }

    private IActorRef Start(string name, Props props) => _fleet.System.Start(Machine, props, _prefix + name);

    private ActorSelection To(string name) => _fleet.System.Actors.ActorSelection($"/user/{_prefix}{name}");

    private sealed class LinkEvidence(Dictionary<Address, Link> links) : IPeerEvidence
    {
        public long? SilentMs(Address address) => links.TryGetValue(address, out var link) ? (long)link.Silence.TotalMilliseconds : null;
    }

    /// <summary>Stands where the program has its listener to the cluster.</summary>
    private sealed class Listener : UntypedActor
    {
        private readonly ClusterTable _cluster;

        public Listener(ClusterTable cluster) => _cluster = cluster;

        protected override void PreStart()
        {
            var membership = Context.Parent;
            _cluster.Subscribe(news => membership.Tell(news, ActorRefs.NoSender));
        }

        protected override void OnReceive(object message)
        {
        }
    }

    /// <summary>History is read on other threads; here nobody asks for it.</summary>
    private sealed class NoHistory : INodeJournal
    {
        public IHistorySession Open() => throw new NotSupportedException("no history in a simulation");
    }
}
