using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// Extracts the settings from a copy of Uptime Kuma's database, as the JSON that <see cref="KumaData"/> reads. Heartbeats, users and API
/// keys are not read. The file is untrusted, so the connection follows sqlite.org/security.html.
/// </summary>
internal static class KumaDatabaseReader
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(20);

    /// <summary>SQLite parses the whole schema into memory, and a file can have any number of tables.</summary>
    private const long MaxMemoryBytes = 32 << 20;

    private const int MaxSqlBytes = 64 << 10;
    private const int InstructionsPerLimitCheck = 20;

    private static readonly string[] Tables =
    [
        "monitor", "notification", "monitor_notification", "tag", "monitor_tag", "maintenance", "monitor_maintenance",
        "maintenance_status_page", "status_page", "status_page_cname", "group", "monitor_group", "incident", "setting",
    ];

    /// <param name="path">The path of the copy. SQLite creates temporary files next to it.</param>
    /// <param name="name">The name of the original file, for error messages.</param>
    /// <param name="hasWal">Whether the original had a write-ahead log.</param>
    /// <exception cref="UserError">The database is damaged or exceeds a limit.</exception>
    public static ImportFile Read(string path, string name, bool hasWal, TimeProvider time)
    {
        var options = new SqliteConnectionStringBuilder { DataSource = path, Mode = SqliteOpenMode.ReadOnly, Pooling = false };
        using var connection = new SqliteConnection(options.ToString());
        using var output = new MemoryStream();
        try
        {
            connection.Open();
            Restrict(connection, time);
            using var json = new Utf8JsonWriter(output, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
            json.WriteStartObject();
            json.WriteBoolean("wal_missing", !hasWal && QueryTexts(connection, "PRAGMA journal_mode") is ["wal"]);
            json.WriteStartObject("tables");
            foreach (var table in Tables.Where(table => HasTable(connection, table, name)))
            {
                WriteTable(connection, table, json, name);
            }

            json.WriteEndObject();
            json.WriteEndObject();
        }
        catch (SqliteException e) when (e.SqliteErrorCode == SQLITE_INTERRUPT)
        {
            throw new UserError(
                $"{name}: reading the settings takes more than {TimeLimit.TotalSeconds} s or {MaxMemoryBytes >> 20} MiB of memory; "
                    + "check that the file is from Uptime Kuma",
                e);
        }
        catch (SqliteException e)
        {
            throw new UserError(
                $"{name}: cannot read the database ({FreeTextTruncator.Truncate(e.Message.TrimEnd('.'))}); "
                    + "stop Uptime Kuma and copy the file again",
                e);
        }

        return new ImportFile { Name = name, Text = Encoding.UTF8.GetString(output.ToArray()) };
    }

    private static void Restrict(SqliteConnection connection, TimeProvider time)
    {
        sqlite3_limit(connection.Handle, SQLITE_LIMIT_LENGTH, ImportRequest.MaxTotalBytes);
        sqlite3_limit(connection.Handle, SQLITE_LIMIT_SQL_LENGTH, MaxSqlBytes);

        // The counter covers all connections of the process, but the others use little memory, and it hardly changes.
        var maxMemory = sqlite3_memory_used() + MaxMemoryBytes;
        var start = time.GetTimestamp();
        sqlite3_progress_handler(
            connection.Handle,
            InstructionsPerLimitCheck,
            _ => time.GetElapsedTime(start) > TimeLimit || sqlite3_memory_used() > maxMemory ? 1 : 0,
            null);
        QueryTexts(connection, "PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON");
    }

    /// <summary>Rejects a view or a virtual table, because reading it would run code that the file selects.</summary>
    private static bool HasTable(SqliteConnection connection, string table, string name)
    {
        var definitions = QueryTexts(connection, $"SELECT ifnull(sql, '') FROM sqlite_schema WHERE name = '{table}' COLLATE NOCASE");
        return definitions.TrueForAll(sql => sql.StartsWith("CREATE TABLE", StringComparison.Ordinal))
            ? definitions.Count > 0
            : throw new UserError($"{name}: not a database of Uptime Kuma, because {table} is not an ordinary table");
    }

    private static void WriteTable(SqliteConnection connection, string table, Utf8JsonWriter json, string name)
    {
        // table_info omits generated columns, whose expressions come from the file.
        var columns = QueryTexts(connection, $"PRAGMA table_info('{table}')", column: 1);
        json.WriteStartObject(table);
        json.WriteStartArray("columns");
        foreach (var column in columns)
        {
            json.WriteStringValue(column);
        }

        json.WriteEndArray();

        // The other settings include the key that signs sessions.
        var filter = table == "setting" ? "WHERE key IN ('serverTimezone', 'tlsExpiryNotifyDays')" : "";
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT {string.Join(", ", columns.Select(Quote))} FROM {Quote(table)} NOT INDEXED {filter}";
        using var reader = command.ExecuteReader();
        json.WriteStartArray("rows");
        while (reader.Read())
        {
            json.WriteStartArray();
            for (var i = 0; i < columns.Count; i++)
            {
                WriteValue(json, reader.GetValue(i));
                if (json.BytesCommitted + json.BytesPending > ImportRequest.MaxTotalBytes)
                {
                    throw KumaFileReader.CreateSizeError(name);
                }
            }

            json.WriteEndArray();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>Writes NULL and BLOB values as empty strings.</summary>
    private static void WriteValue(Utf8JsonWriter json, object value)
    {
        switch (value)
        {
            case long integer:
                json.WriteNumberValue(integer);
                break;
            case double number when double.IsFinite(number):
                json.WriteNumberValue(number);
                break;
            default:
                json.WriteStringValue(value as string ?? "");
                break;
        }
    }

    private static List<string> QueryTexts(SqliteConnection connection, string sql, int column = 0)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        using var reader = command.ExecuteReader();
        List<string> texts = [];
        while (reader.Read())
        {
            texts.Add(reader.GetString(column));
        }

        return texts;
    }

    private static string Quote(string identifier) => $"\"{identifier.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
