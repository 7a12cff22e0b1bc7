using System.Data.Common;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.History.Archive;

/// <summary>The changes produced by compacting one node's history. They are applied atomically.</summary>
/// <param name="CompactedToSequenceNr">The last journal sequence number included in the rows, or 0 if the change adds no blocks.</param>
internal sealed record ArchiveChange(string NodeId, long CompactedToSequenceNr)
{
    /// <summary>The last journal sequence number included in the rows being replaced.</summary>
    public long CompactedFromSequenceNr { get; init; }

    /// <summary>The rows to insert or replace.</summary>
    public List<(ArchiveTier Tier, long StartMs, long Samples, IMessage Row)> Rows { get; } = [];

    /// <summary>The schemas of the runs that were encoded for this change.</summary>
    public List<SchemaReference> Schemas { get; } = [];

    /// <summary>The schemas of the runs that were copied unchanged, whose references must be kept.</summary>
    public HashSet<(ArchiveTier Tier, ulong Hash)> RetainedSchemas { get; } = [];

    /// <summary>The cutoff for each tier. Rows that start before the cutoff are deleted.</summary>
    public Dictionary<ArchiveTier, long> RetentionCutoffs { get; } = [];
}

/// <summary>Writes to the archive. Each call is a single transaction and must be short, because it blocks the journal writer.</summary>
internal sealed class ArchiveWriter(HistoryDatabase database)
{
    /// <summary>
    /// The minimum free space, in bytes, to keep in the file so that it does not repeatedly shrink and grow. The actual reserve is the
    /// larger of this value and 1% of the file size.
    /// </summary>
    private const long MinFreeSpaceBytes = 1 << 18;

    /// <exception cref="DbException">
    /// The write failed, for example because the disk is full or the database is locked. No changes were made.
    /// </exception>
    /// <exception cref="InvalidDataException">Another seed compacted the node concurrently. No changes were made.</exception>
    public void Write(ArchiveChange change) => ExecuteInTransaction(connection =>
    {
        // Update this row first so that a concurrent transaction from another seed blocks until this one completes.
        if (change.CompactedToSequenceNr > 0 && ExecuteNonQuery(
            connection,
            "INSERT INTO history_node(node_id, compacted_to) VALUES (@a, @b) ON CONFLICT(node_id) DO UPDATE SET compacted_to = "
                + "excluded.compacted_to WHERE history_node.compacted_to = @c",
            change.NodeId, change.CompactedToSequenceNr, change.CompactedFromSequenceNr) == 0)
        {
            throw new InvalidDataException($"node {change.NodeId} was compacted concurrently by another seed");
        }

        foreach (var (tier, start, samples, row) in change.Rows)
        {
            ExecuteNonQuery(
                connection,
                "INSERT INTO history_row(node_id, tier, start_ms, samples, data) VALUES (@a, @b, @c, @d, @e) ON CONFLICT(node_id, tier, "
                    + "start_ms) DO UPDATE SET samples = excluded.samples, data = excluded.data",
                change.NodeId,
                (int)tier,
                start,
                samples,
                tier == ArchiveTier.RawSummary ? ((RawHour)row).ToIndexedRow() : row.ToByteArray());
        }

        foreach (var (tier, cutoffMs) in change.RetentionCutoffs)
        {
            ExecuteNonQuery(
                connection,
                "DELETE FROM history_row WHERE node_id = @a AND tier = @b AND start_ms < @c",
                change.NodeId,
                (int)tier,
                cutoffMs);
        }

        // Events are compared with the per-minute rollups, so they have the same retention.
        if (change.RetentionCutoffs.TryGetValue(ArchiveTier.Minutes, out var eventCutoffMs))
        {
            ExecuteNonQuery(connection, "DELETE FROM node_event WHERE node_id = @a AND time_ms < @b", change.NodeId, eventCutoffMs);
        }

        new ArchiveSchemaWriter(database, connection, change.NodeId).Write(change);
    });

    /// <summary>
    /// Converts a batch of a node's schema references from data format 3. Until then, a search for a metric name reads each of the schemas.
    /// </summary>
    public void MigrateSchemas(string nodeId, INodeJournal history)
    {
        const int SchemasPerTransaction = 8;
        foreach (var batch in ReadLegacyReferences(nodeId).Chunk(SchemasPerTransaction))
        {
            var references = new List<SchemaReference>();
            using (var session = history.Open())
            {
                foreach (var (hash, lastMs) in batch)
                {
                    // The tier and the start of the range are unknown. References of the hourly tier are kept longest.
                    if (session.FindSchema(hash, addToCache: false) is { } schema)
                    {
                        references.Add(new SchemaReference(schema, ArchiveTier.Hours, 0, lastMs + 1));
                    }
                }
            }

            ExecuteInTransaction(connection => new ArchiveSchemaWriter(database, connection, nodeId).ReplaceLegacyReferences(references));
        }
    }

    /// <summary>Deletes all archived data for a node.</summary>
    public void DeleteNode(string nodeId) => ExecuteInTransaction(connection =>
    {
        foreach (var table in new[] { "history_row", "history_node", "node_event" })
        {
            ExecuteNonQuery(connection, $"DELETE FROM {table} WHERE node_id = @a", nodeId);
        }

        new ArchiveSchemaWriter(database, connection, nodeId).DeleteAll();
    });

    /// <summary>Returns free pages to the file system. Returns true if more space can be reclaimed.</summary>
    /// <param name="maxPages">The maximum number of pages to release, which limits how long the journal writer is blocked.</param>
    public bool ReclaimSpace(int maxPages)
    {
        if (!database.IsSqlite)
        {
            // PostgreSQL reclaims space through autovacuum.
            return false;
        }

        using var connection = database.Open();
        var freePages = GetReclaimableBytes(connection) / HistoryDatabase.QueryInt64(connection, "PRAGMA page_size");
        if (freePages <= 0)
        {
            return false;
        }

        using (var command = connection.CreateCommand())
        {
            command.CommandText = $"PRAGMA incremental_vacuum({Math.Min(freePages, maxPages)})";
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                // SQLite releases one page for each row that is read.
            }
        }

        HistoryDatabase.Execute(connection, "PRAGMA wal_checkpoint(PASSIVE)");

        // Stop if no pages were released. A database without incremental auto_vacuum never releases pages.
        var remainingPages = GetReclaimableBytes(connection) / HistoryDatabase.QueryInt64(connection, "PRAGMA page_size");
        return remainingPages > 0 && remainingPages < freePages;
    }

    /// <summary>Checkpoints and truncates the write-ahead log unless a reader is active.</summary>
    public void TruncateWal()
    {
        if (database.IsSqlite)
        {
            using var connection = database.Open();
            HistoryDatabase.Execute(connection, "PRAGMA wal_checkpoint(TRUNCATE)");
        }
    }

    /// <summary>Returns the size of the database in bytes.</summary>
    public long GetDatabaseSize()
    {
        using var connection = database.Open();
        return database.IsSqlite
            ? HistoryDatabase.QueryInt64(connection, "PRAGMA page_count") * HistoryDatabase.QueryInt64(connection, "PRAGMA page_size")
            : HistoryDatabase.QueryInt64(connection, "SELECT pg_database_size(current_database())");
    }

    /// <summary>Returns the free space in excess of the reserve.</summary>
    private static long GetReclaimableBytes(DbConnection connection)
    {
        var pageSize = HistoryDatabase.QueryInt64(connection, "PRAGMA page_size");
        return (HistoryDatabase.QueryInt64(connection, "PRAGMA freelist_count") * pageSize)
            - Math.Max(MinFreeSpaceBytes, HistoryDatabase.QueryInt64(connection, "PRAGMA page_count") * pageSize / 100);
    }

    internal static int ExecuteNonQuery(DbConnection connection, string sql, params ReadOnlySpan<object> values)
    {
        using var command = CreateCommand(connection, sql, values);
        return command.ExecuteNonQuery();
    }

    /// <summary>Creates a command whose parameters are named @a, @b and so on.</summary>
    internal static DbCommand CreateCommand(DbConnection connection, string sql, params ReadOnlySpan<object> values)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        for (var i = 0; i < values.Length; i++)
        {
            SqlHistoryStore.AddParameter(command, "@" + (char)('a' + i), values[i]);
        }

        return command;
    }

    private List<(ulong Hash, long LastMs)> ReadLegacyReferences(string nodeId)
    {
        using var connection = database.Open();
        using var command = CreateCommand(
            connection, "SELECT hash, last_ms FROM history_node_schema WHERE node_id = @a LIMIT 1000", nodeId);
        using var reader = command.ExecuteReader();
        var references = new List<(ulong Hash, long LastMs)>();
        while (reader.Read())
        {
            references.Add((unchecked((ulong)reader.GetInt64(0)), reader.GetInt64(1)));
        }

        return references;
    }

    public void ExecuteInTransaction(Action<DbConnection> write)
    {
        using var connection = database.Open();
        database.EnsureArchiveSchema(connection);
        HistoryDatabase.Execute(connection, database.BeginWriteSql);
        try
        {
            write(connection);
            HistoryDatabase.Execute(connection, "COMMIT");
        }
        catch
        {
            RollBack(connection);
            throw;
        }
    }

    private static void RollBack(DbConnection connection)
    {
        try
        {
            HistoryDatabase.Execute(connection, "ROLLBACK");
        }
        catch (Exception e) when (e is DbException or InvalidOperationException)
        {
            // Ignore rollback failures so that the original exception is reported. The rollback can fail if the connection was lost or if
            // SQLite already rolled back because the disk is full.
        }
    }
}
