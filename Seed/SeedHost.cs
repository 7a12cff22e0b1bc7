using System.Data.Common;
using ClusterMonitor.Seed.Care;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Membership;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Setup;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Trust;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed;

/// <summary>A running seed: its actor system with registry, membership, fleet and door, and its own machine's agent.</summary>
internal sealed class SeedHost
{
    private static readonly TimeSpan TellEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Courtesy = TimeSpan.FromSeconds(2);

    private readonly ICanTell _watching;
    private readonly ProgramLog _log;

    /// <param name="watching">Is told before the seed stops.</param>
    private SeedHost(ActorSystem system, HostPort address, ICanTell watching, IActorRef door, SeedTrust trust, ProgramLog log)
    {
        _log = log;
        Trust = trust;
        System = system;
        Address = address;
        _watching = watching;
        Door = door;
    }

    /// <summary>The seed's actor system.</summary>
    public ActorSystem System { get; }

    /// <summary>Decides which peers may connect.</summary>
    public SeedTrust Trust { get; }

    /// <summary>The address on which it listens.</summary>
    public HostPort Address { get; }

    /// <summary>The door for dashboards.</summary>
    public IActorRef Door { get; }

    /// <summary>Whether all seeds with its database are one monitor.</summary>
    public bool IsShared { get; private init; }

    /// <summary>Ends after the shutdown, when the last notification about a database outage is sent.</summary>
    private Task Outages { get; init; } = Task.CompletedTask;

    /// <summary>Null with a database on a server.</summary>
    private DeletedDatabaseRecovery? Database { get; init; }

    /// <summary>Starts everything; when this returns, agents and dashboards are served.</summary>
    /// <param name="options">What it is started with.</param>
    /// <param name="log">Takes what is logged.</param>
    /// <exception cref="UserError">A port in use, a damaged database, …: one line with the remedy.</exception>
    public static async Task<SeedHost> StartAsync(SeedOptions options, ProgramLog log)
    {
        try
        {
            await Task.Run(() => new StoreGuard(options.Settings, options.Folder, options.Time).Check(options.Name)).ConfigureAwait(false);
            return await StartSystemAsync(options, log).ConfigureAwait(false);
        }
        catch (UserError e)
        {
            await OutageWatch.StartFailedAsync(options, e, text => log.Warning("seed", text)).ConfigureAwait(false);
            throw;
        }
    }

    private static async Task<SeedHost> StartSystemAsync(SeedOptions options, ProgramLog log)
    {
        void Note(string text) => log.Info("seed", text);

        var reserve = new DiskReserve(options.Folder.Seed);
        reserve.Refill();
        reserve.MakeRoom();
        await SeedTrust.PrepareAsync(options.Folder, options.Name, options.Time, Note).ConfigureAwait(false);
        var config = AkkaConfig.ForSeed(options.Settings, options.Folder);
        var isShared = SeedStorage.Of(options.Settings).IsShared;
        var system = MonitorSystem.Start(isShared ? ShardingConfig.Over(config, options.Settings.AkkaOverrides) : config, log);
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
                store: options.Settings.Text(SeedStorage.StoreKey));
            system.RegisterOnTermination(trust.Dispose);
            var cluster = Cluster.Get(system);
            if (isShared)
            {
                AgentClusters.Of(system).KeepOwnForSeeds(config);
            }
            else
            {
                cluster.Join(cluster.SelfAddress);
            }

            var host = await ComposeAsync(system, cluster, options, trust, isShared, log).ConfigureAwait(false);
            _ = RememberAsync(options, Note);
            return host;
        }
        catch
        {
            await system.Terminate().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Leaves in good order: the ledger knows until when it watched, then the cluster, then the links.</summary>
    /// <returns>The backup that it left, because somebody had deleted the database; else null.</returns>
    /// <exception cref="UserError">The database was deleted, and can't be saved.</exception>
    public async Task<string?> StopAsync()
    {
        try
        {
            await _watching.Ask<Done>(new SeedStopping(), Courtesy).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AskTimeoutException or ArgumentException)
        {
            // The journal can't be written now; what is lost is up to 5 s of what is known of the seed's own presence.
            System.Log.Warning("The end of the watch could not be written down: {Why}", e.Message);
        }

        if (IsShared)
        {
            // Agents go to another seed at once, and dashboards too.
            await PeerLinks.Of(System).SendAwayAsync().ConfigureAwait(false);
        }

        await ProgramShutdown.Get(System).RunAsync(CoordinatedShutdown.ClrExitReason.Instance).ConfigureAwait(false);
        await Outages.ConfigureAwait(false);
        using var database = Database;
        if (database is { IsLost: false } && database.Checkpoint() is { } error)
        {
            _log.Warning("seed", $"The newest data is still in {database.File}-wal, so copy that file together with the database: {error}");
        }

        return database?.SaveIfLost();
    }

    /// <summary>The peers that would lose their connection if it stopped.</summary>
    public Task<ConnectedPeers> ConnectedAsync() => Door.Ask<ConnectedPeers>(new GetConnectedPeers(), Courtesy);

    private static async Task<SeedHost> ComposeAsync(
        ActorSystem system, Cluster cluster, SeedOptions options, SeedTrust trust, bool isShared, ProgramLog log)
    {
        var self = cluster.SelfAddress;
        var address = new HostPort(self.Host ?? options.Listen.Host, self.Port ?? options.Listen.Port);
        var started = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var history = new SqlHistory(HistoryDatabase.Of(system.Settings.Config), text => system.Log.Warning("{Text}", text));
        using var tables = isShared ? null : ClaimDatabase(history.Database, text => system.Log.Info("{Text}", text));
        var setup = new SetupDependencies(
            options.Folder, options.Settings, options.RulesFile, options.Variable, options.Time, new Random(options.Dice.Next()))
        {
            Peers = new SeedActorRefs(system).Peers,
        };
        var desk = system.ActorOf(Props.Create(() => new ConfigCommandHandler(setup)), SeedPaths.Setup);
        if (isShared)
        {
            var (door, outages) = await ShardedTopology.StartAsync(system, address, options, history, desk, trust).ConfigureAwait(false);
            return new SeedHost(system, address, new SeedActorRefs(system).Nodes, door, trust, log) { IsShared = true, Outages = outages };
        }

        var actors = SeedActors.Start(system, options, address, history, error => started.TrySetResult(error), desk, trust);
        var why = await AwaitStartAsync(started.Task, options.Time, text => system.Log.Info("{Text}", text)).ConfigureAwait(false);

        // With a journal that can be read, the seed evaluates and sends alerts while it waits for disk space.
        if (why is not null && !(why == DatabaseErrors.DiskFull && IsReadable(history.Database)))
        {
            var hint = why == DatabaseErrors.SecondWriter ? "; to share it, set monitor.seed.store on every seed" : "";
            throw new UserError($"can't use the journal {Place(history.Database)}: {why}{hint}");
        }

        return new SeedHost(system, address, actors.Membership, actors.Door, trust, log)
        {
            Database = history.Database.File is { } file ? Watch(system, options, actors.Fleet, file) : null,
        };
    }

    /// <summary>Waits without a limit: a busy machine needs minutes for a long journal. The log shows progress.</summary>
    internal static async Task<string?> AwaitStartAsync(Task<string?> started, TimeProvider time, Action<string> note)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await started.WaitAsync(TellEvery, time).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                note($"still starting: reads which nodes the journal knows, for {time.GetElapsedTime(began).TotalSeconds:0} s so far");
            }
        }
    }

    /// <summary>Somebody may delete the database while it is in use.</summary>
    private static DeletedDatabaseRecovery Watch(ActorSystem system, SeedOptions options, IActorRef fleet, string file)
    {
        var database = new DeletedDatabaseRecovery(options.Folder, file, options.Time);
        var folder = options.Folder;
        system.ActorOf(Props.Create(() => new DatabaseWatch(database, folder, fleet, DatabaseWatch.Every)), "database");
        return database;
    }

    /// <summary>
    /// Writes down which seeds there are whenever that changes, for the next start and for the dashboards of this folder. One that is alone
    /// writes nothing.
    /// </summary>
    private static async Task RememberAsync(SeedOptions options, Action<string> note)
    {
        while (true)
        {
            var changed = options.Seeds.Changed;
            var now = options.Seeds.Now;
            if (now.Seeds.Length > 1 || now.Gone.Length > 0)
            {
                try
                {
                    SeedList.Write(options.Folder.Seeds, now, FileModes.OwnerFile);
                    SeedList.Write(options.Folder.DashboardSeeds, now, FileModes.GroupFile);
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    note($"which seeds there are is not written down: {e.Message}");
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

    private static string Place(HistoryDatabase database) => database.File ?? "on the PostgreSQL server";

    /// <summary>
    /// A database that a newer program has written is left as it is, and so is another program's, a damaged one and a file that is none.
    /// </summary>
    /// <returns>See <see cref="HistoryDatabase.HoldTables"/>.</returns>
    private static IDisposable? ClaimDatabase(HistoryDatabase database, Action<string> note)
    {
        try
        {
            database.Claim(note);
            return database.IsSqlite || !new SeedTable(database).IsInUse()
                ? database.HoldTables()
                : throw new UserError(
                    "other seeds share this PostgreSQL database: name it by monitor.seed.store, "
                        + "not by monitor.seed.storage, to be one of them");
        }
        catch (Exception e) when (e is InvalidDataException
            or SqliteException { SqliteErrorCode: SQLitePCL.raw.SQLITE_NOTADB or SQLitePCL.raw.SQLITE_CORRUPT })
        {
            throw new UserError($"can't use the journal {Place(database)}: {DatabaseErrors.Explain(e)}", e);
        }
        catch (DbException)
        {
            // Membership's journal, which is opened next, fails in the same way and reports it.
            return null;
        }
    }
}
