using Akka.Persistence.Journal;

namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>
/// The Akka.Persistence journal for SQLite and PostgreSQL. It is compatible with the tables of Akka.Persistence.Sql, but avoids the memory
/// and CPU cost of its query translator. Akka instantiates this type by name from the configuration.
/// </summary>
internal sealed class SqlJournal : AsyncWriteJournal
{
    private const string InsertSql =
        "INSERT INTO journal(created, deleted, persistence_id, sequence_number, message, manifest, identifier, writer_uuid) "
            + "VALUES ($1, FALSE, $2, $3, $4, $5, $6, $7)";

    private const string LastDeletedSql = "(SELECT MAX(sequence_number) FROM journal WHERE persistence_id = $1 AND sequence_number <= $2)";
    private const string MarkDeletedSql =
        $"UPDATE journal SET deleted = TRUE WHERE persistence_id = $1 AND sequence_number = {LastDeletedSql}";
    private const string DeleteSql = $"DELETE FROM journal WHERE persistence_id = $1 AND sequence_number < {LastDeletedSql}";

    private readonly JournalDatabase _database = JournalDatabase.Get(Context.System);
    private readonly ActorSystem _system = Context.System;

    public override Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback) => _database.ReadAsync(
            persistenceId,
            new SqlStatement(
                "SELECT message, manifest, identifier, sequence_number, writer_uuid, created FROM journal WHERE persistence_id = $1 "
                    + "AND sequence_number BETWEEN $2 AND $3 AND deleted = FALSE ORDER BY sequence_number LIMIT $4",
                persistenceId,
                fromSequenceNr,
                toSequenceNr,
                max),
            row => recoveryCallback(new Persistent(
                StoredPayload.Read(_system, row),
                row.GetInt64(3),
                persistenceId,
                sender: ActorRefs.NoSender,
                writerGuid: row.IsDBNull(4) ? null : row.GetString(4),
                timestamp: row.GetInt64(5))),
            CancellationToken.None);

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        var highest = 0L;
        var query = new SqlStatement("SELECT COALESCE(MAX(sequence_number), 0) FROM journal WHERE persistence_id = $1", persistenceId);
        await _database.ReadAsync(persistenceId, query, row => highest = row.GetInt64(0), cancellationToken).ConfigureAwait(false);
        return highest;
    }

    /// <summary>Writes the events of one actor atomically. A serialization error fails the write instead of leaving a gap.</summary>
    protected override async Task<IImmutableList<Exception>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        object created = _system.Scheduler.Now.UtcTicks;
        var persistenceId = "";
        List<SqlStatement> statements = [];
        foreach (var message in messages)
        {
            persistenceId = message.PersistenceId;
            foreach (var e in (IEnumerable<IPersistentRepresentation>)message.Payload)
            {
                var (bytes, manifest, serializerId) = StoredPayload.Create(_system, e.Payload);
                statements.Add(
                    new SqlStatement(InsertSql, created, persistenceId, e.SequenceNr, bytes, manifest, serializerId, e.WriterGuid));
            }
        }

        await _database.WriteAsync(persistenceId, statements, cancellationToken).ConfigureAwait(false);
        return null;
    }

    /// <summary>Deletes events. The last one is only marked as deleted, because it preserves the highest sequence number.</summary>
    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        _database.WriteAsync(
            persistenceId,
            [new(MarkDeletedSql, persistenceId, toSequenceNr), new(DeleteSql, persistenceId, toSequenceNr)],
            cancellationToken);
}
