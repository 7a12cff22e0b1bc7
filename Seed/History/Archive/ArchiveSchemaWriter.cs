using System.Buffers.Binary;
using System.Data.Common;
using System.Security.Cryptography;
using System.Text;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.History.Archive;

/// <summary>States that a run in a tier uses a schema in the range [<paramref name="FromMs"/>, <paramref name="ToMs"/>).</summary>
internal sealed record SchemaReference(MetricSchema Schema, ArchiveTier Tier, long FromMs, long ToMs);

/// <summary>
/// Maintains the archived schemas of a node within a write transaction. A schema is deleted together with its last reference.
/// </summary>
internal sealed class ArchiveSchemaWriter(HistoryDatabase database, DbConnection connection, string nodeId)
{
    private const string AddReferenceSql =
        """
        INSERT INTO history_schema_ref AS r (node_id, tier, hash, from_ms, to_ms, names_hash) VALUES (@a, @b, @c, @d, @e, @f)
        ON CONFLICT(hash, node_id, tier) DO UPDATE SET
          from_ms = CASE WHEN r.from_ms < excluded.from_ms THEN r.from_ms ELSE excluded.from_ms END,
          to_ms = CASE WHEN r.to_ms > excluded.to_ms THEN r.to_ms ELSE excluded.to_ms END
        """;

    private readonly HashSet<long> _releasedHashes = [];

    public void Write(ArchiveChange change)
    {
        foreach (var (tier, startMs, _, _) in change.Rows)
        {
            // A reference that extends into another row stays until it expires.
            var endMs = startMs + ArchiveIntervals.GetRowDurationMs(tier);
            var exclusions = change.RetainedSchemas.Where(schema => schema.Tier == tier)
                .Select(schema => unchecked((long)schema.Hash).ToString(CultureInfo.InvariantCulture))
                .ToList();
            var rows = "history_schema_ref WHERE node_id = @a AND tier = @b AND to_ms <= @d AND from_ms >= @c";
            if (exclusions.Count > 0)
            {
                rows += $" AND hash NOT IN ({string.Join(", ", exclusions)})";
            }

            Release(rows, (int)tier, startMs, endMs);
        }

        // A fixed order prevents deadlocks between seeds whose nodes share schemas.
        foreach (var references in change.Schemas.GroupBy(reference => reference.Schema.Hash).OrderBy(group => group.Key))
        {
            Add([.. references]);
        }

        foreach (var (tier, cutoffMs) in change.RetentionCutoffs.Where(cutoff => cutoff.Key != ArchiveTier.Hours))
        {
            Release("history_schema_ref WHERE node_id = @a AND tier = @b AND to_ms <= @c", (int)tier, cutoffMs);
        }

        if (change.RetentionCutoffs.Count > 0)
        {
            // These references list the series of all tiers, so they follow the longest retention.
            var oldestMs = change.RetentionCutoffs.Values.Min();
            Release("history_schema_ref WHERE node_id = @a AND tier = @b AND to_ms <= @c", (int)ArchiveTier.Hours, oldestMs);
            Release("history_node_schema WHERE node_id = @a AND last_ms < @b", oldestMs);
        }

        DeleteUnreferenced();
    }

    /// <summary>Replaces references of data format 3, and deflates their schemas.</summary>
    public void ReplaceLegacyReferences(IEnumerable<SchemaReference> references)
    {
        foreach (var reference in references.OrderBy(reference => reference.Schema.Hash))
        {
            Release("history_node_schema WHERE node_id = @a AND hash = @b", unchecked((long)reference.Schema.Hash));
            Add([reference]);
        }
    }

    public void DeleteAll()
    {
        Release("history_schema_ref WHERE node_id = @a");
        Release("history_node_schema WHERE node_id = @a");
        DeleteUnreferenced();
    }

    /// <summary>Hashes everything but the label values, so that the result is not affected by label churn.</summary>
    private static long HashNames(MetricSchema schema)
    {
        var metrics = schema.Descriptors
            .Select(d => $"{d.Name} {(int)d.Kind} {d.Unit} {string.Join(',', d.Attributes.Select(a => a.Key))}");
        var names = string.Join('\n', metrics.Distinct().Order(StringComparer.Ordinal));
        return BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(names)));
    }

    /// <param name="references">References to one schema.</param>
    private void Add(List<SchemaReference> references)
    {
        var schema = references[0].Schema;
        var hash = unchecked((long)schema.Hash);
        ArchiveWriter.ExecuteNonQuery(
            connection,
            "INSERT INTO history_schema(hash, data) VALUES (@a, @b) ON CONFLICT(hash) DO UPDATE SET data = excluded.data WHERE "
                + "history_schema.data <> excluded.data",
            hash,
            CompressedSchema.Deflate(schema.ToProto()).ToByteArray());
        var namesHash = HashNames(schema);
        foreach (var (_, tier, fromMs, toMs) in references)
        {
            ArchiveWriter.ExecuteNonQuery(connection, AddReferenceSql, nodeId, (int)tier, hash, fromMs, toMs, namesHash);
        }

        _releasedHashes.Remove(hash);
    }

    /// <param name="rows">The table and condition of the references to delete. The parameter @a is the node ID.</param>
    private void Release(string rows, params ReadOnlySpan<object> values)
    {
        using var command = ArchiveWriter.CreateCommand(connection, $"DELETE FROM {rows} RETURNING hash", [nodeId, .. values]);
        using var reader = command.ExecuteReader();
        while (reader.Read())
        {
            _releasedHashes.Add(reader.GetInt64(0));
        }
    }

    private void DeleteUnreferenced()
    {
        foreach (var hash in _releasedHashes.Where(hash => database.IsSqlite || TryLock(hash)))
        {
            ArchiveWriter.ExecuteNonQuery(
                connection,
                "DELETE FROM history_schema WHERE hash = @a AND NOT EXISTS (SELECT 1 FROM history_schema_ref WHERE hash = @a) "
                    + "AND NOT EXISTS (SELECT 1 FROM history_node_schema WHERE hash = @a)",
                hash);
        }
    }

    /// <summary>
    /// Another seed locks the schema's row with its upsert before it adds a reference. Once this seed holds the lock, its next statement
    /// therefore sees all references.
    /// </summary>
    private bool TryLock(long hash)
    {
        using var command = ArchiveWriter.CreateCommand(
            connection, "SELECT 1 FROM history_schema WHERE hash = @a FOR UPDATE SKIP LOCKED", hash);
        return command.ExecuteScalar() is not null;
    }
}
