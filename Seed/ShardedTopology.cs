using System.Data.Common;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using ClusterMonitor.Seed.Care;
using ClusterMonitor.Seed.Checks.Mesh;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;
using ClusterMonitor.Seed.Peers;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed;

/// <summary>
/// A seed that shares its database with others: joins their cluster, and starts what each of them has. <see cref="SeedSingleton"/> is what
/// only one has.
/// </summary>
internal static class ShardedTopology
{
    /// <summary>Shards of nodes. All seeds must have the same number.</summary>
    private const int Shards = 100;

    /// <summary>The singleton's work for a node is a seventh of that of the node's own seed: bench/seeds-cost.py.</summary>
    private const int SingletonShards = 15;

    private const string SingletonPath = "/user/singleton";

    /// <summary>Starts everything; when this returns, agents and dashboards are served.</summary>
    /// <returns>The door for dashboards, and the outage watch, which must be awaited after the shutdown.</returns>
    /// <exception cref="UserError">The database can't be used.</exception>
    public static async Task<(IActorRef Door, Task OutageWatch)> StartAsync(
        ActorSystem system, HostPort address, SeedOptions options, SqlHistory database, IActorRef setup, SeedTrust trust)
    {
        var clock = options.Time;
        var health = new SeedHealth(clock);
        var retention = new SharedRetention(database.Database, options.Archive.Retention);
        var finderNeeds = new SeedFinderDependencies(
            options.Seeds, retention, health, () => trust.RevokedSeeds().Select(c => (c.Name, c.Serial)), new SeedActorRefs(system).Nodes);
        var name = await EnterAsync(system, options, database.Database, finderNeeds).ConfigureAwait(false);
        SeedFailureDetector.Listen(system);
        var up = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Cluster.Get(system).RegisterOnMemberUp(() => up.TrySetResult());
        using (ProgramShutdown.Get(system).Begun.Register(
            () => up.TrySetException(new UserError("this seed was removed before it joined the other seeds; its log has the reason"))))
        {
            await up.Task.ConfigureAwait(false);
        }

        // As agents know this process: they join its clusters.
        var incarnation = unchecked((ulong)options.Dice.NextInt64(1, long.MaxValue));
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var facts = new SeedIdentity(name, address.ToString(), ProgramContext.Version, now, incarnation);
        var singleton = system.ActorOf(
            ClusterSingletonProxy.Props(SingletonPath, ClusterSingletonProxySettings.Create(system)), "singleton-proxy");
        var region = await StartNodesAsync(system, options, database, retention, singleton, incarnation).ConfigureAwait(false);

        system.ActorOf(
            ClusterSingletonManager.Props(
                Props.Create(() => new SeedSingleton(options, name, now, address, database, region, setup)),
                new SingletonStopping(),
                ClusterSingletonManagerSettings.Create(system)),
            SingletonPath[6..]);

        var listener = Props.Create(() => new ClusterListener(AkkaConfig.SeedRole));
        var own = options.Name;
        var files = new SeedFiles(new Dictionary<string, string>
        {
            ["rules.conf"] = options.RulesFile,
            ["checks.conf"] = options.Folder.Checks,
        });
        var (links, down) = (new LinkEvidence(system), new Func<Address, bool>(AgentClusters.Of(system).Down));
        var agents = system.ActorOf(
            Props.Create(() => new AgentProxies(facts, singleton, region, listener, down, links, files, own, health, clock)),
            SeedPaths.Nodes);
        var jobNode = options.OwnAgent ? own : name;
        var door = system.ActorOf(Props.Create(() => new RequestRouterProxy(singleton, agents, setup, jobNode)), SeedPaths.Dashboards);

        // Certificates, rules and receivers are in files of each seed.
        var itself = facts with { Name = own };
        var peers = new PeersDependencies(ActorRefs.Nobody, ActorRefs.Nobody, ActorRefs.Nobody)
        {
            Trust = trust,
            Setup = setup,
            Fleet = agents,
            SharesDatabase = true,
            HasAuthority = options.Folder.HasAuthority,
        };
        system.ActorOf(Props.Create(() => new SeedPeers(itself, options.Seeds, peers, clock)), SeedPaths.Peers);
        return (door, Task.Run(() => OutageWatch.RunAsync(system, options, health, database.Database)));
    }

    /// <summary>Enters the table of seeds and starts to join their cluster.</summary>
    /// <returns>What agents call all seeds together.</returns>
    private static async Task<string> EnterAsync(
        ActorSystem system, SeedOptions options, HistoryDatabase database, SeedFinderDependencies needs)
    {
        var table = new SeedTable(database);
        var folder = options.Folder;
        var clock = options.Time;
        var self = StoredSeed.Of(options.Name, Cluster.Get(system).SelfUniqueAddress);
        var file = folder.SeedDatabase;
        try
        {
            database.Claim(text => system.Log.Info("{Text}", text));
            await JournalTables.MakeAsync(system, database, clock).ConfigureAwait(false);
            if (File.Exists(file) && database.IsEmpty())
            {
                throw new UserError(
                    $"the history of this seed is in {file}, and the PostgreSQL database of monitor.seed.store is empty: copy it there "
                        + "with Seed move, or rename the file to start without history");
            }

            new StoreGuard(options.Settings, folder, clock).Claim(database, text => system.Log.Warning("{Text}", text));
            var metadata = new StoreMetadata(database);
            var name = metadata.GetOrAdd(StoreMetadata.MonitorName, self.Name);
            if (File.Exists(file))
            {
                system.Log.Warning("The history in {File} is not used, because this seed uses the shared database", file);
            }

            using var certificate = KeyFiles.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
            table.Enter(self, certificate.SerialNumber);
            needs.Retention.Publish(self.Name, options.Retention);
            if (folder.HasAuthority)
            {
                // Only after the retention is stored: from now on other seeds apply the default where none is set.
                metadata.Set(StoreMetadata.Issuer, self.Name);
            }

            _ = new SeedDiscovery(system, table, self, needs, clock).RunAsync();
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterShutdown, "leave-table", () => Task.Run(() =>
            {
                try
                {
                    table.Leave(self);
                }
                catch (DbException e)
                {
                    system.Log.Debug("Others wait some seconds for this seed: {Why}", e.Message);
                }

                return Done.Instance;
            }));
            return name;
        }
        catch (Exception e) when (e is DbException or InvalidDataException)
        {
            throw StoreGuard.Unusable(options.Settings, e);
        }
    }

    private static async Task<IActorRef> StartNodesAsync(
        ActorSystem system, SeedOptions options, SqlHistory database, SharedRetention retention, IActorRef singleton, ulong incarnation)
    {
        var clock = options.Time;
        var log = system.Log;
        var archiving = options.Archive with { SharedRetention = () => retention.Current };
        var instants = new NodeHistory(system.ActorSelection(LocalNodes.Path), database, text => log.Warning("{Text}", text));
        var archivist = new SeedActorRefs(system).Archive;
        var reports = new SeedActorRefs(system).Nodes;
        var local = system.ActorOf(Props.Create(() => new LocalNodes(archivist, instants)), LocalNodes.Name);
        var mostBytes = FleetParts.MostBytes(system.Settings.Config);
        var dice = options.Dice;
        var samples = system.ActorOf(Props.Create(() => new SampleSender(singleton, mostBytes, dice)), "samples");
        system.ActorOf(Props.Create(() => new Compactor(archiving, local, reports, database, clock)), SeedPaths.Archive);
        var settings = new NodesSettings(options.Name, incarnation)
        {
            SharedKeepRaw = () => retention.Current.Raw,
            ArchiveLag = TimeSpan.FromHours(6),
        };
        var around = new ShardedNodeDependencies(settings, database, local, samples, clock) { IsPing = r => Ping.PeerOf(r) is not null };
        var history = new HistoryReader(database, text => log.Warning("{Text}", text));
        var sharding = ClusterSharding.Get(system);
        var shards = ClusterShardingSettings.Create(system);
        return await sharding.StartAsync(
            "nodes",
            id => Props.Create(() => new ShardedNode(id, around, history)),
            shards,
            HashCodeMessageExtractor.Create(Shards, _ => null, message => message), // opens a ShardingEnvelope
            new ShardAllocation(sharding.DefaultShardAllocationStrategy(shards), SingletonShards),
            PoisonPill.Instance).ConfigureAwait(false);
    }
}
