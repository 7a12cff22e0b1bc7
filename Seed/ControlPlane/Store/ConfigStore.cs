using System.Data.Common;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.ControlPlane.Store;

/// <summary>Reports entries that were changed by this seed or by a command, as opposed to entries received from another seed.</summary>
/// <param name="IsPersisted">False if the entries are not in the database yet.</param>
internal sealed record ConfigStoreChanged(IReadOnlyList<ConfigEntry> Entries, bool IsPersisted);

/// <summary>
/// Stores the configuration that users create at run time and caches it as a <see cref="ConfigSnapshot"/>. Several processes can use the
/// same database: each commit gets the next sequence number under a write lock, and readers fetch only the rows that they have not seen.
/// </summary>
internal sealed class ConfigStore(ControlDatabase database, ClockMonitor time) : IConfigSource
{
    private const string NotRespondingMessage = "cannot access the settings: the database is not responding";

    private static readonly TimeSpan DatabaseLockTimeout = TimeSpan.FromSeconds(ControlDatabase.TimeoutSeconds + 1);

    // Serializes database access. Acquired before the cache's lock, which is never held during I/O.
    private readonly Lock _databaseLock = new();
    private readonly ConfigCache _cache = new(time);
    private volatile DatabaseUnavailableError? _lastError;
    private int _unstorableCount;
    private ConfigCommit? _head;

    public ConfigSnapshot Current => _cache.Current;

    public bool IsShared => database.IsShared;

    public string EncodingWarning =>
        database.EncodingWarning + (_unstorableCount > 0 ? $" (changes that will be lost at the next restart: {_unstorableCount})" : "");

    public ClockMonitor Clock { get; } = time;

    /// <summary>Gets the number of times that entries have expired early because the wall clock was ahead.</summary>
    public int ClockCorrectionCount { get; private set; }

    /// <summary>Gets a value indicating whether the store starts as an empty copy that another seed must fill.</summary>
    public bool RequiresInitialSync { get; init; }

    /// <summary>
    /// Gets a value indicating whether the store has the monitor's settings. False until the first successful read, and on a joined standby
    /// seed until it has reconciled with a synchronized seed once. Read this before <see cref="Current"/>.
    /// </summary>
    public bool IsSynchronized => _cache.IsSynchronized;

    /// <summary>Gets a value indicating whether the store is synchronized and can see the changes of other seeds.</summary>
    public bool IsUpToDate => _cache.IsSynchronized && !(IsShared && _lastError is not null);

    /// <summary>Gets a value indicating whether the SQLite file has been deleted since it was created.</summary>
    public bool IsDatabaseDeleted => database.SqliteFile is { IsDeleted: true };

    // With a shared database, expiry is also checked against the server's clock, so no startup delay is needed.
    private bool CanPurge => IsShared || !Clock.IsStarting;

    public static ConfigStore Create(ControlDatabase database, DataFolder folder, ClockMonitor time) => new(database, time)
    {
        RequiresInitialSync = !database.IsShared && !folder.HasCaKey && PathProbe.FileExists(folder.JoinedSeedFile),
    };

    /// <summary>
    /// Returns the current time to use for retention, or null during the startup delay. Blocks the calling thread.
    /// </summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public long? GetPurgeTimeMs()
    {
        var nowMs = Clock.GetRetentionTimeMs();
        return CanPurge ? Math.Min(nowMs, database.GetServerTimeMs() ?? nowMs) : null;
    }

    /// <summary>Reads the changes that other processes have made. Blocks the calling thread.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public ConfigSnapshot Refresh()
    {
        _cache.RemoveExpired();
        AccessDatabase(() => database.Read(ReadChanges));
        return _cache.Current;
    }

    /// <summary>Applies changes atomically. Blocks the calling thread.</summary>
    /// <param name="getChanges">
    /// Receives the latest snapshot while no other writer can change it, and returns the changes. If it throws, nothing is stored.
    /// </param>
    /// <returns>The snapshot that includes the changes.</returns>
    /// <exception cref="DatabaseUnavailableError">The database cannot be written.</exception>
    public ConfigSnapshot Update(string author, Func<ConfigSnapshot, IEnumerable<ConfigChange>> getChanges)
    {
        AccessDatabase(() => Commit(snapshot => _cache.CreateEntries(snapshot, GetChanges(snapshot), author), usesDiskReserve: true));
        return _cache.Current;

        IEnumerable<ConfigChange> GetChanges(ConfigSnapshot snapshot) =>
            getChanges(snapshot).Select(change => ImplicitDurations.KeepUncorrected(change, snapshot.Find(change.Kind, change.Name)));
    }

    /// <summary>
    /// Applies changes to <see cref="Current"/> and sends them to the other seeds without accessing the database. They are saved by the
    /// next successful <see cref="Flush"/> or <see cref="Update"/>, and are lost if all seeds stop before that.
    /// </summary>
    /// <returns>The snapshot that includes the changes.</returns>
    /// <exception cref="DatabaseUnavailableError">A new entry would exceed <see cref="ConfigCache.MaxPendingEntries"/>.</exception>
    public ConfigSnapshot UpdateEventually(string author, IEnumerable<ConfigChange> changes) =>
        _cache.UpdateEventually(author, changes, _lastError);

    /// <summary>Merges entries received from another seed. Like <see cref="UpdateEventually"/>, it does not access the database.</summary>
    /// <param name="completesSync">True if the store now has all entries of a synchronized seed.</param>
    public void Merge(IEnumerable<ConfigEntry> entries, bool completesSync) => _cache.Merge(entries, completesSync);

    /// <summary>Saves pending entries and deletes expired rows, if there are any. Blocks the calling thread.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be written. The entries remain pending.</exception>
    public void Flush()
    {
        var pending = _cache.GetPending();
        if (pending.Entries.Count == 0 && !pending.MarksSynchronized && !(_cache.HasExpiredRows && CanPurge))
        {
            return;
        }

        // Do not use the disk reserve for new sessions, so that space remains for revocations.
        var usesDiskReserve = pending.Entries.Any(entry => entry.Body is null || entry.ExpiresMs == 0);
        AccessDatabase(() => Commit(_ => [], usesDiskReserve));
    }

    /// <summary>Recreates a deleted database file from <see cref="Current"/>. Blocks the calling thread.</summary>
    /// <exception cref="UserError">The file cannot be written. The entries remain pending.</exception>
    public void RecreateDatabase() => AccessDatabase(() =>
    {
        _cache.MarkAllPending();
        database.ResetDeletedFile();
        _head = null;
        Commit(_ => [], usesDiskReserve: true);
    });

    public IReadOnlyList<ConfigEntry> GetPendingEntries() => _cache.GetPending().Entries;

    /// <summary>Returns the next rollback that has not been reported, or null if there is none.</summary>
    public ConfigRollback? TakeRollback() => _cache.TakeRollback();

    /// <param name="handler">Runs under the store's lock and must not block.</param>
    public IDisposable Subscribe(Action<ConfigStoreChanged> handler) => _cache.Subscribe(handler);

    private void AccessDatabase(Action access)
    {
        var earlierError = _lastError;
        if (!_databaseLock.TryEnter(DatabaseLockTimeout))
        {
            throw new DatabaseUnavailableError(NotRespondingMessage, new TimeoutException());
        }

        try
        {
            // Callers that queued behind a failed attempt share its result, so that their timeouts do not add up.
            if (_lastError is { } error && error != earlierError)
            {
                throw new DatabaseUnavailableError(
                    error.Failure == DatabaseFailure.UnconfirmedCommit ? NotRespondingMessage : error.Message, error.InnerException!);
            }

            try
            {
                access();
                _lastError = null;
            }
            catch (DatabaseUnavailableError e) when (e.Failure != DatabaseFailure.InvalidData)
            {
                _lastError = e;
                throw;
            }
        }
        finally
        {
            _databaseLock.Exit();
        }
    }

    private void Commit(Func<ConfigSnapshot, List<ConfigEntry>> createEntries, bool usesDiskReserve)
    {
        try
        {
            CommitOnce(createEntries, usesDiskReserve);
        }
        catch (DatabaseUnavailableError e) when (e.Failure == DatabaseFailure.InvalidData)
        {
            // Keep entries that the database rejects in memory only. If they stayed pending, every later commit would fail.
            var rejected = _cache.GetPending().Entries.Where(entry => !database.CanStore(entry.Name + entry.Author + entry.Body)).ToList();
            if (rejected.Count == 0)
            {
                throw;
            }

            _cache.RemovePending(rejected);
            _unstorableCount += rejected.Count;
            CommitOnce(createEntries, usesDiskReserve);
        }
    }

    private void CommitOnce(Func<ConfigSnapshot, List<ConfigEntry>> createEntries, bool usesDiskReserve)
    {
        List<ConfigEntry> created = [];
        List<ConfigEntry> written = [];
        var marksSynchronized = false;
        var purgeTimeMs = _cache.HasExpiredRows ? GetPurgeTimeMs() : null;
        _head = usesDiskReserve ? database.UseDiskReserve(() => database.Write(Write)) : database.Write(Write);
        _cache.ApplyCommit(written, created, marksSynchronized, hasPurged: purgeTimeMs is not null);

        ConfigCommit Write(DbConnection connection)
        {
            var head = ReadChanges(connection);
            var pending = _cache.GetPending();
            written.AddRange(pending.Entries);
            marksSynchronized = pending.MarksSynchronized;
            created = createEntries(pending.Snapshot);
            written.AddRange(created);
            if (marksSynchronized)
            {
                ConfigTables.MarkSynchronized(connection);
            }

            if (written.Count > 0 || marksSynchronized)
            {
                head = ConfigTables.Append(connection, head, written);
            }

            if (purgeTimeMs is { } timeMs)
            {
                ConfigTables.DeleteExpired(connection, timeMs);
            }

            return head;
        }
    }

    private ConfigCommit ReadChanges(DbConnection connection)
    {
        // If the clock was set back, force a full reload to recover the entries that expired early.
        if (_cache.TakeClockCorrection())
        {
            _head = null;
            ClockCorrectionCount++;
        }

        if (ConfigTables.ReadSince(connection, _head) is not { } rows)
        {
            return _head!;
        }

        _cache.ApplyRows(rows, _head, RequiresInitialSync);
        return _head = rows.Head;
    }
}
