using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Care;

/// <summary>
/// Notices when somebody deletes or moves the seed's database or its folder while the seed runs. Programs that have the file open keep
/// writing to it, and its content is gone when the last one closes it; so this holds a connection that can still read it, and writes a
/// backup. Used by one thread at a time.
/// </summary>
internal sealed partial class DeletedDatabaseRecovery : IDisposable
{
    // https://www.sqlite.org/c3ref/c_fcntl_begin_atomic_write.html: whether the file is still the one behind its name.
    private const int FileHasMoved = 20;

    private readonly DataFolder _folder;
    private readonly TimeProvider _time;
    private readonly SqliteConnection _connection;
    private FolderFiles _files = FolderFiles.None;

    /// <exception cref="SqliteException">It can't be opened.</exception>
    public DeletedDatabaseRecovery(DataFolder folder, string database, TimeProvider time)
    {
        _folder = folder;
        File = database;
        _time = time;
        _connection = BackupFile.Open(database, SqliteOpenMode.ReadWrite);

        // Opens the write-ahead log too, while it has a name.
        _ = BackupFile.Text(_connection, "SELECT COUNT(*) FROM sqlite_master");
    }

    public string File { get; }
    public string? SavedTo { get; private set; }

    public bool IsLost => FileControl(_connection.Handle!.DangerousGetHandle(), "main", FileHasMoved, out var moved) == 0 && moved != 0;

    /// <summary>Remembers the other files, such as keys and rules, which a backup needs and which may be deleted too.</summary>
    /// <exception cref="UnauthorizedAccessException">One of them can't be read.</exception>
    public void RememberFiles()
    {
        try
        {
            _files = FolderFiles.Read(_folder, File);
        }
        catch (IOException)
        {
            // Somebody is deleting them just now: those remembered before are whole.
        }
    }

    /// <summary>Writes a backup of everything so far into the data folder; each call replaces the one before.</summary>
    /// <exception cref="UserError">It can't be written.</exception>
    public string Save()
    {
        var file = SavedTo
            ?? Path.Combine(_folder.Path, $"saved-{_time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}.backup");
        try
        {
            _folder.Create(_folder.Seed);
            BackupFile.Write(_connection, _files.Files, file);
            return SavedTo = file;
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't save it to {file}: {e.Message}", e);
        }
    }

    /// <summary>Final check after the last write: saves what came since the last backup.</summary>
    /// <returns>The backup; null: the database is in its place.</returns>
    public string? SaveIfLost() => IsLost ? Save() : null;

    /// <summary>Moves the write-ahead log into the database file, so that a copy of that file alone is complete.</summary>
    /// <returns>Why that failed, or null.</returns>
    public string? Checkpoint()
    {
        try
        {
            // The first column is 1 if another connection blocked it. https://www.sqlite.org/pragma.html#pragma_wal_checkpoint
            _ = BackupFile.Text(_connection, "PRAGMA busy_timeout = 5000");
            return BackupFile.Text(_connection, "PRAGMA wal_checkpoint(TRUNCATE)") == "0" ? null : "another program is using the database";
        }
        catch (SqliteException e)
        {
            return DatabaseErrors.Explain(e);
        }
    }

    public void Dispose() => _connection.Dispose();

    [LibraryImport("e_sqlite3", EntryPoint = "sqlite3_file_control", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int FileControl(nint connection, string schema, int operation, out int result);
}
