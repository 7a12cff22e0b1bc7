using System.Data.Common;

namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>
/// Provides database access for the journal and the snapshot store of an actor system. A single thread performs all writes, and writes that
/// arrive during a commit share the next transaction.
/// </summary>
internal sealed class JournalDatabase : IExtension
{
    /// <summary>Limits how long a transaction blocks other writers, such as the compactor. A single write is never split.</summary>
    private const int MaxStatementsPerTransaction = 2_000;

    /// <summary>How long to collect more writes when several actors are writing. A commit costs far more than an additional row.</summary>
    private static readonly TimeSpan CommitDelay = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly HistoryDatabase _database;
    private readonly Lazy<JournalDatabase> _snapshots;
    private readonly Thread _thread;
    private readonly Queue<PendingWrite> _queue = new();
    private List<PendingWrite> _batch = [];
    private bool _isStopped;
    private volatile bool _hasSchema;

    private JournalDatabase(ActorSystem system)
    {
        _database = HistoryDatabase.ForJournal(system.Settings.Config);
        _snapshots = new(() => _database.IsSqlite ? this : new JournalDatabase(system));
        _thread = new Thread(Run) { IsBackground = true, Name = "journal" };
        _thread.UnsafeStart();
        system.RegisterOnTermination(Stop);
    }

    /// <summary>
    /// Gets the instance for snapshots. On PostgreSQL it has its own thread, so that a lock on the snapshot table does not delay events.
    /// </summary>
    public JournalDatabase Snapshots => _snapshots.Value;

    public static JournalDatabase Get(ActorSystem system) => system.WithExtension<JournalDatabase, Provider>();

    /// <summary>Commits the statements atomically, after all earlier writes.</summary>
    /// <param name="cancellationToken">Cancels the write unless its transaction has already started.</param>
    public Task WriteAsync(string persistenceId, IReadOnlyList<SqlStatement> statements, CancellationToken cancellationToken)
    {
        var write = new PendingWrite(persistenceId, statements, cancellationToken);
        lock (_queue)
        {
            ObjectDisposedException.ThrowIf(_isStopped, this);
            _queue.Enqueue(write);
            Monitor.Pulse(_queue);
        }

        return write.Task;
    }

    /// <summary>
    /// Runs a query after the pending writes of the persistence ID have completed. Otherwise, a restarted actor could reuse the sequence
    /// numbers of a write that has timed out but is still in progress.
    /// </summary>
    public async Task ReadAsync(string persistenceId, SqlStatement query, Action<DbDataReader> readRow, CancellationToken cancellationToken)
    {
        if (!_hasSchema)
        {
            await WriteAsync(persistenceId, [], cancellationToken).ConfigureAwait(false);
        }

        // The writer of a failed write handles its error. Yield because SQLite would otherwise block the calling actor.
        await FindLastWrite(persistenceId).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        using var connection = await _database.OpenAsync(cancellationToken).ConfigureAwait(false);
        using var command = query.CreateCommand(connection);
        using var reader = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            readRow(reader);
        }
    }

    private Task FindLastWrite(string persistenceId)
    {
        lock (_queue)
        {
            return _batch.Concat(_queue).LastOrDefault(write => write.PersistenceId == persistenceId)?.Task ?? Task.CompletedTask;
        }
    }

    private void Stop()
    {
        lock (_queue)
        {
            _isStopped = true;
            Monitor.Pulse(_queue);
        }

        if (_database.IsSqlite)
        {
            // The final checkpoint must follow the last commit.
            _thread.Join(StopTimeout);
        }
    }

    private void Run()
    {
        while (TakeBatch() is { } batch)
        {
            Commit(batch);
            if (HasConcurrentWriters(batch))
            {
#pragma warning disable RS0030 // The delay is not a wait for a condition, and new writes must not end it.
                Thread.Sleep(CommitDelay);
#pragma warning restore RS0030
            }
        }
    }

    private bool HasConcurrentWriters(List<PendingWrite> batch)
    {
        lock (_queue)
        {
            return batch.Concat(_queue).Any(write => write.PersistenceId != batch[0].PersistenceId);
        }
    }

    /// <summary>Waits for writes. Returns null when the actor system has terminated and the queue is empty.</summary>
    private List<PendingWrite>? TakeBatch()
    {
        lock (_queue)
        {
            _batch = [];
            while (_queue.Count == 0)
            {
                if (_isStopped)
                {
                    return null;
                }

                Monitor.Wait(_queue);
            }

            for (var count = 0; count < MaxStatementsPerTransaction && _queue.TryDequeue(out var write); count += write.Statements.Count)
            {
                _batch.Add(write);
            }

            return _batch;
        }
    }

    private void Commit(List<PendingWrite> batch)
    {
        var writes = batch.FindAll(write => !write.CancellationToken.IsCancellationRequested);
        try
        {
            if (!_hasSchema)
            {
                JournalSchema.EnsureCreated(_database);
                _hasSchema = true;
            }

            if (writes.Exists(write => write.Statements.Count > 0))
            {
                using var connection = _database.Open();
                SqlStatement.Commit(connection, writes.SelectMany(write => write.Statements));
            }

            writes.ForEach(write => write.SetResult());
        }
        catch (Exception e) when (writes.Count > 1 && DatabaseErrors.IsConcurrentWriteError(e))
        {
            // A conflict affects a single persistence ID and must not fail the others.
            writes.ForEach(write => Commit([write]));
        }
        catch (Exception e)
        {
            writes.ForEach(write => write.SetException(e));
        }

        batch.ForEach(write => write.TrySetCanceled(write.CancellationToken));
    }

    private sealed class PendingWrite(string persistenceId, IReadOnlyList<SqlStatement> statements, CancellationToken cancellationToken)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string PersistenceId => persistenceId;

        public IReadOnlyList<SqlStatement> Statements => statements;

        public CancellationToken CancellationToken => cancellationToken;
    }

    private sealed class Provider : ExtensionIdProvider<JournalDatabase>
    {
        public override JournalDatabase CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
