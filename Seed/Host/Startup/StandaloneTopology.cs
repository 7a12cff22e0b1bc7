using System.Data.Common;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Clustering.Replication;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.LastHour;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Host.Backup;
using ClusterMonitor.Seed.Host.Supervision;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Runs a seed that has its own database and all monitoring actors. Any other seeds are independent replicas.</summary>
internal sealed class StandaloneTopology(SeedOptions options, IServiceProvider services, ILogger<StandaloneTopology> logger)
    : ISeedTopology
{
    private static readonly TimeSpan ProgressLogInterval = TimeSpan.FromSeconds(10);

    /// <summary>The supervised actors that agents and other seeds address under <c>/user</c>.</summary>
    private static readonly string[] AliasedActors = [SeedPaths.Nodes, SeedPaths.Alerts, SeedPaths.Peers];

    private readonly RetainedState _retained = new();
    private readonly JournalStartupListener _journalStartup = new();

    /// <summary>Saves a backup if the SQLite file is deleted. Null if the database is PostgreSQL.</summary>
    private DeletedDatabaseRecovery? _databaseRecovery;

    public string MembershipActorPath => SeedPaths.GetSupervised(SeedPaths.Membership);

    public bool AgentsReportToEverySeed => true;

    private SeedProblemRegistry Problems => services.GetRequiredService<SeedProblemRegistry>();

    private MonitoringHealth Health => field ??= services.GetRequiredService<MonitoringHealth>();

    private SeedLeadership Leadership => field ??= new SeedLeadership(Health, options.Time);

    public Config CreateAkkaConfig() => AkkaConfig.ForSeed(options.Settings, options.Folder);

    public async Task<IActorRef> StartAsync(ActorSystem system, HostPort address)
    {
        var cluster = Cluster.Get(system);
        cluster.Join(cluster.SelfAddress);
        var history = services.GetRequiredService<SqlHistoryStore>();
        ClaimDatabase(history.Database);
        PrepareJournal(system, history.Database);
        var identity = options.CreateIdentity(options.Name, address, services.GetRequiredService<SharedSettingsSource>());
        var router = StartActors(system, identity, history);
        var pipeline = services.StartRequestPipeline(router);
        var startupError = await WaitForStartupAsync(WaitForJournalAsync(), DescribeStartup, options.Time, logger).ConfigureAwait(false);

        // A full disk is not fatal if the journal is readable, because the seed can still evaluate and send alerts.
        if (startupError is not null && !(startupError == DatabaseErrors.DiskFullMessage && IsReadable(history.Database)))
        {
            var hint = startupError == DatabaseErrors.ConcurrentWriterMessage ? "; to share it, set monitor.seed.store on every seed" : "";
            throw new UserError($"cannot open journal {DescribeLocation(history.Database)}: {startupError}{hint}");
        }

        StartCompactor(system, history);
        _databaseRecovery = history.Database.FilePath is { } file ? StartDatabaseWatcher(system, file) : null;
        if (!history.Database.IsSqlite)
        {
            Func<bool> poll = new RollbackDetector(new DatabaseMetadataStore(history.Database), options.Name, system, Problems).Poll;
            system.ActorOf(Props.Create(() => new RollbackWatcher(poll, RollbackWatcher.PollInterval)), "rollback");
        }

        return pipeline;
    }

    /// <summary>Sends no outage notification, because only seeds that share a database report its outages.</summary>
    public Task OnStartupFailedAsync(UserError error) => Task.CompletedTask;

    public async Task<string?> StopAsync(ActorSystem system)
    {
        await ProgramShutdown.Get(system).RunAsync(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        using var database = _databaseRecovery;
        if (database is { IsDeletedOrMoved: false }
            && await database.CheckpointAsync(TimeSpan.FromSeconds(5)).ConfigureAwait(false) is { } error)
        {
            logger.LogWarning(
                "Failed to checkpoint the database; copy {File}-wal together with the database to include the latest data: {Error}",
                database.FilePath,
                error);
        }

        return database?.SaveBackupIfDeleted();
    }

    /// <summary>
    /// Waits for startup and logs progress periodically. There is no timeout because replaying a large journal can take minutes on a busy
    /// host.
    /// </summary>
    internal static async Task<string?> WaitForStartupAsync(Task<string?> started, Func<string> getStep, TimeProvider time, ILogger logger)
    {
        var startTimestamp = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await started.WaitAsync(ProgressLogInterval, time).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                logger.LogInformation(
                    "Still starting: {Step} ({Seconds:0}s elapsed)", getStep(), time.GetElapsedTime(startTimestamp).TotalSeconds);
            }
        }
    }

    private string DescribeStartup() => new DiskReserve(options.Folder.SeedDirectory).IsDiskFull()
        ? $"waiting for disk space in {options.Folder.Path}; free at least 2 MiB"
        : "loading nodes from the journal";

    /// <returns>The error of the first write, or null if it succeeded.</returns>
    private async Task<string?> WaitForJournalAsync()
    {
        if (await Task.WhenAny(_journalStartup.FirstReport, (Task)Health.Failed).ConfigureAwait(false) == Health.Failed)
        {
            throw await services.GetRequiredService<MonitoringWatchdog>().ReportFailureAsync().ConfigureAwait(false);
        }

        return await _journalStartup.FirstReport.ConfigureAwait(false);
    }

    private static ICanTell SelectSupervised(ActorSystem system, string name) => system.SelectTopLevelActor(SeedPaths.GetSupervised(name));

    /// <returns>The actor that receives requests.</returns>
    private IActorRef StartActors(ActorSystem system, SeedIdentity identity, SqlHistoryStore history)
    {
        var clock = options.Time;
        var auditStore = services.GetRequiredService<AuditStore>();
        var audit = system.ActorOf(Props.Create(() => new AuditReplicator(auditStore, clock)), "audit-replicator");
        foreach (var name in AliasedActors)
        {
            var target = SelectSupervised(system, name);
            system.ActorOf(Props.Create(() => new PathAlias(target)), name);
        }

        var supervisorProps = MonitoringSupervisor.CreateProps(supervisor => CreateScope(supervisor, identity, history, audit), Health);
        _ = WatchSupervisorAsync(system, system.ActorOf(supervisorProps, SeedPaths.Monitoring));
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseServiceStop, "outputs", async () =>
        {
            await _retained.StopOutputsAsync().ConfigureAwait(false);
            return Done.Instance;
        });

        Func<bool> isOpen = () => Health.HasCrashed ? Health.CanAnswerRequests : Health.CanAnswerAtStartup;
        var router = SelectSupervised(system, SeedPaths.Router);
        return system.ActorOf(Props.Create(() => new RequestGate(router, Health, isOpen)), SeedPaths.Router);
    }

    private async Task WatchSupervisorAsync(ActorSystem system, IActorRef monitoring)
    {
        await monitoring.WatchAsync().ConfigureAwait(false);
        if (ProgramShutdown.Get(system).Reason is null)
        {
            Health.RecordRestartsExhausted();
        }
    }

    private MonitoringScope CreateScope(IActorContext supervisor, SeedIdentity identity, SqlHistoryStore history, IActorRef audit)
    {
        var system = supervisor.System;
        var lastHour = new LastHourCache();
        return new MonitoringScope(services, new MonitoringContext
        {
            Identity = identity with { Incarnation = options.CreateIncarnation() },
            AgentIncarnation = identity.Incarnation,
            Retained = _retained,
            Problems = new SeedProblemRegistry(options.Time, services.GetLogger<SeedProblemRegistry>(), Problems),
            Supervisor = supervisor,
            StartTopologyActors = scope => StartPeers(scope, audit),
            IsLeader = () => Leadership.IsLeader,
            History = new NodeHistory(supervisor.ActorSelection(SeedPaths.Nodes), history, text => logger.LogWarning("{Text}", text))
            {
                LastHour = lastHour,
            },
            LastHour = lastHour,
            PeerActivity = new LinkActivityProvider(system),
            DownAgent = agent => AgentClusterManager.Get(system).TryMarkDown(agent),
            ClusterListenerProps = Props.Create(() => new ClusterListener(options.Time)),
            GetClusterMembers = null,
            CreateNodeProxyFactory = null,
            Archive = system.SelectTopLevelActor(SeedPaths.Archive),
            Peers = supervisor.ActorSelection(SeedPaths.Peers),
            JournalSubscriber = new BroadcastTarget(supervisor.ActorSelection(SeedPaths.Peers), _journalStartup),
            RequiresLeaderElection = options.Seeds.Current.Seeds.Any(s => s.Name != options.Name),
            SharedDatabaseSinceMs = null,
            CreateOutputCheckpointStore = () => OutputCheckpoints.CreateStore(options.Folder),
        });
    }

    /// <summary>This actor restarts with the others, so that both seeds see a new connection and resend their state.</summary>
    private void StartPeers(IServiceProvider scope, IActorRef audit)
    {
        var context = scope.GetRequiredService<MonitoringContext>();
        var replicated = new ReplicatedActors(
            scope.GetActor(SeedPaths.Membership),
            scope.GetActor(SeedPaths.Nodes),
            scope.GetActor(SeedPaths.Router),
            new BroadcastTarget(scope.GetActor(SeedPaths.Alerts), scope.GetRequiredService<OutputsService>().Placement),
            scope.GetActor(SeedPaths.Checks),
            audit);
        var dependencies = new SeedPeersDependencies(
            services.GetRequiredService<SeedTrustManager>(),
            scope.GetActor(SeedPaths.Fleet),
            replicated,
            options.Folder.HasCaKey,
            services.GetRequiredService<ConfigStore>())
        {
            WasJournalFailing = _retained.WasJournalFailing,
            Problems = context.Problems,
            Leadership = Leadership,
            RecentDeliveries = _retained.Notifications.RecentDeliveries,
        };
        context.Supervisor.ActorOf(
            Props.Create(() => new SeedPeersActor(context.Identity, options.Seeds, dependencies, options.Time)), SeedPaths.Peers);
    }

    /// <summary>The compactor is not restarted with the monitoring actors, because its work continues on other threads.</summary>
    private void StartCompactor(ActorSystem system, SqlHistoryStore history)
    {
        var backlog = PeerLinkManager.Get(system).Backlog;
        var shared = services.GetRequiredService<SharedSettingsSource>();
        var settings = options.CreateArchiveSettings(shared) with { IsSeedBehind = () => backlog.Load.IsBehind };
        var nodes = SelectSupervised(system, SeedPaths.Nodes);
        var fleet = SelectSupervised(system, SeedPaths.Fleet);
        system.ActorOf(Props.Create(() => new Compactor(settings, nodes, fleet, history, options.Time, Problems)), SeedPaths.Archive);
    }

    /// <summary>Detects deletion of the database file while the seed is running.</summary>
    private DeletedDatabaseRecovery StartDatabaseWatcher(ActorSystem system, string file)
    {
        var database = new DeletedDatabaseRecovery(options.Folder, file, options.Time);
        var folder = options.Folder;
        system.ActorOf(
            Props.Create(() => new DatabaseFileWatcher(database, folder, Problems, DatabaseFileWatcher.PollInterval)), "database");
        return database;
    }

    /// <summary>Fails at once if the database is unavailable. The plugin would retry without reporting the reason.</summary>
    private static void PrepareJournal(ActorSystem system, HistoryDatabase database)
    {
        try
        {
            JournalSchema.Prepare(system, database);
        }
        catch (DbException e)
        {
            throw new UserError($"cannot open journal {DescribeLocation(database)}: {DatabaseErrors.Describe(e)}", e);
        }
    }

    private static bool IsReadable(HistoryDatabase database)
    {
        try
        {
            return database.HasJournal();
        }
        catch (DbException)
        {
            return false;
        }
    }

    private static string DescribeLocation(HistoryDatabase database) => database.FilePath ?? "on the PostgreSQL server";

    /// <summary>
    /// Claims the database for this seed. Files that are corrupt, are not databases, or belong to a newer version or another application
    /// are left unmodified.
    /// </summary>
    private void ClaimDatabase(HistoryDatabase database)
    {
        try
        {
            database.ValidateAndInitialize(text => logger.LogInformation("{Text}", text));
            if (!database.IsSqlite && new SeedTable(database).IsInUse())
            {
                throw new UserError(
                    "this PostgreSQL database is shared by other seeds; to join them, set monitor.seed.store "
                        + "instead of monitor.seed.storage")
                {
                    ExitCode = ExitCodes.Usage,
                };
            }
        }
        catch (Exception e) when (e is InvalidDataException
            or SqliteException { SqliteErrorCode: SQLitePCL.raw.SQLITE_NOTADB or SQLitePCL.raw.SQLITE_CORRUPT })
        {
            throw new UserError($"cannot open journal {DescribeLocation(database)}: {DatabaseErrors.Describe(e)}", e);
        }
        catch (DbException)
        {
            // The membership journal is opened next and reports the same error.
        }
    }
}
