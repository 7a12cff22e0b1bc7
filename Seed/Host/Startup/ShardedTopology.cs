using System.Data.Common;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Unwritten;
using ClusterMonitor.Seed.Alerting.Checks.Mesh;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Fleet.Nodes;
using ClusterMonitor.Seed.Fleet.Projection;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>
/// Joins the cluster of seeds that share a database and starts the per-seed actors. Cluster-wide actors are hosted by
/// <see cref="SeedSingleton"/>.
/// </summary>
internal sealed class ShardedTopology(SeedOptions options, IServiceProvider services, ILogger<ShardedTopology> logger) : ISeedTopology
{
    /// <summary>The number of node shards, which must be the same on all seeds.</summary>
    private const int ShardCount = 100;

    /// <summary>
    /// The load of the singleton, expressed as a number of shards. For each node, the singleton does about one seventh as much work as the
    /// seed that hosts the node. bench/faults/capacity.py shows the resulting balance.
    /// </summary>
    private const int SingletonShardWeight = 15;

    private const string SingletonPath = "/user/singleton";

    /// <summary>Completes after shutdown, once the final database outage notification has been sent.</summary>
    private Task _outageMonitorTask = Task.CompletedTask;

    /// <summary>Gets the name of the <see cref="AgentProxyManager"/>, which represents the singleton's membership actor.</summary>
    public string MembershipActorPath => SeedPaths.Nodes;

    public bool AgentsReportToEverySeed => false;

    /// <summary>Gets the configuration of the clusters that agents join. The primary cluster adds sharding to it.</summary>
    private Config AgentClusterConfig => field ??= AkkaConfig.ForSeed(options.Settings, options.Folder);

    private SeedProblemRegistry Problems => services.GetRequiredService<SeedProblemRegistry>();

    public Config CreateAkkaConfig() => ShardingConfig.Create(AgentClusterConfig, options.Settings.AkkaOverrides);

    public async Task<IActorRef> StartAsync(ActorSystem system, HostPort address)
    {
        AgentClusterManager.Get(system).ReservePrimaryClusterForSeeds(AgentClusterConfig);
        var database = services.GetRequiredService<SqlHistoryStore>();
        var trust = services.GetRequiredService<SeedTrustManager>();
        var clock = options.Time;
        var health = new SeedHealthTracker(clock);
        var discoveryDependencies = new SeedDiscoveryDependencies(
            options.Seeds,
            new DatabaseMetadataStore(database.Database),
            health,
            () => trust.GetRevokedSeedCertificates().Select(c => (c.Name, c.Serial)),
            Problems);
        var name = RegisterSeed(system, database.Database, discoveryDependencies);
        SeedFailureDetector.SubscribeToConnectionErrors(system);
        var memberUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Cluster.Get(system).RegisterOnMemberUp(() => memberUp.TrySetResult());
        using (ProgramShutdown.Get(system).ShutdownStarted.Register(
            () => memberUp.TrySetException(
                new UserError("this seed was removed before it could join the cluster; see the seed log for details"))))
        {
            await memberUp.Task.ConfigureAwait(false);
        }

        // Identifies this seed process to the agents that join its clusters.
        var incarnation = options.CreateIncarnation();
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var identity = new SeedIdentity(name, address.ToString(), ProgramContext.Version, now, incarnation);
        var singleton = system.ActorOf(
            ClusterSingletonProxy.Props(SingletonPath, ClusterSingletonProxySettings.Create(system)), "singleton-proxy");
        var region = await StartNodeShardingAsync(system, database, singleton, incarnation).ConfigureAwait(false);

        var unwritten = services.GetRequiredService<UnwrittenAlertStore>();
        var unwrittenRelay = system.ActorOf(Props.Create(() => new UnwrittenAlertRelay(unwritten)), "unwritten-alerts");
        system.ActorOf(
            ClusterSingletonManager.Props(
                Props.Create(() => new SeedSingleton(services, name, now, address, region)),
                new SingletonStopping(),
                ClusterSingletonManagerSettings.Create(system)),
            SingletonPath[6..]);

        // An agent fails over after 5 s without a response unless it has learned that the seed is behind, which would only add load.
        PeerLinkManager.Get(system).Backlog.HeartbeatInterval = TimeSpan.FromSeconds(2);
        var listenerProps = Props.Create(() => new ClusterListener(options.Time));
        var localName = options.Name;
        var (links, downAgent) = (new LinkActivityProvider(system), new Func<Address, bool>(AgentClusterManager.Get(system).TryMarkDown));
        var agents = system.ActorOf(
            Props.Create(() => new AgentProxyManager(
                identity, singleton, region, listenerProps, downAgent, links, localName, health, Problems, clock)),
            SeedPaths.Nodes);
        var jobNode = options.IsEmbeddedAgentEnabled ? localName : name;
        var requestRouter = system.ActorOf(
            Props.Create(() => new RequestRouterProxy(singleton, agents, jobNode)), SeedPaths.Router);
        var pipeline = services.StartRequestPipeline(requestRouter);

        // Use the local seed name for peers because certificates are stored in per-seed files.
        var localIdentity = identity with { Name = localName };
        var peers = new SeedPeersDependencies(
            trust, agents, Replicated: null, options.Folder.HasCaKey, services.GetRequiredService<ConfigStore>())
        {
            Problems = Problems,
            UnwrittenAlerts = unwrittenRelay,
            IsDelayedByBacklog = PeerLinkManager.Get(system).IsDelayedByBacklog,
            Leadership = new SeedLeadership(services.GetRequiredService<MonitoringHealth>(), options.Time),
        };
        system.ActorOf(Props.Create(() => new SeedPeersActor(localIdentity, options.Seeds, peers, clock)), SeedPaths.Peers);
        var alertingConfig = services.GetRequiredService<AlertingConfigService>();
        var outageLoop = Problems.CreateLoop("outage notification");
        _outageMonitorTask = Task.Run(() => OutageMonitor.RunAsync(system, options, alertingConfig, health, outageLoop, logger));
        return pipeline;
    }

    public Task OnStartupFailedAsync(UserError error) => OutageMonitor.OnStartupFailedAsync(options, error, logger);

    public async Task<string?> StopAsync(ActorSystem system)
    {
        // Make agents and dashboards fail over to another seed immediately.
        await PeerLinkManager.Get(system).DisconnectNonSeedPeersAsync().ConfigureAwait(false);
        await ProgramShutdown.Get(system).RunAsync(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        await _outageMonitorTask.ConfigureAwait(false);
        return null;
    }

    /// <summary>Registers this seed in the seed table and starts cluster discovery.</summary>
    /// <returns>The name that identifies the group of seeds to agents.</returns>
    private string RegisterSeed(ActorSystem system, HistoryDatabase database, SeedDiscoveryDependencies dependencies)
    {
        var table = new SeedTable(database);
        var folder = options.Folder;
        var clock = options.Time;
        var self = StoredSeed.FromMember(options.Name, Cluster.Get(system).SelfUniqueAddress);
        var file = folder.SeedDatabaseFile;
        try
        {
            database.ValidateAndInitialize(text => logger.LogInformation("{Text}", text));
            JournalSchema.Prepare(system, database);
            if (PathProbe.FileExists(file) && database.IsEmpty())
            {
                throw new UserError(
                    $"history is stored in {file}, but the PostgreSQL database in monitor.seed.store is empty; migrate the history "
                        + "with `clustermonitor db migrate`, or rename the file to start without history");
            }

            new DatabaseOwnershipValidator(options.Settings, folder, clock).Register(database, text => logger.LogWarning("{Text}", text));
            var metadata = new DatabaseMetadataStore(database);
            var name = metadata.GetOrAdd(DatabaseMetadataStore.SharedSeedNameKey, self.Name);
            if (PathProbe.FileExists(file))
            {
                logger.LogWarning("Ignoring the history in {File} because this seed uses the shared database", file);
            }

            StoreUrlFile.Save(folder, options.Settings, text => logger.LogWarning("{Text}", text));
            if (ControlDatabaseMigrator.Run(folder, services.GetRequiredService<ControlDatabase>(), clock) is { } movedPath)
            {
                logger.LogInformation(
                    "Migrated the local users, settings and audit log to the shared database; you can delete {File}", movedPath);
                services.GetRequiredService<ConfigStore>().Refresh();
            }

            using var certificate = KeyFileHelper.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
            table.Register(self, certificate.SerialNumber);
            LegacyRetentionImporter.Import(database, services.GetRequiredService<ConfigStore>());
            if (folder.HasCaKey)
            {
                metadata.Set(DatabaseMetadataStore.IssuerKey, self.Name);
            }

            _ = new SeedDiscovery(system, table, self, certificate.SerialNumber, dependencies, clock).RunAsync();
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterShutdown, "leave-table", () => Task.Run(() =>
            {
                try
                {
                    table.Unregister(self);
                }
                catch (DbException e)
                {
                    logger.LogDebug("Failed to deregister this seed; peers will wait for a timeout: {Reason}", e.Message);
                }

                return Done.Instance;
            }));
            return name;
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            throw DatabaseOwnershipValidator.CreateDatabaseError(options.Settings, e);
        }
    }

    private async Task<IActorRef> StartNodeShardingAsync(
        ActorSystem system, SqlHistoryStore database, IActorRef singleton, ulong incarnation)
    {
        var clock = options.Time;
        var shared = services.GetRequiredService<SharedSettingsSource>();
        var backlog = PeerLinkManager.Get(system).Backlog;
        var archiveSettings = options.CreateArchiveSettings(shared) with { IsSeedBehind = () => backlog.Load.IsBehind };
        var nodeHistory = new NodeHistory(
            system.ActorSelection(LocalNodeRegistry.Path), database, text => logger.LogWarning("{Text}", text));
        var archiveActor = system.SelectTopLevelActor(SeedPaths.Archive);
        var statusTarget = system.SelectTopLevelActor(SeedPaths.Nodes);
        var localRegistry = system.ActorOf(Props.Create(() => new LocalNodeRegistry(archiveActor, nodeHistory)), LocalNodeRegistry.Name);
        var maxBytes = FleetFramePaginator.GetMaxPageBytes(system.Settings.Config);
        var random = options.Random;
        var samples = system.ActorOf(Props.Create(() => new SampleSender(singleton, maxBytes, random)), "samples");
        system.ActorOf(
            Props.Create(() => new Compactor(archiveSettings, localRegistry, statusTarget, database, clock, Problems)), SeedPaths.Archive);
        var settings = new NodeRegistrySettings(options.Name, incarnation)
        {
            GetRawRetention = () => shared.Current.GetRetention(SettingDefinition.KeepRaw),
            MaxArchiveLag = TimeSpan.FromHours(6),
            BlockSeconds = options.BlockSeconds,
            IsSeedBehind = () => backlog.Load.IsBehind,
            LateSamples = services.GetRequiredService<LateSampleSignal>(),
            Events = services.GetRequiredService<NodeEventStore>(),
        };
        var nodeDependencies = new ShardedNodeDependencies(settings, localRegistry, samples, clock)
        {
            IsPing = r => PeerPingTracker.GetPeerId(r) is not null,
        };
        var history = new HistoryReader(database, text => logger.LogWarning("{Text}", text));
        var sharding = ClusterSharding.Get(system);
        var shardingSettings = ClusterShardingSettings.Create(system);
        return await sharding.StartAsync(
            "nodes",
            id => Props.Create(() => new ShardedNode(id, nodeDependencies, history)),
            shardingSettings,
            // The extractor only needs to unwrap ShardingEnvelope messages.
            HashCodeMessageExtractor.Create(ShardCount, _ => null, message => message),
            new SingletonAwareAllocationStrategy(sharding.DefaultShardAllocationStrategy(shardingSettings), SingletonShardWeight),
            PoisonPill.Instance).ConfigureAwait(false);
    }
}
