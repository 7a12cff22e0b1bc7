using System.Data.Common;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Configuration;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Metrics.Archive;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Backup;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Startup;

/// <summary>Hosts a running seed: the actor system with its node registry, membership, fleet projection and request router.</summary>
internal sealed class SeedHost
{
    private static readonly TimeSpan ProgressLogInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    private readonly ICanTell _shutdownListener;
    private readonly ProgramLog _log;

    /// <param name="shutdownListener">The actor to notify before the seed stops.</param>
    private SeedHost(
        ActorSystem system, HostPort address, ICanTell shutdownListener, IActorRef requestRouter, SeedTrust trust, ProgramLog log)
    {
        _log = log;
        Trust = trust;
        System = system;
        Address = address;
        _shutdownListener = shutdownListener;
        RequestRouter = requestRouter;
    }

    public ActorSystem System { get; }

    /// <summary>Controls which peers may connect.</summary>
    public SeedTrust Trust { get; }

    /// <summary>The address the seed is listening on.</summary>
    public HostPort Address { get; }

    /// <summary>The actor that routes dashboard requests.</summary>
    public IActorRef RequestRouter { get; }

    /// <summary>Whether this seed forms a single monitoring cluster with other seeds through a shared database.</summary>
    public bool IsShared { get; private init; }

    /// <summary>Completes after shutdown, once the final database outage notification has been sent.</summary>
    private Task OutageMonitorTask { get; init; } = Task.CompletedTask;

    /// <summary>Gets the component that saves a backup if the SQLite file is deleted, or null if the database is PostgreSQL.</summary>
    private DeletedDatabaseRecovery? DatabaseRecovery { get; init; }

    /// <summary>Starts the seed. Agents and dashboards can connect when the task completes.</summary>
    /// <exception cref="UserError">Startup failed, for example because the port is in use or the database is corrupt.</exception>
    public static async Task<SeedHost> StartAsync(SeedOptions options, ProgramLog log)
    {
        try
        {
            await Task.Run(() => new StoreGuard(options.Settings, options.Folder, options.Time).Validate(options.Name))
                .ConfigureAwait(false);
            return await StartSystemAsync(options, log).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            await OutageMonitor.OnStartupFailedAsync(options, e, text => log.Warning("seed", text)).ConfigureAwait(false);
            throw;
        }
    }

    private static async Task<SeedHost> StartSystemAsync(SeedOptions options, ProgramLog log)
    {
        void LogInfo(string text) => log.Info("seed", text);

        var reserve = new DiskReserve(options.Folder.SeedDirectory);
        reserve.Refill();
        reserve.ReleaseIfNeeded();
        await SeedTrust.PrepareAsync(options.Folder, options.Name, options.Time, LogInfo).ConfigureAwait(false);
        var config = AkkaConfig.ForSeed(options.Settings, options.Folder);
        var isShared = SeedStorage.FromSettings(options.Settings).IsShared;
        var system = MonitorSystem.Start(isShared ? ShardingConfig.Create(config, options.Settings.AkkaOverrides) : config, log);
        try
        {
            var membership = isShared ? new SeedActorRefs(system).Nodes : new SeedActorRefs(system).Membership;
            var trust = new SeedTrust(
                system,
                options.Folder,
                options.Name,
                options.Time,
                membership,
                text => log.Info("trust", text),
                databaseAddress: options.Settings.GetString(SeedStorage.StoreKey));
            system.RegisterOnTermination(trust.Dispose);
            var cluster = Cluster.Get(system);
            if (isShared)
            {
                AgentClusters.Get(system).ReservePrimaryClusterForSeeds(config);
            }
            else
            {
                cluster.Join(cluster.SelfAddress);
            }

            var host = await ComposeAsync(system, cluster, options, trust, isShared, log).ConfigureAwait(false);
            _ = PersistSeedListAsync(options, LogInfo);
            return host;
        }
        catch
        {
            await system.Terminate().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Shuts down gracefully: records the stop time in the availability history, leaves the cluster and closes the links.
    /// </summary>
    /// <returns>The path of the backup created if the database was deleted while running; otherwise null.</returns>
    /// <exception cref="UserError">The database was deleted and could not be saved.</exception>
    public async Task<string?> StopAsync()
    {
        try
        {
            await _shutdownListener.Ask<Done>(new SeedStopping(), AskTimeout).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or ArgumentException)
        {
            // The journal is not writable, so up to 5 s of the seed's recorded uptime is lost.
            System.Log.Warning("Failed to record the seed stop time: {Reason}", e.Message);
        }

        if (IsShared)
        {
            // Make agents and dashboards fail over to another seed immediately.
            await PeerLinks.Get(System).DisconnectNonSeedPeersAsync().ConfigureAwait(false);
        }

        await ProgramShutdown.Get(System).RunAsync(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        await OutageMonitorTask.ConfigureAwait(false);
        using var database = DatabaseRecovery;
        if (database is { IsDeletedOrMoved: false } && database.Checkpoint() is { } error)
        {
            _log.Warning(
                "seed", $"Failed to checkpoint the database; "
                    + $"copy {database.FilePath}-wal together with the database to include the latest data: {error}");
        }

        return database?.SaveBackupIfDeleted();
    }

    /// <summary>Returns the peers that would be disconnected if the seed stopped.</summary>
    public Task<ConnectedPeers> GetConnectedPeersAsync() => RequestRouter.Ask<ConnectedPeers>(new GetConnectedPeers(), AskTimeout);

    private static async Task<SeedHost> ComposeAsync(
        ActorSystem system, Cluster cluster, SeedOptions options, SeedTrust trust, bool isShared, ProgramLog log)
    {
        var self = cluster.SelfAddress;
        var address = new HostPort(self.Host ?? options.ListenAddress.Host, self.Port ?? options.ListenAddress.Port);
        var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var history = new SqlHistory(HistoryDatabase.FromConfig(system.Settings.Config), text => system.Log.Warning("{Text}", text));
        using var tableLock = isShared ? null : ClaimDatabase(history.Database, text => system.Log.Info("{Text}", text));
        var setup = new ConfigCommandDependencies(
            options.Folder,
            options.Settings,
            options.RulesFile,
            options.GetEnvironmentVariable,
            options.Time,
            new Random(options.Random.Next()))
        {
            Peers = new SeedActorRefs(system).Peers,
        };
        var configHandler = system.ActorOf(Props.Create(() => new ConfigCommandHandler(setup)), SeedPaths.Setup);
        if (isShared)
        {
            var (requestRouter, outageMonitorTask) =
                await ShardedTopology.StartAsync(system, address, options, history, configHandler, trust).ConfigureAwait(false);
            return new SeedHost(system, address, new SeedActorRefs(system).Nodes, requestRouter, trust, log)
            {
                IsShared = true,
                OutageMonitorTask = outageMonitorTask,
            };
        }

        var actors = SeedActors.Start(system, options, address, history, error => started.TrySetResult(error), configHandler, trust);
        var startupError = await WaitForStartupAsync(started.Task, options.Time, text => system.Log.Info("{Text}", text))
            .ConfigureAwait(false);

        // A full disk is not fatal if the journal is readable, because the seed can still evaluate and send alerts.
        if (startupError is not null && !(startupError == DatabaseErrors.DiskFull && IsReadable(history.Database)))
        {
            var hint = startupError == DatabaseErrors.ConcurrentWriter ? "; to share it, set monitor.seed.store on every seed" : "";
            throw new UserError($"cannot open journal {DescribeLocation(history.Database)}: {startupError}{hint}");
        }

        return new SeedHost(system, address, actors.Membership, actors.RequestRouter, trust, log)
        {
            DatabaseRecovery = history.Database.FilePath is { } file ? StartDatabaseWatcher(system, options, actors.Fleet, file) : null,
        };
    }

    /// <summary>
    /// Waits for startup and logs progress periodically. There is no timeout because replaying a large journal can take minutes on a busy
    /// host.
    /// </summary>
    internal static async Task<string?> WaitForStartupAsync(Task<string?> started, TimeProvider time, Action<string> logInfo)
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
                logInfo($"Still starting: loading nodes from the journal ({time.GetElapsedTime(startTimestamp).TotalSeconds:0}s elapsed)");
            }
        }
    }

    /// <summary>Detects deletion of the database file while the seed is running.</summary>
    private static DeletedDatabaseRecovery StartDatabaseWatcher(ActorSystem system, SeedOptions options, IActorRef fleet, string file)
    {
        var database = new DeletedDatabaseRecovery(options.Folder, file, options.Time);
        var folder = options.Folder;
        system.ActorOf(Props.Create(() => new DatabaseWatch(database, folder, fleet, DatabaseWatch.PollInterval)), "database");
        return database;
    }

    /// <summary>
    /// Saves the seed list on every change, for use by the next start and by local dashboards. Nothing is written for a standalone seed.
    /// </summary>
    private static async Task PersistSeedListAsync(SeedOptions options, Action<string> logInfo)
    {
        while (true)
        {
            var changed = options.Seeds.Changed;
            var roster = options.Seeds.Current;
            if (roster.Seeds.Length > 1 || roster.Removed.Length > 0)
            {
                try
                {
                    SeedList.Write(options.Folder.SeedListFile, roster, FileModes.OwnerFile);
                    SeedList.Write(options.Folder.DashboardSeedListFile, roster, FileModes.GroupFile);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    logInfo($"Failed to save the seed list: {e.Message}");
                }
            }

            await changed.ConfigureAwait(false);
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
    /// <returns>The result of <see cref="HistoryDatabase.AcquireSchemaLock"/>.</returns>
    private static IDisposable? ClaimDatabase(HistoryDatabase database, Action<string> logInfo)
    {
        try
        {
            database.ValidateAndInitialize(logInfo);
            return database.IsSqlite || !new SeedTable(database).IsInUse()
                ? database.AcquireSchemaLock()
                : throw new UserError(
                    "this PostgreSQL database is shared by other seeds; to join them, set monitor.seed.store "
                        + "instead of monitor.seed.storage");
        }
        catch (Exception e) when (e is InvalidDataException
            or SqliteException { SqliteErrorCode: SQLitePCL.raw.SQLITE_NOTADB or SQLitePCL.raw.SQLITE_CORRUPT })
        {
            throw new UserError($"cannot open journal {DescribeLocation(database)}: {DatabaseErrors.Describe(e)}", e);
        }
        catch (DbException)
        {
            // The membership journal is opened next and reports the same error.
            return null;
        }
    }
}
