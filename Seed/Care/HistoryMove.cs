using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Trust;
using Microsoft.Data.Sqlite;
using Npgsql;
using NpgsqlTypes;

namespace ClusterMonitor.Seed.Care;

/// <summary>
/// Copies the whole database of a seed from its file to a PostgreSQL server, in one transaction. Rows keep their bytes: every version that
/// reads them in a file reads them there.
/// </summary>
internal sealed class HistoryMove(HistoryDatabase from, HistoryDatabase to)
{
    // Columns with their types, in the order in which rows are copied. The server numbers the journal's rows itself.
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
        ("history_node", "node_id", [("node_id", NpgsqlDbType.Varchar), ("compacted_to", NpgsqlDbType.Bigint)]),
        ("history_schema", "hash", [("hash", NpgsqlDbType.Bigint), ("data", NpgsqlDbType.Bytea)]),
        ("history_node_schema", "node_id, hash",
            [("node_id", NpgsqlDbType.Varchar), ("hash", NpgsqlDbType.Bigint), ("last_ms", NpgsqlDbType.Bigint)]),
        ("history_row", "node_id, tier, start_ms",
        [
            ("node_id", NpgsqlDbType.Varchar), ("tier", NpgsqlDbType.Integer), ("start_ms", NpgsqlDbType.Bigint),
            ("samples", NpgsqlDbType.Bigint), ("data", NpgsqlDbType.Bytea),
        ]),
    ];

    /// <summary>Copies everything; the server's tables of the journal are there.</summary>
    /// <param name="progress">Told how far it is, 0 to 1.</param>
    /// <returns>The number of rows.</returns>
    /// <exception cref="UserError">The server has a history already; nothing was changed.</exception>
    /// <exception cref="DbException">One of the databases can't be used; nothing was changed.</exception>
    public long Run(Action<double> progress)
    {
        using var source = from.Open();
        using var target = (NpgsqlConnection)to.Open();
        from.Prepare(source);
        to.Prepare(target);
        using var transaction = target.BeginTransaction();
        if (!to.IsEmpty())
        {
            throw new UserError("the PostgreSQL database has a history already, nothing was changed: name an empty one");
        }

        var all = Tables.Sum(t => HistoryDatabase.Number(source, $"SELECT COUNT(*) FROM {t.Table}"));
        var done = 0L;
        foreach (var (table, order, columns) in Tables)
        {
            var names = string.Join(", ", columns.Select(c => c.Name));
            using var command = source.CreateCommand();
            command.CommandText = $"SELECT {names} FROM {table} ORDER BY {order}";
            using var reader = command.ExecuteReader();
            using var copy = target.BeginBinaryImport($"COPY {table}({names}) FROM STDIN (FORMAT BINARY)");
            while (reader.Read())
            {
                copy.StartRow();
                for (var i = 0; i < columns.Length; i++)
                {
                    Write(copy, reader, i, columns[i].Type);
                }

                progress(++done / (double)all);
            }

            copy.Complete();
        }

        transaction.Commit();
        return done;
    }

    /// <summary>What the operator must do about the seeds that kept their own copy of the history; null if there are none.</summary>
    public static string? StandbyAdvice(DataFolder folder)
    {
        var seeds = SeedList.Read(folder.Seeds).Seeds;
        if (seeds.Length < 2)
        {
            return null;
        }

        // The seed's name may have been an option of its last start, which this command does not know.
        using var certificate = KeyFiles.ReadPfx(folder.SeedCertificate.Certificate, "restore it from a backup");
        var others = seeds.Where(s => s.Name != CertificateNames.Name(certificate)).Select(s => $"{s.Name} at {s.Addresses[^1]}");
        return $"These seeds still keep their own history: {string.Join(", ", others)}. Set the same {SeedStorage.StoreKey} on each and "
            + "restart it, or remove it with Seed cert revoke NAME. Until then it stops with exit code 2, or, if it runs an older "
            + "release, sends every notification a second time";
    }

    private static void Write(NpgsqlBinaryImporter copy, DbDataReader row, int i, NpgsqlDbType type)
    {
        if (row.IsDBNull(i))
        {
            copy.WriteNull();
            return;
        }

        switch (type)
        {
            case NpgsqlDbType.Bigint:
                copy.Write(row.GetInt64(i), type);
                break;
            case NpgsqlDbType.Integer:
                copy.Write(row.GetInt32(i), type);
                break;
            case NpgsqlDbType.Boolean:
                copy.Write(row.GetInt64(i) != 0, type);
                break;
            case NpgsqlDbType.Bytea:
                copy.Write(row.GetFieldValue<byte[]>(i), type);
                break;
            default:
                copy.Write(row.GetString(i), type);
                break;
        }
    }
}
