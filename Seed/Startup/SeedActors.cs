using ClusterMonitor.Seed.Api;
using ClusterMonitor.Seed.Checks;
using ClusterMonitor.Seed.Checks.Definitions;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Reports;
using ClusterMonitor.Seed.Web;

namespace ClusterMonitor.Seed.Startup;

/// <summary>
/// Composes the actors of a seed without blocking or accessing files and certificates. Actors receive direct references to those started
/// earlier and resolve later ones by path.
/// </summary>
/// <param name="Membership">The actor that evaluates node availability.</param>
/// <param name="Fleet">The projection of node rows and warnings for list views.</param>
/// <param name="RequestRouter">The actor that routes dashboard requests.</param>
internal sealed record SeedActors(IActorRef Membership, IActorRef Fleet, IActorRef RequestRouter)
{
    /// <summary>The node registry, which handles agent handshakes.</summary>
    public required IActorRef Nodes { get; init; }

    public required OutputsModule Outputs { get; init; }

    public required JournalHealth Journal { get; init; }

    /// <summary>Starts the seed's actors in an actor system that has joined or is joining its cluster.</summary>
    /// <param name="database">The block store used for history queries and archiving.</param>
    /// <param name="onRecoveryCompleted">
    /// Invoked after each start of the membership actor with the journal error, or null on success.
    /// </param>
    /// <param name="configHandler">The actor that applies configuration changes.</param>
    /// <param name="trust">Admits peers and notifies other seeds.</param>
    /// <param name="singleton">The cluster singleton context for a shared database, or null if the database is not shared.</param>
    public static SeedActors Start(
        ActorSystem system,
        SeedOptions options,
        HostPort address,
        SqlHistory database,
        Action<string?> onRecoveryCompleted,
        IActorRef configHandler,
        ICanTell trust,
        SingletonDependencies? singleton = null)
    {
        var actorFactory = singleton?.ActorFactory ?? system;
        var clock = options.Time;
        var incarnation = unchecked((ulong)options.Random.NextInt64(1, long.MaxValue));
        var identity = new SeedIdentity(
            singleton?.Name ?? options.Name,
            address.ToString(),
            ProgramContext.Version,
            clock.GetUtcNow().ToUnixTimeMilliseconds(),
            incarnation)
        {
            WebUrl = WebSettings.GetBaseUrl(options.Settings) ?? "",
        };
        var actorRefs = new SeedActorRefs(actorFactory, singleton?.Path ?? SeedActorRefs.UserGuardianPath);
        INodeHistory history = new NodeHistory(actorRefs.Nodes, database, text => system.Log.Warning("{Text}", text));
        history = singleton is null ? history : new ShardedHistory(history, system);
        var outputs = new OutputsModule(
            system,
            options,
            singleton is null ? OutputCheckpoints.CreateStore(options.Folder) : OutputCheckpoints.CreateStore(database.Database.Open));
        Func<IEnumerable<ClusterMember>>? members =
            singleton is null ? null : () => ClusterMembers.From(Cluster.Get(system).State, singleton.LinkEvidence.Members);
        var fleet = actorFactory.ActorOf(
            Props.Create(() => new FleetProjection(identity, actorRefs.Membership, clock, history, members)), SeedPaths.Fleet);
        var journal = new JournalHealth();
        var alerts = AlertsModule.Start(
            actorFactory, options, incarnation, history, fleet, actorRefs, journal, isSoleNotifier: singleton is not null);

        // Start the registry first, because the membership actor sends it the known nodes immediately after recovery.
        var nodesDependencies = new NodesDependencies(actorRefs.Membership, fleet, database, clock)
        {
            Archive = actorRefs.Archive,
            Alerts = outputs.Tee(alerts),
            Checks = actorRefs.Checks,
            ProxyFactory = singleton?.CreateNodeProxyFactory(
                new SampleConsumers(fleet, actorRefs.Membership, outputs.Tee(alerts), actorRefs.Checks)),
        };
        var nodesSettings = new NodesSettings(
            options.Name, incarnation)
        { RawRetention = options.RawRetention, MaxArchiveLag = TimeSpan.FromHours(6) };
        var nodes = actorFactory.ActorOf(Props.Create(() => new NodeRegistry(nodesSettings, nodesDependencies)), SeedPaths.Nodes);

        var listenerProps = singleton is null ? Props.Create(() => new ClusterListener(AkkaConfig.SeedRole)) : null;
        var statusSubscribers = outputs.Tee(new Broadcast(fleet, new Broadcast(alerts, actorRefs.Checks)));
        var membershipDependencies = new MembershipDependencies(
            nodes,
            statusSubscribers,
            singleton?.Evidence ?? new LinkEvidence(system),
            singleton is null ? address => AgentClusters.Get(system).Down(address) : singleton.DownAgent,
            listenerProps,
            clock)
        {
            Peers = actorRefs.Peers,
        };
        var settings = new MembershipSettings(options.Name, incarnation, options.Timing) { SharedDatabaseSinceMs = singleton?.JoinedAtMs };
        var onJournalStatus = journal.Report + onRecoveryCompleted;
        var membership = actorFactory.ActorOf(
            Props.Create(() => new MembershipActor(settings, membershipDependencies, onJournalStatus)), SeedPaths.Membership);

        // The checks actor requests node statuses on startup because they may already have been published.
        var localNodeName = options.IsEmbeddedAgentEnabled ? options.Name : "";
        var checksSettings = new ChecksSettings(options.Name, incarnation, localNodeName) { IsMeshEnabled = options.IsMeshEnabled };
        var checksFile = new ChecksFile(options.Folder.ChecksFile, options.GetEnvironmentVariable);
        var checksDependencies = new ChecksDependencies(
            membership, nodes, outputs.Tee(alerts), fleet, checksFile, clock)
        { Peers = actorRefs.Peers };
        var checks = actorFactory.ActorOf(Props.Create(() => new ChecksActor(checksSettings, checksDependencies)), SeedPaths.Checks);

        var sources = new ReportSources(membership, checks, alerts, history, clock);
        var reports = actorFactory.ActorOf(Props.Create(() => new ReportGenerator(sources)), SeedPaths.Reports);
        var routerDependencies = new RequestRouterDependencies(nodes, membership, fleet, identity, localNodeName, clock)
        {
            Alerts = alerts,
            Checks = checks,
            History = history,
            Setup = configHandler,
            Reports = reports,
        };
        var requestRouter = actorFactory.ActorOf(Props.Create(() => new RequestRouter(routerDependencies)), SeedPaths.Dashboards);
        var actors = new SeedActors(membership, fleet, requestRouter) { Nodes = nodes, Outputs = outputs, Journal = journal };
        outputs.Start(requestRouter, membership, checks, alerts, fleet);
        if (singleton is not null)
        {
            // The remaining components run per seed and are not part of the singleton.
            return actors;
        }

        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseServiceStop, "outputs", async () =>
        {
            await outputs.StopAsync().ConfigureAwait(false);
            return Done.Instance;
        });
        var archiveSettings = options.Archive;
        system.ActorOf(Props.Create(() => new Compactor(archiveSettings, nodes, fleet, database, clock)), SeedPaths.Archive);
        var (seeds, peers) = (options.Seeds, new PeersDependencies(membership, nodes, requestRouter)
        {
            Alerts = alerts,
            Checks = checks,
            Trust = trust,
            Setup = configHandler,
            Fleet = fleet,
            HasCaKey = options.Folder.HasCaKey,
        });
        system.ActorOf(Props.Create(() => new SeedPeers(identity, seeds, peers, clock)), SeedPaths.Peers);
        return actors;
    }
}

/// <summary>
/// Provides actor selections for actors that are referenced before they are started. Each selection is resolved when a message is sent.
/// </summary>
internal sealed class SeedActorRefs(IActorRefFactory actorFactory, string parentPath = SeedActorRefs.UserGuardianPath)
{
    /// <summary>The parent path of the actors when the database is not shared.</summary>
    public const string UserGuardianPath = "/user";

    public ICanTell Nodes { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Nodes);

    /// <summary>The actor that tracks node availability.</summary>
    public ICanTell Membership { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Membership);

    public ICanTell Checks { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Checks);

    /// <summary>The actor that compacts history into the archive.</summary>
    public ICanTell Archive { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Archive);

    /// <summary>The actor that communicates with peer seeds.</summary>
    public ICanTell Peers { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Peers);

    /// <summary>The actor that generates weekly and monthly reports.</summary>
    public ICanTell Reports { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Reports);

    /// <summary>The actor that routes requests from dashboards and alert rules.</summary>
    public ICanTell RequestRouter { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Dashboards);

    public ICanTell Alerts { get; } = SelectActor(actorFactory, parentPath, SeedPaths.Alerts);

    private static ActorSelection SelectActor(IActorRefFactory actorFactory, string parentPath, string name) =>
        actorFactory.ActorSelection($"{parentPath}/{name}");
}
