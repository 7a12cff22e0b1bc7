using System.Data.Common;
using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Storage;
using Npgsql;
using NpgsqlTypes;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>
/// Copies a seed's SQLite database to PostgreSQL in a single transaction. Row contents are copied unchanged, so any version that can read
/// the SQLite data can also read the copy.
/// </summary>
internal sealed class SqliteToPostgresMigrator(HistoryDatabase sourceDatabase, HistoryDatabase targetDatabase)
{
    // The tables to copy, with their sort order and column types. PostgreSQL generates the journal's ordering column.
    private static readonly (string Table, string Order, (string Name, NpgsqlDbType Type)[] Columns)[] Tables =
    [
        ("journal", "ordering",
        [
            ("created", NpgsqlDbType.Bigint), ("deleted", NpgsqlDbType.Boolean), ("persistence_id", NpgsqlDbType.Text),
            ("sequence_number", NpgsqlDbType.Bigint), ("message", NpgsqlDbType.Bytea), ("manifest", NpgsqlDbType.Text),
            ("identifier", NpgsqlDbType.Integer), ("writer_uuid", NpgsqlDbType.Text),
        ]),
        ("snapshot", "persistence_id, sequence_number",
        [
            ("persistence_id", NpgsqlDbType.Text), ("sequence_number", NpgsqlDbType.Bigint), ("created", NpgsqlDbType.Bigint),
            ("snapshot", NpgsqlDbType.Bytea), ("manifest", NpgsqlDbType.Text), ("serializer_id", NpgsqlDbType.Integer),
        ]),
        ("retired_node", "node_id",
        [
            ("node_id", NpgsqlDbType.Varchar), ("name", NpgsqlDbType.Varchar), ("first_ms", NpgsqlDbType.Bigint),
            ("retired_ms", NpgsqlDbType.Bigint), ("stage", NpgsqlDbType.Integer), ("summary", NpgsqlDbType.Bytea),
            ("ledger", NpgsqlDbType.Bytea),
        ]),
        ("node_event", "node_id, time_ms, hash",
        [
            ("node_id", NpgsqlDbType.Varchar), ("time_ms", NpgsqlDbType.Bigint), ("hash", NpgsqlDbType.Bigint),
            ("kind", NpgsqlDbType.Integer), ("sequence", NpgsqlDbType.Bigint), ("data", NpgsqlDbType.Bytea),
        ]),
        ("history_node", "node_id", [("node_id", NpgsqlDbType.Varchar), ("compacted_to", NpgsqlDbType.Bigint)]),
        ("history_schema", "hash", [("hash", NpgsqlDbType.Bigint), ("data", NpgsqlDbType.Bytea)]),
        ("history_node_schema", "node_id, hash",
            [("node_id", NpgsqlDbType.Varchar), ("hash", NpgsqlDbType.Bigint), ("last_ms", NpgsqlDbType.Bigint)]),
        ("history_schema_ref", "hash, node_id, tier",
        [
            ("node_id", NpgsqlDbType.Varchar), ("tier", NpgsqlDbType.Integer), ("hash", NpgsqlDbType.Bigint),
            ("from_ms", NpgsqlDbType.Bigint), ("to_ms", NpgsqlDbType.Bigint), ("names_hash", NpgsqlDbType.Bigint),
        ]),
        ("history_row", "node_id, tier, start_ms",
        [
            ("node_id", NpgsqlDbType.Varchar), ("tier", NpgsqlDbType.Integer), ("start_ms", NpgsqlDbType.Bigint),
            ("samples", NpgsqlDbType.Bigint), ("data", NpgsqlDbType.Bytea),
        ]),
    ];

    /// <summary>Copies all tables. The journal tables must already exist in the target database.</summary>
    /// <param name="progress">Receives the progress as a value from 0 to 1.</param>
    /// <returns>The number of rows copied.</returns>
    /// <exception cref="UserError">The target database already contains history. Nothing is modified.</exception>
    /// <exception cref="DbException">A database operation failed. Nothing is modified.</exception>
    public long Run(Action<double> progress)
    {
        using var source = sourceDatabase.Open();
        using var target = (NpgsqlConnection)targetDatabase.Open();
        sourceDatabase.EnsureArchiveSchema(source);
        targetDatabase.EnsureArchiveSchema(target);
        using var transaction = target.BeginTransaction();
        if (!targetDatabase.IsEmpty())
        {
            throw new UserError(
                "the target PostgreSQL database already contains history; specify an empty database (no changes were made)");
        }

        var totalRows = Tables.Sum(t => HistoryDatabase.QueryInt64(source, $"SELECT COUNT(*) FROM {t.Table}"));
        var copiedRows = 0L;
        foreach (var (table, order, columns) in Tables)
        {
            var columnNames = string.Join(", ", columns.Select(c => c.Name));
            using var command = source.CreateCommand();
            command.CommandText = $"SELECT {columnNames} FROM {table} ORDER BY {order}";
            using var reader = command.ExecuteReader();
            using var importer = target.BeginBinaryImport($"COPY {table}({columnNames}) FROM STDIN (FORMAT BINARY)");
            while (reader.Read())
            {
                importer.StartRow();
                for (var i = 0; i < columns.Length; i++)
                {
                    WriteValue(importer, reader, i, columns[i].Type);
                }

                progress(++copiedRows / (double)totalRows);
            }

            importer.Complete();
        }

        transaction.Commit();
        return copiedRows;
    }

    /// <summary>
    /// Returns instructions for reconfiguring seeds that have their own copy of the history, or null if there are no other seeds.
    /// </summary>
    public static string? GetStandbyInstructions(DataFolder folder)
    {
        var seeds = SeedRosterStore.Read(folder.SeedListFile).Seeds;
        if (seeds.Length < 2)
        {
            return null;
        }

        // Read the name from the certificate, because the seed may have been named with a command-line option.
        using var certificate = KeyFileHelper.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
        var otherSeeds = seeds.Where(s => s.Name != CertificateNames.GetName(certificate)).Select(s => $"{s.Name} at {s.Addresses[^1]}");
        return $"The following seeds still use a local database: {string.Join(", ", otherSeeds)}. "
            + $"Set the same {SeedStorageOptions.StoreKey} on each seed and "
            + "restart it, or remove it with `clustermonitor cert revoke NAME`. Until then, these seeds exit with code 2 or, if they run "
            + "an older release, send duplicate notifications";
    }

    private static void WriteValue(NpgsqlBinaryImporter importer, DbDataReader row, int ordinal, NpgsqlDbType type)
    {
        if (row.IsDBNull(ordinal))
        {
            importer.WriteNull();
            return;
        }

        switch (type)
        {
            case NpgsqlDbType.Bigint:
                importer.Write(row.GetInt64(ordinal), type);
                break;
            case NpgsqlDbType.Integer:
                importer.Write(row.GetInt32(ordinal), type);
                break;
            case NpgsqlDbType.Boolean:
                importer.Write(row.GetInt64(ordinal) != 0, type);
                break;
            case NpgsqlDbType.Bytea:
                importer.Write(row.GetFieldValue<byte[]>(ordinal), type);
                break;
            default:
                importer.Write(row.GetString(ordinal), type);
                break;
        }
    }
}
