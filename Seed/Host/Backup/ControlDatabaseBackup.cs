using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.ControlPlane.Auth.Accounts;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>Backs up, restores and checks <c>config.db</c>. Backups include a consistent snapshot of the database.</summary>
internal sealed class ControlDatabaseBackup(DataFolder folder)
{
    private readonly ControlDatabaseFile _file = new(folder.ConfigDatabaseFile);

    /// <summary>Gets the path of the copy within a backup.</summary>
    public string EntryPath => BackupFileSet.GetEntryPath(folder, _file.FilePath);

    private bool HasContent => FileStamp.FromPath(_file.FilePath).Length > 0;

    /// <summary>Adds a copy of the database, or reports it as skipped if it is unusable. Can be called while the seed is running.</summary>
    /// <param name="backupPath">The path of the backup file. A temporary file is created in the same directory.</param>
    public BackupFileSet AddTo(BackupFileSet files, string backupPath)
    {
        if (Check() is { } problem)
        {
            return files with { Skipped = [.. files.Skipped, problem], IsComplete = false };
        }

        if (!HasContent)
        {
            return files;
        }

        var tempPath = backupPath + ".config.part";
        try
        {
            using (var connection = BackupFile.Open(_file.FilePath, SqliteOpenMode.ReadWrite))
            {
                BackupFile.CopyInto(connection, tempPath);
            }

            using var rootAccess = ServiceAccountScope.AccessAsRoot(tempPath);
            var entry = new BackupEntry(EntryPath, (int)FileModes.OwnerFile, File.ReadAllBytes(tempPath));
            return files with { Files = [.. files.Files, entry] };
        }
        finally
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(tempPath);
            SqliteFiles.Delete(tempPath);
        }
    }

    /// <summary>
    /// Restores the database. If a usable database from the same installation exists, it is kept, because restoring the older copy could
    /// undo revocations.
    /// </summary>
    /// <param name="entry">The copy in the backup, or null if the backup has none.</param>
    /// <returns>The messages to display.</returns>
    /// <exception cref="UserError">The copy is unusable. Nothing is modified.</exception>
    public List<string> Restore(BackupEntry? entry, DataFolderRestorer files, string timestamp)
    {
        var tempPath = _file.FilePath + ".part";
        try
        {
            if (entry is not null)
            {
                SqliteFiles.Delete(tempPath);
                FileModes.WriteAtomically(tempPath, entry.Data, FileModes.OwnerFile);
                VerifyCopy(tempPath);
            }

            var isSuperseded = files.IsDifferentInstallation || (entry is not null && !files.IsSameInstallation);
            if (!isSuperseded && HasContent && Check() is null)
            {
                return entry is null ? [] :
                [
                    $"Kept the existing users, settings and audit log. To restore them from the backup, "
                        + $"remove {_file.FilePath} and run this "
                        + "command again",
                ];
            }

            List<string> messages = [];
            var preservedPath = $"{_file.FilePath}.{BackupFileSet.PreRestorePrefix}{timestamp}";
            var hadDatabase = PathProbe.FileExists(_file.FilePath);
            MoveTo(preservedPath);
            if (hadDatabase)
            {
                messages.Add($"Moved the previous users, settings and audit log to {preservedPath}");
            }

            if (entry is not null)
            {
                UnconfirmedAccess.All.Save(folder);
                SqliteFiles.Move(tempPath, _file.FilePath);
                _file.MarkInitialized();
                messages.Add($"Restored the users, settings and audit log in {_file.FilePath}");
            }

            return messages;
        }
        finally
        {
            SqliteFiles.Delete(tempPath);
        }
    }

    /// <summary>Limits the suspension that a restore has started to the users and credentials that it has restored.</summary>
    /// <returns>The messages to display.</returns>
    public List<string> RecordUnconfirmedAccess(TimeProvider time)
    {
        List<string> messages = [];
        if (UnconfirmedAccess.Read(folder) == UnconfirmedAccess.All)
        {
            try
            {
                var store = ConfigStore.Create(ControlDatabase.CreateSqlite(_file.FilePath), folder, new ClockMonitor(time));
                WebJsonImporter.Import(folder, store, time);
                var accounts = new AccountStore(store, time, messages.Add).GetSnapshot(store.Refresh());
                var registry = new EnrollmentStore(folder, new ClockMonitor(time)).Read();
                UnconfirmedAccess.From(accounts.WithSuspended(), RestoredCredentials.GetIds(registry, time.GetUtcNow())).Save(folder);
            }
            catch (UserError e)
            {
                messages.Add($"Cannot list the restored users and tokens: {e.Message}");
            }
        }

        if (!UnconfirmedAccess.Read(folder).IsEmpty)
        {
            messages.Add(
                "The restored users and tokens have no access yet, because some may have been revoked after the backup. "
                    + $"To review and confirm them, run `clustermonitor user confirm {folder.CommandLineOption}`");
        }

        return messages;
    }

    /// <summary>Verifies the database. Can be called while the seed is running.</summary>
    /// <returns>The problem, or null if the database is usable or has never been created.</returns>
    public string? Check()
    {
        try
        {
            if (_file.IsDeleted || PathProbe.FileExists(_file.FilePath))
            {
                _file.EnsureExists();
                Verify(_file.FilePath);
            }

            return null;
        }
        catch (Exception e) when (e is SqliteException or InvalidDataException or FileNotFoundException)
        {
            return $"{_file.FilePath}: {_file.DescribeError(e)}";
        }
    }

    /// <summary>Renames the database without opening it.</summary>
    public void MoveTo(string path)
    {
        _file.ClearMarker();
        SqliteFiles.Move(_file.FilePath, path);
    }

    private static void VerifyCopy(string path)
    {
        try
        {
            Verify(path);
        }
        catch (Exception e) when (e is SqliteException or InvalidDataException)
        {
            throw new UserError($"cannot restore the settings in the backup: {e.Message}", e);
        }
    }

    private static void Verify(string path)
    {
        using var connection = BackupFile.Open(path, SqliteOpenMode.ReadWrite);
        if (BackupFile.QueryScalar(connection, "PRAGMA integrity_check(1)") is var result and not "ok")
        {
            throw new SqliteException(result?.ReplaceLineEndings(" "), SQLitePCL.raw.SQLITE_CORRUPT);
        }

        if (BackupFile.QueryScalar(connection, "SELECT COUNT(*) FROM sqlite_master WHERE name = 'config_meta'") == "1")
        {
            ControlDatabase.GetSchemaVersion(connection);
        }
    }
}
