using System.Data.Common;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// The database of the configuration store and the audit log: the shared PostgreSQL database if there is one, otherwise
/// <c>DATA/seed/config.db</c>. The file is separate from the journal, so that sign-in never waits for sample writes.
/// </summary>
internal sealed class ControlDatabase
{
    public const int SchemaVersion = 1;

    /// <summary>The maximum time to connect, wait for a lock or run a statement. SQLite connections use the same value.</summary>
    public const int TimeoutSeconds = 5;

    // The timeouts apply on the server, so that a frozen seed cannot hold the lock indefinitely. The lock is per schema, because monitors
    // can share a database.
    private const string AcquirePostgresLockSql =
        """
        SET LOCAL lock_timeout = '4s';
        SET LOCAL idle_in_transaction_session_timeout = '30s';
        SELECT pg_advisory_xact_lock(4056, oid::int) FROM pg_catalog.pg_namespace WHERE nspname = current_schema()
        """;

    private const string CreateTablesSql =
        """
        CREATE TABLE IF NOT EXISTS config_meta(name TEXT NOT NULL PRIMARY KEY, value BIGINT NOT NULL);
        CREATE TABLE IF NOT EXISTS config_commit(sequence BIGINT NOT NULL PRIMARY KEY, id TEXT NOT NULL);
        CREATE TABLE IF NOT EXISTS config_entry(
          kind TEXT NOT NULL, name TEXT NOT NULL, sequence BIGINT NOT NULL, revision BIGINT NOT NULL, author TEXT NOT NULL,
          updated_ms BIGINT NOT NULL, deleted BOOLEAN NOT NULL, body TEXT NOT NULL, expires_ms BIGINT NOT NULL, PRIMARY KEY(kind, name));
        CREATE INDEX IF NOT EXISTS config_entry_sequence ON config_entry(sequence);
        CREATE TABLE IF NOT EXISTS audit_entry(
          sequence BIGINT NOT NULL UNIQUE, id TEXT NOT NULL PRIMARY KEY, time_ms BIGINT NOT NULL, user_name TEXT NOT NULL,
          credential TEXT NOT NULL, remark TEXT NOT NULL, action TEXT NOT NULL, target TEXT NOT NULL, detail TEXT NOT NULL,
          node TEXT NOT NULL, check_name TEXT NOT NULL, outcome INTEGER NOT NULL, error TEXT NOT NULL, admin_only BOOLEAN NOT NULL);
        CREATE INDEX IF NOT EXISTS audit_entry_time ON audit_entry(time_ms, id);
        CREATE TABLE IF NOT EXISTS audit_source(name TEXT NOT NULL PRIMARY KEY, sequence BIGINT NOT NULL, entry_id TEXT NOT NULL);
        """;

    private readonly HistoryDatabase _database;
    private volatile bool _hasTables;

    private ControlDatabase(HistoryDatabase database) => _database = database;

    /// <summary>Gets a value indicating whether this is the PostgreSQL database that all seeds share.</summary>
    public bool IsShared => !_database.IsSqlite;

    public static ControlDatabase FromSettings(MonitorSettings settings, DataFolder folder) =>
        SeedStorageOptions.FromSettings(settings) is { IsShared: true, ConnectionString: { } connectionString }
            ? CreatePostgres(connectionString)
            : CreateSqlite(folder.ConfigDatabaseFile);

    // A pooled connection would keep using a file that was deleted or replaced.
    public static ControlDatabase CreateSqlite(string path) =>
        new(HistoryDatabase.CreateSqlite(new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString()));

    public static ControlDatabase CreatePostgres(string connectionString)
    {
        // A cancellation timeout of -1 closes the connection without waiting for an unresponsive server to confirm the cancellation.
        var builder = new NpgsqlConnectionStringBuilder(connectionString)
        {
            Timeout = TimeoutSeconds,
            CommandTimeout = TimeoutSeconds,
            CancellationTimeout = -1,
        };
        return new ControlDatabase(HistoryDatabase.CreatePostgres(builder.ToString()));
    }

    /// <summary>Creates a command whose parameters are named <c>@p0</c>, <c>@p1</c> and so on.</summary>
    public static DbCommand CreateCommand(DbConnection connection, string sql, params ReadOnlySpan<object> values)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var value in values)
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = $"p{command.Parameters.Count}";
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return command;
    }

    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public T Read<T>(Func<DbConnection, T> read)
    {
        try
        {
            EnsureTables();
            using var connection = _database.Open();
            return read(connection);
        }
        catch (Exception e) when (e is DbException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The database may be restored from a backup that predates the tables.
            _hasTables = false;
            throw new DatabaseUnavailableError(
                $"cannot access the settings in {_database.FilePath ?? "the shared database"}: {DatabaseErrors.Describe(e)}", e);
        }
    }

    /// <summary>Runs a transaction that excludes all other writers, including those on other seeds.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be written.</exception>
    public T Write<T>(Func<DbConnection, T> write) => Read(connection => RunExclusively(connection, open =>
    {
        // Another seed may have been upgraded since this process started.
        GetSchemaVersion(open);
        return write(open);
    }));

    /// <exception cref="InvalidDataException">The schema is newer than this version supports.</exception>
    private static long GetSchemaVersion(DbConnection connection)
    {
        var version = HistoryDatabase.QueryInt64(connection, "SELECT value FROM config_meta WHERE name = 'schema_version'");
        return version <= SchemaVersion
            ? version
            : throw new InvalidDataException(
                $"settings schema version {version} is newer than the supported version {SchemaVersion}; upgrade the seed "
                    + "or restore a backup (no changes were made)");
    }

    private T RunExclusively<T>(DbConnection connection, Func<DbConnection, T> write)
    {
        // Microsoft.Data.Sqlite takes the write lock when the transaction begins.
        using var transaction = connection.BeginTransaction();
        if (!_database.IsSqlite)
        {
            HistoryDatabase.Execute(connection, AcquirePostgresLockSql);
        }

        var result = write(connection);
        transaction.Commit();
        return result;
    }

    private void EnsureTables()
    {
        if (_hasTables)
        {
            return;
        }

        if (_database.FilePath is not { } path)
        {
            _database.ValidateAndInitialize(_ => { });
        }
        else if (!File.Exists(path))
        {
            CreateEmptyFile(path);
        }

        using var connection = _database.Open();
        var isCurrent = _database.TableExists(connection, "config_meta") && GetSchemaVersion(connection) == SchemaVersion;
        _hasTables = isCurrent || RunExclusively(connection, open =>
        {
            HistoryDatabase.Execute(open, CreateTablesSql);
            HistoryDatabase.Execute(open, $"INSERT INTO config_meta VALUES ('schema_version', {SchemaVersion}) ON CONFLICT DO NOTHING");
            return true;
        });
    }

    // The file contains secrets, so it is created with restricted permissions before SQLite opens it.
    private static void CreateEmptyFile(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.Write, Share = FileShare.ReadWrite };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = FileModes.OwnerFile;
        }

        new FileStream(path, options).Dispose();
        FileModes.InheritOwner(path);
    }
}

/// <summary>The control database cannot be reached, read or written. The API reports it as 503.</summary>
internal sealed class DatabaseUnavailableError(string message, Exception cause) : UserError(message, cause);
