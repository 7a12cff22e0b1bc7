using System.Data.Common;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>The database that holds journal and archive: how it is opened, and the archive's own tables in it.</summary>
internal sealed class HistoryDatabase
{
    /// <summary>Version of the archive's tables that this program writes.</summary>
    public const int Version = 1;

    private const string Plugin = "akka.persistence.journal.sql";
    private const string VersionName = "schema_version";

    // Step n brings tables of version n to n + 1. A step that was released is never changed.
    private static readonly string[] Upgrades =
    [
        """
        CREATE TABLE history_node(node_id VARCHAR(255) NOT NULL PRIMARY KEY, compacted_to BIGINT NOT NULL);
        CREATE TABLE history_schema(hash BIGINT NOT NULL PRIMARY KEY, data {BLOB} NOT NULL);
        CREATE TABLE history_node_schema(node_id VARCHAR(255) NOT NULL, hash BIGINT NOT NULL, last_ms BIGINT NOT NULL, PRIMARY KEY(node_id, hash));
        CREATE TABLE history_row(node_id VARCHAR(255) NOT NULL, tier INTEGER NOT NULL, start_ms BIGINT NOT NULL, samples BIGINT NOT NULL, data {BLOB} NOT NULL, PRIMARY KEY(node_id, tier, start_ms));
        """,
    ];

    // Tables and views that no extension brought: pg_stat_statements and PostGIS have some of their own. The schema public stands for the
    // whole database; any other was chosen for this program, beside others in the same database.
    private const string ServerTables =
        """
        SELECT CASE WHEN n.nspname = current_schema() THEN '' ELSE n.nspname || '.' END || c.relname
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f')
          AND n.nspname NOT LIKE 'pg\_%' AND n.nspname <> 'information_schema'
          AND (n.nspname = current_schema() OR current_schema() = 'public')
          AND NOT EXISTS (
            SELECT FROM pg_catalog.pg_depend d
            WHERE d.classid = 'pg_catalog.pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
        ORDER BY n.nspname <> current_schema(), c.relname
        """;

    // Columns that the journal's plug-in makes and reads: `journal.sql.default` of its configuration.
    private static readonly string[] _journalColumns =
        ["ordering", "created", "deleted", "persistence_id", "sequence_number", "message", "manifest", "identifier", "writer_uuid"];

    // The plug-in makes each table on its own: a seed that is killed at its first start may leave one of these alone.
    private static readonly string[] _besideJournal = ["snapshot", "tags", "sqlite_sequence"];

    private readonly Func<DbConnection> _connect;
    private readonly Lock _gate = new();
    private volatile bool _ready;

    private HistoryDatabase(string? file, Func<DbConnection> connect)
    {
        File = file;
        _connect = connect;
    }

    /// <summary>The SQLite file; null = it is on a PostgreSQL server.</summary>
    public string? File { get; }

    /// <summary>A file, or else a PostgreSQL server.</summary>
    public bool IsSqlite => File is not null;

    /// <summary>Starts a transaction that only reads, and sees all as it is now.</summary>
    public string BeginReading => IsSqlite ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

    /// <summary>Starts a transaction that writes.</summary>
    public string BeginWriting => IsSqlite ? "BEGIN IMMEDIATE" : "BEGIN";

    /// <summary>The database that the actors of this configuration write.</summary>
    public static HistoryDatabase Of(Config config)
    {
        var connection = config.GetString(Plugin + ".connection-string") ?? "";
        var provider = config.GetString(Plugin + ".provider-name") ?? "";
        return provider.StartsWith("PostgreSQL", StringComparison.OrdinalIgnoreCase) ? Postgres(connection) : Sqlite(connection);
    }

    /// <summary>An SQLite file. It is never made by opening it.</summary>
    public static HistoryDatabase Sqlite(string connectionString)
    {
        var builder = new SqliteConnectionStringBuilder(connectionString) { Mode = SqliteOpenMode.ReadWrite, DefaultTimeout = 5 };
        var text = builder.ToString();
        return new HistoryDatabase(builder.DataSource, () => new SqliteConnection(text));
    }

    /// <summary>A database on a PostgreSQL server.</summary>
    public static HistoryDatabase Postgres(string connectionString) => new(file: null, () => new NpgsqlConnection(connectionString));

    /// <summary>
    /// Sees to it, before anybody writes, that the database is a journal of ours or nobody's, and an SQLite file has the form of
    /// <see cref="DatabaseFile"/>. The journal's tables are the plug-in's to make.
    /// </summary>
    /// <param name="note">Told in a line what takes long, and what can't be done now.</param>
    /// <exception cref="InvalidDataException">It is another program's, or a newer one's; nothing was changed.</exception>
    /// <exception cref="DbException">It can't be used now.</exception>
    public void Claim(Action<string> note)
    {
        if (File is null || System.IO.File.Exists(File))
        {
            using var connection = Open();
            CheckOwner(connection);
            VersionOf(connection);
        }

        if (File is not null)
        {
            DatabaseFile.Prepare(File, note);
        }
    }

    /// <summary>
    /// Waits for another seed that makes the journal's tables on a server. The plug-in fails where two make them at once.
    /// </summary>
    /// <returns>Keeps others waiting until it is disposed; null: the tables are there, or it is a file.</returns>
    /// <exception cref="DbException">It can't be used now.</exception>
    public IDisposable? HoldTables()
    {
        if (IsSqlite)
        {
            return null;
        }

        var connection = Open();
        var isHeld = false;
        try
        {
            // The lock of a session would outlive this connection behind PgBouncer. Disposing of the connection ends the transaction.
            connection.BeginTransaction();
            Execute(connection, "SELECT pg_advisory_xact_lock(4055)");
            isHeld = !Exists(connection, "journal");
            return isHeld ? connection : null;
        }
        finally
        {
            if (!isHeld)
            {
                connection.Dispose();
            }
        }
    }

    /// <summary>Whether the tables of journal and snapshots are there.</summary>
    /// <exception cref="DbException">It can't be used now.</exception>
    public bool HasJournal()
    {
        using var connection = Open();
        return Exists(connection, "journal") && Exists(connection, "snapshot");
    }

    /// <summary>Whether nothing was written into the journal yet.</summary>
    /// <exception cref="DbException">It can't be used now.</exception>
    public bool IsEmpty()
    {
        using var connection = Open();
        return Number(connection, "SELECT COUNT(*) FROM (SELECT 1 FROM journal LIMIT 1) AS newest") == 0;
    }

    /// <summary>An open connection, pooled by the driver.</summary>
    /// <exception cref="DbException">It can't be opened now.</exception>
    public DbConnection Open()
    {
        var connection = _connect();
        try
        {
            connection.Open();
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Makes the archive's tables, or brings them up to this version, in one transaction. False while the journal is not there yet: its
    /// tables come first, because the journal takes a database with other tables for another program's.
    /// </summary>
    /// <exception cref="InvalidDataException">They are of a newer version; nothing was changed.</exception>
    public bool Prepare(DbConnection connection)
    {
        if (_ready)
        {
            return true;
        }

        lock (_gate)
        {
            if (_ready || !Exists(connection, "journal"))
            {
                return _ready;
            }

            if (VersionOf(connection) < Version)
            {
                Upgrade(connection);
            }

            return _ready = true;
        }
    }

    /// <summary>Refuses a database that a newer program has written.</summary>
    /// <exception cref="InvalidDataException">It is newer; the message has the remedy.</exception>
    public int VersionOf(DbConnection connection)
    {
        if (!Exists(connection, "history_meta"))
        {
            return 0;
        }

        var version = (int)Number(connection, $"SELECT value FROM history_meta WHERE name = '{VersionName}'");
        return version <= Version
            ? version
            : throw new InvalidDataException(
                $"its history is of version {version}, this program knows up to {Version}: nothing was changed; start the newer program, "
                    + "or restore a backup");
    }

    /// <summary>Runs a statement.</summary>
    public static void Execute(DbConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }

    /// <summary>The number that a statement gives; 0 if it gives none.</summary>
    public static long Number(DbConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        var value = Convert.ToString(command.ExecuteScalar(), CultureInfo.InvariantCulture);
        return long.TryParse(value, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    private void Upgrade(DbConnection connection)
    {
        Execute(connection, BeginWriting);
        try
        {
            if (!IsSqlite)
            {
                Execute(connection, "SELECT pg_advisory_xact_lock(4054)");
            }

            Execute(
                connection, "CREATE TABLE IF NOT EXISTS history_meta(name VARCHAR(64) NOT NULL PRIMARY KEY, value VARCHAR(255) NOT NULL)");

            // Another one may have been quicker.
            for (var version = VersionOf(connection); version < Version; version++)
            {
                Execute(connection, Upgrades[version].Replace("{BLOB}", IsSqlite ? "BLOB" : "BYTEA", StringComparison.Ordinal));
            }

            Execute(
                connection,
                $"INSERT INTO history_meta(name, value) VALUES ('{VersionName}', '{Version}') ON CONFLICT(name) DO UPDATE SET value = "
                    + "excluded.value");
            Execute(connection, "COMMIT");
        }
        catch
        {
            Execute(connection, "ROLLBACK");
            throw;
        }
    }

    private void CheckOwner(DbConnection connection)
    {
        var tables = Names(connection, IsSqlite
            ? "SELECT name FROM sqlite_master WHERE type = 'table'"
            : ServerTables);
        var problem = tables.Contains("journal")
            ? _journalColumns.Except(ColumnsOfJournal(connection)).Select(c => $"its table journal has no column {c}").FirstOrDefault()
            : tables.Except(_besideJournal).Select(t => $"it has a table {t} and no journal").FirstOrDefault();
        if (problem is null && tables.Count == 0 && IsSqlite && Number(connection, "PRAGMA application_id") != 0)
        {
            problem = "its application_id is set";
        }

        if (problem is not null)
        {
            throw new InvalidDataException(
                $"it belongs to another program ({problem}); nothing was written to it: "
                    + (IsSqlite ? "name another one, or move it away"
                        : "name another one, or add Search Path=SCHEMA to the connection string"));
        }
    }

    private List<string> ColumnsOfJournal(DbConnection connection) => Names(connection, IsSqlite
        ? "SELECT name FROM pragma_table_info('journal')"
        : "SELECT column_name FROM information_schema.columns WHERE table_schema = current_schema() AND table_name = 'journal'");

    private bool Exists(DbConnection connection, string table) => Names(connection, IsSqlite
        ? $"SELECT name FROM sqlite_master WHERE type = 'table' AND name = '{table}'"
        : $"SELECT table_name FROM information_schema.tables WHERE table_schema = current_schema() AND table_name = '{table}'").Count > 0;

    private static List<string> Names(DbConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        using var reader = command.ExecuteReader();
        var names = new List<string>();
        while (reader.Read())
        {
            names.Add(Convert.ToString(reader.GetValue(0), CultureInfo.InvariantCulture) ?? "");
        }

        return names;
    }
}
