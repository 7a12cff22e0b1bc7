using System.Data.Common;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// The database of the configuration store and the audit log: the shared PostgreSQL database if there is one, otherwise
/// <c>DATA/seed/config.db</c>. The file is separate from the journal, so that sign-in never waits for sample writes.
/// </summary>
internal sealed class ControlDatabase
{
    private const string CreateTablesSql =
        """
        CREATE TABLE IF NOT EXISTS config_entry(
          kind TEXT NOT NULL, name TEXT NOT NULL, sequence BIGINT NOT NULL, revision BIGINT NOT NULL, author TEXT NOT NULL,
          updated_ms BIGINT NOT NULL, deleted BOOLEAN NOT NULL, body TEXT NOT NULL, expires_ms BIGINT NOT NULL, PRIMARY KEY(kind, name));
        CREATE INDEX IF NOT EXISTS config_entry_sequence ON config_entry(sequence);
        """;

    private readonly HistoryDatabase _database;
    private volatile bool _hasTables;

    private ControlDatabase(HistoryDatabase database) => _database = database;

    public static ControlDatabase FromSettings(MonitorSettings settings, DataFolder folder) =>
        SeedStorageOptions.FromSettings(settings) is { IsShared: true, ConnectionString: { } connectionString }
            ? CreatePostgres(connectionString)
            : CreateSqlite(folder.ConfigDatabaseFile);

    public static ControlDatabase CreateSqlite(string path) =>
        new(HistoryDatabase.CreateSqlite(new SqliteConnectionStringBuilder { DataSource = path }.ToString()));

    public static ControlDatabase CreatePostgres(string connectionString) => new(HistoryDatabase.CreatePostgres(connectionString));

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
            throw new DatabaseUnavailableError(
                $"cannot access the settings in {_database.FilePath ?? "the shared database"}: {DatabaseErrors.Describe(e)}", e);
        }
    }

    /// <summary>Runs a transaction that excludes all other writers, including those on other seeds.</summary>
    /// <exception cref="DatabaseUnavailableError">The database cannot be written.</exception>
    public T Write<T>(Func<DbConnection, T> write) => Read(connection => RunExclusively(connection, write));

    private T RunExclusively<T>(DbConnection connection, Func<DbConnection, T> write)
    {
        // Microsoft.Data.Sqlite takes the write lock when the transaction begins.
        using var transaction = connection.BeginTransaction();
        if (!_database.IsSqlite)
        {
            HistoryDatabase.Execute(connection, "SELECT pg_advisory_xact_lock(4056)");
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
        _hasTables = RunExclusively(connection, open =>
        {
            HistoryDatabase.Execute(open, CreateTablesSql);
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
