using Akka.Persistence.Snapshot;

namespace ClusterMonitor.Seed.Storage.Journal;

/// <summary>The snapshot store that accompanies <see cref="SqlJournal"/>. Akka instantiates this type by name.</summary>
internal sealed class SqlSnapshotStore : SnapshotStore
{
    private const string SaveSql =
        "INSERT INTO snapshot(persistence_id, sequence_number, created, snapshot, manifest, serializer_id) VALUES ($1, $2, $3, $4, $5, $6) "
            + "ON CONFLICT(persistence_id, sequence_number) DO UPDATE SET created = excluded.created, snapshot = excluded.snapshot, "
            + "manifest = excluded.manifest, serializer_id = excluded.serializer_id";

    private readonly JournalDatabase _database = JournalDatabase.Get(Context.System).Snapshots;
    private readonly ActorSystem _system = Context.System;

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        SelectedSnapshot? latest = null;
        var query = CreateStatement("SELECT snapshot.snapshot, manifest, serializer_id, sequence_number, created", persistenceId, criteria);
        await _database.ReadAsync(
            persistenceId,
            query with { Sql = query.Sql + " ORDER BY sequence_number DESC LIMIT 1" },
            row => latest = new SelectedSnapshot(
                new SnapshotMetadata(persistenceId, row.GetInt64(3), new DateTime(row.GetInt64(4), DateTimeKind.Utc)),
                StoredPayload.Read(_system, row)),
            cancellationToken).ConfigureAwait(false);
        return latest;
    }

    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var (bytes, manifest, serializerId) = StoredPayload.Create(_system, snapshot);
        return _database.WriteAsync(
            metadata.PersistenceId,
            [new(SaveSql, metadata.PersistenceId, metadata.SequenceNr, metadata.Timestamp.Ticks, bytes, manifest, serializerId)],
            cancellationToken);
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) => DeleteAsync(
        metadata.PersistenceId,
        new SnapshotSelectionCriteria(metadata.SequenceNr, DateTime.MaxValue, metadata.SequenceNr),
        cancellationToken);

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _database.WriteAsync(persistenceId, [CreateStatement("DELETE", persistenceId, criteria)], cancellationToken);

    private static SqlStatement CreateStatement(string operation, string persistenceId, SnapshotSelectionCriteria criteria) => new(
        $"{operation} FROM snapshot WHERE persistence_id = $1 AND sequence_number BETWEEN $2 AND $3 AND created BETWEEN $4 AND $5",
        persistenceId,
        criteria.MinSequenceNr,
        criteria.MaxSequenceNr,
        criteria.MinTimestamp?.Ticks ?? 0,
        criteria.MaxTimeStamp.Ticks);
}
