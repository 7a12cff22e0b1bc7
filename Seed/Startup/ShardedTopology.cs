using System.Data.Common;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Checks.Mesh;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Metrics.Query;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Backup;

namespace ClusterMonitor.Seed.Startup;

/// <summary>
/// Joins the cluster of seeds that share a database and starts the per-seed actors. Cluster-wide actors are hosted by
/// <see cref="SeedSingleton"/>.
/// </summary>
internal static class ShardedTopology
{
    /// <summary>The number of node shards, which must be the same on all seeds.</summary>
    private const int ShardCount = 100;

    /// <summary>
    /// The load of the singleton, expressed as a number of shards. For each node, the singleton does about one seventh as much work as the
    /// seed that hosts the node, as measured by bench/seeds-cost.py.
    /// </summary>
    private const int SingletonShardWeight = 15;

    private const string SingletonPath = "/user/singleton";

    /// <summary>Starts the seed's actors. Agents and dashboards can connect when the task completes.</summary>
    /// <returns>The request router, and the outage monitor task, which must be awaited after shutdown.</returns>
    /// <exception cref="UserError">The database is unusable.</exception>
    public static async Task<(IActorRef RequestRouter, Task OutageMonitorTask)> StartAsync(
        ActorSystem system, HostPort address, SeedOptions options, SqlHistory database, IActorRef configHandler, SeedTrust trust)
    {
        var clock = options.Time;
        var health = new SeedHealth(clock);
        var retention = new SharedRetention(database.Database, options.Archive.Retention);
        var discoveryDependencies = new SeedDiscoveryDependencies(
            options.Seeds,
            retention,
            health,
            () => trust.GetRevokedSeedCertificates().Select(c => (c.Name, c.Serial)),
            new SeedActorRefs(system).Nodes);
        var name = await RegisterSeedAsync(system, options, database.Database, discoveryDependencies).ConfigureAwait(false);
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
        var incarnation = unchecked((ulong)options.Random.NextInt64(1, long.MaxValue));
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var identity = new SeedIdentity(name, address.ToString(), ProgramContext.Version, now, incarnation);
        var singleton = system.ActorOf(
            ClusterSingletonProxy.Props(SingletonPath, ClusterSingletonProxySettings.Create(system)), "singleton-proxy");
        var region = await StartNodeShardingAsync(system, options, database, retention, singleton, incarnation).ConfigureAwait(false);

        system.ActorOf(
            ClusterSingletonManager.Props(
                Props.Create(() => new SeedSingleton(options, name, now, address, database, region, configHandler)),
                new SingletonStopping(),
                ClusterSingletonManagerSettings.Create(system)),
            SingletonPath[6..]);

        var listenerProps = Props.Create(() => new ClusterListener(AkkaConfig.SeedRole));
        var localName = options.Name;
        var files = new SeedConfigHashes(new Dictionary<string, string>
        {
            ["rules.conf"] = options.RulesFile,
            ["checks.conf"] = options.Folder.ChecksFile,
        });
        var (links, downAgent) = (new LinkEvidence(system), new Func<Address, bool>(AgentClusters.Get(system).Down));
        var agents = system.ActorOf(
            Props.Create(
                () => new AgentProxyManager(identity, singleton, region, listenerProps, downAgent, links, files, localName, health, clock)),
            SeedPaths.Nodes);
        var jobNode = options.IsEmbeddedAgentEnabled ? localName : name;
        var requestRouter = system.ActorOf(
            Props.Create(() => new RequestRouterProxy(singleton, agents, configHandler, jobNode)), SeedPaths.Dashboards);

        // Certificates, rules and receivers are stored in per-seed files, so peers need the seed's own name.
        var localIdentity = identity with { Name = localName };
        var peers = new PeersDependencies(ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody)
        {
            Trust = trust,
            Setup = configHandler,
            Fleet = agents,
            SharesDatabase = true,
            HasCaKey = options.Folder.HasCaKey,
        };
        system.ActorOf(Props.Create(() => new SeedPeers(localIdentity, options.Seeds, peers, clock)), SeedPaths.Peers);
        return (requestRouter, Task.Run(() => OutageMonitor.RunAsync(system, options, health, database.Database)));
    }

    /// <summary>Registers this seed in the seed table and starts cluster discovery.</summary>
    /// <returns>The name that identifies the group of seeds to agents.</returns>
    private static async Task<string> RegisterSeedAsync(
        ActorSystem system, SeedOptions options, HistoryDatabase database, SeedDiscoveryDependencies dependencies)
    {
        var table = new SeedTable(database);
        var folder = options.Folder;
        var clock = options.Time;
        var self = StoredSeed.FromMember(options.Name, Cluster.Get(system).SelfUniqueAddress);
        var file = folder.SeedDatabaseFile;
        try
        {
            database.ValidateAndInitialize(text => system.Log.Info("{Text}", text));
            await JournalTables.EnsureCreatedAsync(system, database, clock).ConfigureAwait(false);
            if (File.Exists(file) && database.IsEmpty())
            {
                throw new UserError(
                    $"history is stored in {file}, but the PostgreSQL database in monitor.seed.store is empty; migrate the history "
                        + "with `Seed move`, or rename the file to start without history");
            }

            new StoreGuard(options.Settings, folder, clock).Register(database, text => system.Log.Warning("{Text}", text));
            var metadata = new StoreMetadata(database);
            var name = metadata.GetOrAdd(StoreMetadata.SharedSeedNameKey, self.Name);
            if (File.Exists(file))
            {
                system.Log.Warning("Ignoring the history in {File} because this seed uses the shared database", file);
            }

            using var certificate = KeyFiles.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
            table.Register(self, certificate.SerialNumber);
            dependencies.Retention.Publish(self.Name, options.Retention);
            if (folder.HasCaKey)
            {
                // The retention must be stored first, because other seeds apply the defaults to unset values once the issuer is recorded.
                metadata.Set(StoreMetadata.IssuerKey, self.Name);
            }

            _ = new SeedDiscovery(system, table, self, dependencies, clock).RunAsync();
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterShutdown, "leave-table", () => Task.Run(() =>
            {
                try
                {
                    table.Unregister(self);
                }
                catch (DbException e)
                {
                    system.Log.Debug("Failed to deregister this seed; peers will wait for a timeout: {Reason}", e.Message);
                }

                return Done.Instance;
            }));
            return name;
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            throw StoreGuard.CreateDatabaseError(options.Settings, e);
        }
    }

    private static async Task<IActorRef> StartNodeShardingAsync(
        ActorSystem system, SeedOptions options, SqlHistory database, SharedRetention retention, IActorRef singleton, ulong incarnation)
    {
        var clock = options.Time;
        var log = system.Log;
        var archiveSettings = options.Archive with { SharedRetention = () => retention.Current };
        var nodeHistory = new NodeHistory(system.ActorSelection(LocalNodeRegistry.Path), database, text => log.Warning("{Text}", text));
        var archiveActor = new SeedActorRefs(system).Archive;
        var statusTarget = new SeedActorRefs(system).Nodes;
        var localRegistry = system.ActorOf(Props.Create(() => new LocalNodeRegistry(archiveActor, nodeHistory)), LocalNodeRegistry.Name);
        var maxBytes = FleetParts.GetMaxPageBytes(system.Settings.Config);
        var random = options.Random;
        var samples = system.ActorOf(Props.Create(() => new SampleSender(singleton, maxBytes, random)), "samples");
        system.ActorOf(Props.Create(() => new Compactor(archiveSettings, localRegistry, statusTarget, database, clock)), SeedPaths.Archive);
        var settings = new NodesSettings(options.Name, incarnation)
        {
            SharedRawRetention = () => retention.Current.Raw,
            MaxArchiveLag = TimeSpan.FromHours(6),
        };
        var nodeDependencies = new ShardedNodeDependencies(
            settings, database, localRegistry, samples, clock)
        { IsPing = r => Ping.GetPeerId(r) is not null };
        var history = new HistoryReader(database, text => log.Warning("{Text}", text));
        var sharding = ClusterSharding.Get(system);
        var shardingSettings = ClusterShardingSettings.Create(system);
        return await sharding.StartAsync(
            "nodes",
            id => Props.Create(() => new ShardedNode(id, nodeDependencies, history)),
            shardingSettings,
            HashCodeMessageExtractor.Create(ShardCount, _ => null, message => message), // Unwraps ShardingEnvelope.
            new SingletonAwareAllocationStrategy(sharding.DefaultShardAllocationStrategy(shardingSettings), SingletonShardWeight),
            PoisonPill.Instance).ConfigureAwait(false);
    }
}
