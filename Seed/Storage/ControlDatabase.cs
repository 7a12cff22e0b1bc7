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

    /// <summary>The disk space needed for a typical transaction and its rollback journal.</summary>
    private const int ReservedWriteBytes = 256 << 10;

    /// <summary>The SQLSTATE class for data exceptions, such as an invalid character.</summary>
    private const string DataExceptionClass = "22";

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
    private readonly Action? _validate;
    private volatile bool _hasTables;

    private ControlDatabase(HistoryDatabase database, Action? validate = null)
    {
        _database = database;
        _validate = validate;
        SqliteFile = database.FilePath is { } path ? new ControlDatabaseFile(path) : null;
    }

    /// <summary>Null when the database is PostgreSQL.</summary>
    public ControlDatabaseFile? SqliteFile { get; }

    /// <summary>Gets a value indicating whether this is the PostgreSQL database that all seeds share.</summary>
    public bool IsShared => !_database.IsSqlite;

    /// <summary>Gets a warning if the database cannot store all characters, or an empty string. Set by the first access.</summary>
    public string EncodingWarning { get; private set; } = "";

    public static ControlDatabase FromSettings(MonitorSettings settings, DataFolder folder) =>
        SeedStorageOptions.FromSettings(settings) is { IsShared: true, ConnectionString: { } connectionString }
            ? CreatePostgres(connectionString)
            : CreateSqlite(folder.ConfigDatabaseFile);

    // Disable pooling, because a pooled connection would keep using a file that was deleted or replaced.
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

    /// <summary>Returns an instance that runs a check before its first access.</summary>
    /// <param name="validate">Throws a <see cref="UserError"/> if the database must not be used.</param>
    public ControlDatabase WithValidation(Action validate) => new(_database, validate);

    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public T Read<T>(Func<DbConnection, T> read)
    {
        try
        {
            EnsureTables();
            using var connection = _database.Open();
            return read(connection);
        }
        catch (PostgresException e) when (e.SqlState.StartsWith(DataExceptionClass, StringComparison.Ordinal))
        {
            throw new DatabaseUnavailableError(
                $"the shared database cannot store this text: {e.MessageText}; change the text, or convert the database to UTF8", e)
            {
                Failure = DatabaseFailure.InvalidData,
            };
        }
        catch (Exception e) when (e is DbException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // Check the tables again on the next access, in case the database is restored from a backup that predates them.
            _hasTables = false;
            var reason = SqliteFile?.DescribeError(e) ?? DatabaseErrors.Describe(e);
            throw new DatabaseUnavailableError($"cannot access the settings in {SqliteFile?.FilePath ?? "the shared database"}", reason, e);
        }
    }

    /// <summary>Runs a transaction under an exclusive write lock that applies across all seeds.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be written.</exception>
    public T Write<T>(Func<DbConnection, T> write) => Read(connection => RunExclusively(connection, open =>
    {
        // Another seed may have been upgraded since this process started.
        GetSchemaVersion(open);
        return write(open);
    }));

    /// <summary>Returns true if the database encoding can represent every character in the text.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public bool CanStore(string text)
    {
        try
        {
            return Ascii.IsValid(text) || Read(connection =>
            {
                using var command = CreateCommand(connection, "SELECT @p0", text);
                return command.ExecuteScalar() is not null;
            });
        }
        catch (DatabaseUnavailableError e) when (e.Failure == DatabaseFailure.InvalidData)
        {
            return false;
        }
    }

    /// <summary>Returns the time of the PostgreSQL server in Unix milliseconds, or null for SQLite.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be read.</exception>
    public long? GetServerTimeMs() => IsShared
        ? Read(connection => HistoryDatabase.QueryInt64(connection, "SELECT (extract(epoch FROM clock_timestamp()) * 1000)::bigint"))
        : null;

    /// <summary>Runs an operation that must succeed even if the disk is full, such as a revocation.</summary>
    public T UseDiskReserve<T>(Func<T> operation)
    {
        var reserve = SqliteFile is null ? null : new DiskReserve(SqliteFile.DirectoryPath);
        if (reserve is null || !reserve.ReleaseIfNeeded(ReservedWriteBytes))
        {
            return operation();
        }

        try
        {
            return operation();
        }
        finally
        {
            reserve.Refill();
        }
    }

    /// <summary>Allows the next access to create an empty database in place of a deleted file.</summary>
    /// <exception cref="UserError">The directory is not writable.</exception>
    public void ResetDeletedFile()
    {
        try
        {
            SqliteFile?.ClearMarker();
            _hasTables = false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(SqliteFile!.MarkerPath, "remove", e);
        }
    }

    /// <exception cref="InvalidDataException">The schema is newer than this version supports.</exception>
    public static long GetSchemaVersion(DbConnection connection)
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
        try
        {
            transaction.Commit();
        }
        catch (NpgsqlException e)
        {
            // The server may have committed, for example if it is waiting for a synchronous standby.
            throw new DatabaseUnavailableError(
                $"the change may have been applied, but the shared database did not confirm it: {DatabaseErrors.Describe(e)}", e)
            {
                Failure = DatabaseFailure.UnconfirmedCommit,
            };
        }

        return result;
    }

    private void EnsureTables()
    {
        if (_hasTables)
        {
            return;
        }

        try
        {
            _validate?.Invoke();
        }
        catch (UserError e)
        {
            throw new DatabaseUnavailableError(e.Message, e.InnerException ?? e) { ExitCode = e.ExitCode };
        }

        if (SqliteFile is null)
        {
            _database.ValidateAndInitialize(_ => { });
        }
        else
        {
            SqliteFile.EnsureExists();
        }

        using var connection = _database.Open();

        // Warn instead of failing, because earlier releases accepted any encoding. SQL_ASCII stores bytes without conversion.
        EncodingWarning = connection is NpgsqlConnection postgres
            && postgres.PostgresParameters.GetValueOrDefault("server_encoding") is { } encoding and not ("UTF8" or "SQL_ASCII")
                ? $"the shared database has the encoding {encoding}, so settings and sessions with unsupported characters cannot be saved; "
                    + "convert it to UTF8 with pg_dump"
                : "";
        if (!_database.TableExists(connection, "config_meta") || GetSchemaVersion(connection) < SchemaVersion)
        {
            UseDiskReserve(() => RunExclusively(connection, CreateTables));
        }

        SqliteFile?.MarkInitialized();
        _hasTables = true;
    }

    private static bool CreateTables(DbConnection connection)
    {
        HistoryDatabase.Execute(connection, CreateTablesSql);
        HistoryDatabase.Execute(connection, $"INSERT INTO config_meta VALUES ('schema_version', {SchemaVersion}) ON CONFLICT DO NOTHING");
        return true;
    }
}

internal enum DatabaseFailure
{
    /// <summary>Nothing was changed, and a later attempt may succeed.</summary>
    Outage,

    /// <summary>The transaction may or may not have been committed.</summary>
    UnconfirmedCommit,

    /// <summary>The database rejected a value, such as an unsupported character. The error is not transient.</summary>
    InvalidData,
}

/// <summary>The control database cannot be reached, read or written. The API reports an outage as 503.</summary>
internal sealed class DatabaseUnavailableError(string message, Exception cause) : UserError(message, cause)
{
    public DatabaseUnavailableError(string summary, string reason, Exception cause)
        : this($"{summary}: {reason}", cause)
    {
        Summary = summary;
        Reason = reason;
    }

    /// <summary>Gets the message without the <see cref="Reason"/>.</summary>
    public string Summary { get; } = message;

    /// <summary>Gets the error that the database reported, or an empty string.</summary>
    public string Reason { get; } = "";

    public DatabaseFailure Failure { get; init; }
}
