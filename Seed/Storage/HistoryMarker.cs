using System.Data.Common;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Records which database holds the history, to distinguish an emptied database from a first start. A seed without its history would not
/// alert on the nodes that never reconnect.
/// </summary>
internal sealed class HistoryMarker
{
    public const string FileName = "history.marker";

    private readonly string _path;
    private readonly string _location;
    private readonly HistoryDatabase _database;

    public HistoryMarker(DataFolder folder, SeedStorageOptions storage)
    {
        _path = Path.Combine(folder.SeedDirectory, FileName);
        if (storage.IsPostgres)
        {
            var server = new NpgsqlConnectionStringBuilder(storage.ConnectionString);
            _database = HistoryDatabase.CreatePostgres(storage.ConnectionString ?? "");
            _location = $"{server.Host}:{server.Port}/{server.Database}/{server.SearchPath}";
            return;
        }

        var file = new SqliteConnectionStringBuilder(storage.ConnectionString) { Pooling = false };
        if (file.DataSource.Length == 0)
        {
            file.DataSource = folder.SeedDatabaseFile;
        }

        _database = HistoryDatabase.CreateSqlite(file.ToString());
        _location = Path.GetRelativePath(folder.SeedDirectory, file.DataSource);
    }

    /// <exception cref="UserError">The seed has used the database before, and it is now missing or empty.</exception>
    public void Validate()
    {
        if (!IsRecorded() || !IsDatabaseEmpty())
        {
            return;
        }

        var command = _database.IsSqlite ? "`clustermonitor restore`" : "pg_restore";
        throw new UserError(
            $"{_database.FilePath ?? "the PostgreSQL database"} is missing or empty, but this seed has used it before; "
                + $"restore a backup with {command}, or remove {_path} to start without the nodes, alerts and history");
    }

    /// <param name="warn">Called if the file cannot be written. A full disk must not prevent the seed from starting.</param>
    public void Save(Action<string> warn)
    {
        try
        {
            if (!IsRecorded())
            {
                FileModes.WriteAtomically(_path, Encoding.UTF8.GetBytes(_location), FileModes.OwnerFile);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"Failed to record that the database is in use: {DataFolder.CreateIOError(_path, "write", e).Message}");
        }
    }

    private bool IsRecorded()
    {
        try
        {
            return PathProbe.FileExists(_path) && File.ReadAllText(_path) == _location;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(_path, "read", e);
        }
    }

    private bool IsDatabaseEmpty()
    {
        // Opening an empty file would delete its write-ahead log.
        if (_database.FilePath is { } file && FileStamp.FromPath(file).Length == 0)
        {
            return true;
        }

        try
        {
            using var connection = _database.Open();
            return !_database.TableExists(connection, "journal");
        }
        catch (DbException)
        {
            // The error is reported when the journal is opened.
            return false;
        }
    }
}
