using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Reading;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Peers;
using ClusterMonitor.Seed.Reports;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed;

/// <summary>
/// The actors of a seed. Each gets references to those that were started before it, and finds later ones by name. Nothing in here waits, or
/// knows of files and certificates.
/// </summary>
/// <param name="Membership">Judges which nodes are available.</param>
/// <param name="Fleet">Rows and warnings, as lists show them.</param>
/// <param name="Door">Takes the requests of dashboards.</param>
internal sealed record SeedActors(IActorRef Membership, IActorRef Fleet, IActorRef Door)
{
    /// <summary>Takes the hellos of agents.</summary>
    public required IActorRef Nodes { get; init; }

    public required OutputsModule Outputs { get; init; }

    public required JournalHealth Journal { get; init; }

    /// <summary>Starts them all.</summary>
    /// <param name="system">The seed's actor system; it has joined its cluster, or is about to.</param>
    /// <param name="options">The seed's start options.</param>
    /// <param name="database">Stored blocks, for history reads and the archive.</param>
    /// <param name="outcome">Called after each start of membership: with null, or the fault of its journal.</param>
    /// <param name="setup">Writes what operators set up.</param>
    /// <param name="trust">Admits peers and informs other seeds.</param>
    /// <param name="singleton">For those of the singleton of several seeds with one database; null: this seed has its own.</param>
    public static SeedActors Start(
        ActorSystem system,
        SeedOptions options,
        HostPort address,
        SqlHistory database,
        Action<string?> outcome,
        IActorRef setup,
        ICanTell trust,
        SingletonDependencies? singleton = null)
    {
        var place = singleton?.Place ?? system;
        var clock = options.Time;
        var incarnation = unchecked((ulong)options.Dice.NextInt64(1, long.MaxValue));
        var facts = new SeedIdentity(
            singleton?.Name ?? options.Name,
            address.ToString(),
            ProgramContext.Version,
            clock.GetUtcNow().ToUnixTimeMilliseconds(),
            incarnation)
        {
            Pages = WebCommand.Address(options.Settings) ?? "",
        };
        var later = new SeedActorRefs(place, singleton?.Path ?? SeedActorRefs.User);
        INodeHistory history = new NodeHistory(later.Nodes, database, text => system.Log.Warning("{Text}", text));
        history = singleton is null ? history : new ShardedHistory(history, system);
        var outputs = new OutputsModule(
            system, options, singleton is null ? OutputCheckpoints.In(options.Folder) : OutputCheckpoints.In(database.Database.Open));
        Func<IEnumerable<ClusterMember>>? members =
            singleton is null ? null : () => ClusterMembers.Of(Cluster.Get(system).State, singleton.Sight.Members);
        var fleet = place.ActorOf(
            Props.Create(() => new FleetProjection(facts, later.Membership, clock, history, members)), SeedPaths.Fleet);
        var journal = new JournalHealth();
        var alerts = AlertsModule.Start(place, options, incarnation, history, fleet, later, journal, isAlone: singleton is not null);

        // The registry first: membership sends it the known nodes as soon as it has recovered.
        var nodesNeeds = new NodesDependencies(later.Membership, fleet, database, clock)
        {
            Archive = later.Archive,
            Alerts = outputs.With(alerts),
            Checks = later.Checks,
            StandIn = singleton?.StandIns(new SampleReaders(fleet, later.Membership, outputs.With(alerts), later.Checks)),
        };
        var nodesSettings = new NodesSettings(options.Name, incarnation) { KeepRaw = options.KeepRaw, ArchiveLag = TimeSpan.FromHours(6) };
        var nodes = place.ActorOf(Props.Create(() => new NodeRegistry(nodesSettings, nodesNeeds)), SeedPaths.Nodes);

        var listener = singleton is null ? Props.Create(() => new ClusterListener(AkkaConfig.SeedRole)) : null;
        var standings = outputs.With(new Broadcast(fleet, new Broadcast(alerts, later.Checks)));
        var needs = new MembershipDependencies(
            nodes,
            standings,
            singleton?.Evidence ?? new LinkEvidence(system),
            singleton is null ? address => AgentClusters.Of(system).Down(address) : singleton.Down,
            listener,
            clock)
        {
            Peers = later.Peers,
        };
        var settings = new MembershipSettings(options.Name, incarnation, options.Timing) { SharesSinceMs = singleton?.SinceMs };
        var report = journal.Report + outcome;
        var membership = place.ActorOf(Props.Create(() => new MembershipActor(settings, needs, report)), SeedPaths.Membership);

        // Membership may have published all standings before this one was there: it asks for them.
        var ownNode = options.OwnAgent ? options.Name : "";
        var checksSettings = new ChecksSettings(options.Name, incarnation, ownNode) { Mesh = options.Mesh };
        var checksFile = new ChecksFile(options.Folder.Checks, options.Variable);
        var checksNeeds = new ChecksDependencies(membership, nodes, outputs.With(alerts), fleet, checksFile, clock) { Peers = later.Peers };
        var checks = place.ActorOf(Props.Create(() => new ChecksActor(checksSettings, checksNeeds)), SeedPaths.Checks);

        var sources = new ReportSources(membership, checks, alerts, history, clock);
        var reports = place.ActorOf(Props.Create(() => new ReportGenerator(sources)), SeedPaths.Reports);
        var doorNeeds = new RequestRouterDependencies(nodes, membership, fleet, facts, ownNode, clock)
        {
            Alerts = alerts,
            Checks = checks,
            History = history,
            Setup = setup,
            Reports = reports,
        };
        var door = place.ActorOf(Props.Create(() => new RequestRouter(doorNeeds)), SeedPaths.Dashboards);
        var actors = new SeedActors(membership, fleet, door) { Nodes = nodes, Outputs = outputs, Journal = journal };
        outputs.Run(door, membership, checks, alerts, fleet);
        if (singleton is not null)
        {
            // Each seed has its own of what follows.
            return actors;
        }

        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseServiceStop, "outputs", async () =>
        {
            await outputs.StopAsync().ConfigureAwait(false);
            return Done.Instance;
        });
        var archiving = options.Archive;
        system.ActorOf(Props.Create(() => new Compactor(archiving, nodes, fleet, database, clock)), SeedPaths.Archive);
        var (seeds, peers) = (options.Seeds, new PeersDependencies(membership, nodes, door)
        {
            Alerts = alerts,
            Checks = checks,
            Trust = trust,
            Setup = setup,
            Fleet = fleet,
            HasAuthority = options.Folder.HasAuthority,
        });
        system.ActorOf(Props.Create(() => new SeedPeers(facts, seeds, peers, clock)), SeedPaths.Peers);
        return actors;
    }
}

/// <summary>Actors that others need before they are started: those find them by name whenever they send.</summary>
/// <param name="place">Where they are looked for.</param>
/// <param name="path">Of their parent.</param>
internal sealed class SeedActorRefs(IActorRefFactory place, string path = SeedActorRefs.User)
{
    /// <summary>Parent of the actors of a seed that has its own.</summary>
    public const string User = "/user";

    /// <summary>The registry of nodes.</summary>
    public ICanTell Nodes { get; } = Named(place, path, SeedPaths.Nodes);

    /// <summary>Availability.</summary>
    public ICanTell Membership { get; } = Named(place, path, SeedPaths.Membership);

    /// <summary>Checks of services.</summary>
    public ICanTell Checks { get; } = Named(place, path, SeedPaths.Checks);

    /// <summary>Moves history into the archive.</summary>
    public ICanTell Archive { get; } = Named(place, path, SeedPaths.Archive);

    /// <summary>The other seeds.</summary>
    public ICanTell Peers { get; } = Named(place, path, SeedPaths.Peers);

    /// <summary>Reports about weeks and months.</summary>
    public ICanTell Reports { get; } = Named(place, path, SeedPaths.Reports);

    /// <summary>Takes what dashboards ask for, and so do rules.</summary>
    public ICanTell Door { get; } = Named(place, path, SeedPaths.Dashboards);

    /// <summary>Alerts.</summary>
    public ICanTell Alerts { get; } = Named(place, path, SeedPaths.Alerts);

    private static ActorSelection Named(IActorRefFactory place, string path, string name) => place.ActorSelection($"{path}/{name}");
}
