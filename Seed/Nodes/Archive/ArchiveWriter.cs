using System.Data.Common;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>Changes of a compaction to one node, all or nothing.</summary>
/// <param name="CompactedTo">Blocks up to this number of its journal are in the rows; 0: the change adds none.</param>
internal sealed record ArchiveChange(string NodeId, long CompactedTo)
{
    /// <summary>Blocks up to this number were in the rows that it replaces.</summary>
    public long CompactedFrom { get; init; }

    /// <summary>Rows to put in the place of what is there.</summary>
    public List<(ArchiveTier Tier, long StartMs, long Samples, IMessage Row)> Rows { get; } = [];

    /// <summary>Schemas that the rows name, and the newest time of each.</summary>
    public Dictionary<MetricSchema, long> Schemas { get; } = [];

    /// <summary>Rows of a tier that start before this are deleted.</summary>
    public Dictionary<ArchiveTier, long> Horizons { get; } = [];
}

/// <summary>Writes the archive. Each call is one transaction; the journal's writer waits for it, so they are short.</summary>
internal sealed class ArchiveWriter(HistoryDatabase database)
{
    /// <summary>
    /// The file is not given back page by page while it is busy: this much may lie fallow, or a hundredth of it if that is more.
    /// </summary>
    private const long FallowBytes = 1 << 18;

    /// <exception cref="DbException">Disk full, locked, …: nothing of it was written.</exception>
    /// <exception cref="InvalidDataException">Another seed has compacted the node meanwhile: nothing was written.</exception>
    public void Write(ArchiveChange change) => InTransaction(connection =>
    {
        // First, so that another seed's transaction waits here for the end of this one.
        if (change.CompactedTo > 0 && Run(
            connection,
            "INSERT INTO history_node(node_id, compacted_to) VALUES (@a, @b) ON CONFLICT(node_id) DO UPDATE SET compacted_to = "
                + "excluded.compacted_to WHERE history_node.compacted_to = @c",
            change.NodeId, change.CompactedTo, change.CompactedFrom) == 0)
        {
            throw new InvalidDataException($"another seed has archived blocks of {change.NodeId} meanwhile");
        }

        foreach (var (tier, start, samples, row) in change.Rows)
        {
            Run(
                connection,
                "INSERT INTO history_row(node_id, tier, start_ms, samples, data) VALUES (@a, @b, @c, @d, @e) ON CONFLICT(node_id, tier, "
                    + "start_ms) DO UPDATE SET samples = excluded.samples, data = excluded.data",
                change.NodeId, (int)tier, start, samples, tier == ArchiveTier.Lead ? ((RawHour)row).ToIndexedRow() : row.ToByteArray());
        }

        foreach (var (schema, lastMs) in change.Schemas)
        {
            var hash = unchecked((long)schema.Hash);
            Run(
                connection,
                "INSERT INTO history_schema(hash, data) VALUES (@a, @b) ON CONFLICT(hash) DO UPDATE SET data = excluded.data WHERE "
                    + "history_schema.data <> excluded.data",
                hash,
                schema.ToProto().ToByteArray());
            Run(
                connection,
                "INSERT INTO history_node_schema(node_id, hash, last_ms) VALUES (@a, @b, @c) ON CONFLICT(node_id, hash) DO UPDATE SET "
                    + "last_ms = excluded.last_ms WHERE history_node_schema.last_ms < excluded.last_ms",
                change.NodeId, hash, lastMs);
        }

        foreach (var (tier, horizon) in change.Horizons)
        {
            Run(
                connection,
                "DELETE FROM history_row WHERE node_id = @a AND tier = @b AND start_ms < @c",
                change.NodeId,
                (int)tier,
                horizon);
        }

        if (change.Horizons.TryGetValue(ArchiveTier.Hours, out var oldest))
        {
            Run(connection, "DELETE FROM history_node_schema WHERE node_id = @a AND last_ms < @b", change.NodeId, oldest);
        }
    });

    /// <summary>Deletes all that is archived of a node.</summary>
    public void Forget(string nodeId) => InTransaction(connection =>
    {
        foreach (var table in new[] { "history_row", "history_node_schema", "history_node" })
        {
            Run(connection, $"DELETE FROM {table} WHERE node_id = @a", nodeId);
        }

        Run(connection, "DELETE FROM history_schema WHERE hash NOT IN (SELECT hash FROM history_node_schema)");
    });

    /// <summary>Returns some of the free space to the file system; true while more can be returned.</summary>
    /// <param name="pages">Maximum number of pages: the journal's writer waits meanwhile.</param>
    public bool GiveBack(int pages)
    {
        if (!database.IsSqlite)
        {
            // PostgreSQL's autovacuum looks after its own.
            return false;
        }

        using var connection = database.Open();
        var free = SpareBytes(connection) / HistoryDatabase.Number(connection, "PRAGMA page_size");
        if (free <= 0)
        {
            return false;
        }

        using (var command = connection.CreateCommand())
        {
            command.CommandText = $"PRAGMA incremental_vacuum({Math.Min(free, pages)})";
            using var reader = command.ExecuteReader();
            while (reader.Read())
            {
                // Each row read is a page given back.
            }
        }

        HistoryDatabase.Execute(connection, "PRAGMA wal_checkpoint(PASSIVE)");

        // A file without incremental auto_vacuum gives nothing back, however often it is asked.
        var left = SpareBytes(connection) / HistoryDatabase.Number(connection, "PRAGMA page_size");
        return left > 0 && left < free;
    }

    /// <summary>Brings the log into the file and empties it, unless somebody is reading.</summary>
    public void EmptyLog()
    {
        if (database.IsSqlite)
        {
            using var connection = database.Open();
            HistoryDatabase.Execute(connection, "PRAGMA wal_checkpoint(TRUNCATE)");
        }
    }

    /// <summary>Bytes that the database takes.</summary>
    public long Bytes()
    {
        using var connection = database.Open();
        return database.IsSqlite
            ? HistoryDatabase.Number(connection, "PRAGMA page_count") * HistoryDatabase.Number(connection, "PRAGMA page_size")
            : HistoryDatabase.Number(connection, "SELECT pg_database_size(current_database())");
    }

    /// <summary>Free space beyond what may lie fallow.</summary>
    private static long SpareBytes(DbConnection connection)
    {
        var page = HistoryDatabase.Number(connection, "PRAGMA page_size");
        return (HistoryDatabase.Number(connection, "PRAGMA freelist_count") * page)
            - Math.Max(FallowBytes, HistoryDatabase.Number(connection, "PRAGMA page_count") * page / 100);
    }

    private static int Run(DbConnection connection, string sql, params ReadOnlySpan<object> values)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        for (var i = 0; i < values.Length; i++)
        {
            SqlHistory.Add(command, "@" + (char)('a' + i), values[i]);
        }

        return command.ExecuteNonQuery();
    }

    private void InTransaction(Action<DbConnection> write)
    {
        using var connection = database.Open();
        database.Prepare(connection);
        HistoryDatabase.Execute(connection, database.BeginWriting);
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
            // A lost connection has nothing to roll back, and SQLite rolls back by itself when the disk is full; the first failure
            // is the one to report.
        }
    }
}
