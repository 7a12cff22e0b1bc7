using System.Security.Cryptography;
using ClusterMonitor.Seed.Storage;
using Microsoft.Data.Sqlite;
using static SQLitePCL.raw;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>
/// Reads and writes backups. A backup is a single SQLite file with a database snapshot and the <see cref="BackupFileSet"/> in the
/// <c>backup_file</c> table. For a seed that uses PostgreSQL, the backup contains only that table. The file is written under a temporary
/// name and renamed when complete.
/// </summary>
internal static class BackupFile
{
    private const string FilesTable = "backup_file";
    private const string IncrementalAutoVacuumMode = "2";

    /// <summary>Writes a backup. Can be called while the seed is running.</summary>
    /// <param name="database">The SQLite file, or null if the history is stored in PostgreSQL.</param>
    /// <param name="context">The context for the progress bar, or null to show none.</param>
    /// <returns>The included and skipped files.</returns>
    /// <exception cref="UserError">There is nothing to back up, or the backup cannot be written.</exception>
    public static BackupFileSet Write(DataFolder folder, string? database, string file, ProgramContext? context)
    {
        if (database is null && !PathProbe.FileExists(folder.SeedCertificate.CaCertificate))
        {
            throw new UserError($"no seed data found in {folder.Path}; set --data to the seed's data directory");
        }

        if (database is not null && !PathProbe.FileExists(database))
        {
            throw new UserError($"database {database} not found; set --data to the seed's data directory");
        }

        ValidateDestination(file);

        // Reading requires SQLite's shared-memory file, which does not exist while the seed is stopped. Release the disk reserve so that
        // the file can be created.
        var reserve = new DiskReserve(folder.SeedDirectory);
        var usesReserve = database is not null && FileStamp.FromPath(database + "-shm").Length <= 0 && reserve.ReleaseIfNeeded();
        var tempPath = GetTempPath(file);
        try
        {
            using var progress = context is null ? null : new ConsoleProgressBar(context, "Backup");
            using var connection = Open(database ?? ":memory:", SqliteOpenMode.ReadWrite);
            progress?.Track(() => database is null ? 0 : GetCopyProgress(tempPath, database));
            var files = new ControlDatabaseBackup(folder).AddTo(BackupFileSet.Read(folder, database ?? folder.SeedDatabaseFile), file);
            Write(connection, files.Files, file);
            return files;
        }
        catch (SqliteException e) when (e.SqliteExtendedErrorCode == SQLITE_IOERR_SHMSIZE)
        {
            throw new UserError($"cannot read {database} because the disk is full; free up at least 1 MiB and retry the backup", e);
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            // Only the source can be corrupt or locked. Other errors usually come from the destination.
            var reason = e is SqliteException { SqliteErrorCode: SQLITE_CORRUPT or SQLITE_NOTADB or SQLITE_BUSY or SQLITE_LOCKED }
                ? DatabaseErrors.Describe(e)
                : $"{e.Message}; free up disk space or choose a different path";
            throw new UserError($"failed to back up {database ?? folder.Path} to {file}: {reason}", e);
        }
        finally
        {
            if (usesReserve)
            {
                reserve.Refill();
            }
        }
    }

    /// <summary>Writes a backup and verifies it with the same checks as a restore.</summary>
    /// <exception cref="UserError">The backup cannot be written, is incomplete or is corrupt.</exception>
    public static void WriteAndVerify(DataFolder folder, string? database, string file)
    {
        if (Write(folder, database, file, context: null) is { IsComplete: false } files)
        {
            throw new UserError($"cannot include {string.Join("; ", files.Skipped)}; repair it or move it out of {folder.Path}");
        }

        Verify(file, context: null);
        ReadFiles(file);
    }

    /// <summary>Returns an upper estimate of the space for a backup. The settings are first copied to a file of their own.</summary>
    public static long GetMaxBytes(DataFolder folder, string? database) =>
        BackupFileSet.Read(folder, database ?? folder.SeedDatabaseFile).Files.Sum(entry => (long)entry.Data.Length)
            + new[] { database, folder.ConfigDatabaseFile, folder.ConfigDatabaseFile }.OfType<string>()
                .Sum(path => Math.Max(0, FileStamp.FromPath(path).Length) + Math.Max(0, FileStamp.FromPath(path + "-wal").Length));

    /// <summary>Writes a backup of the connection's database and the given files, replacing any existing backup.</summary>
    /// <exception cref="SqliteException">
    /// The backup cannot be written. <see cref="IOException"/> and <see cref="UnauthorizedAccessException"/> can also be thrown.
    /// </exception>
    public static void Write(SqliteConnection connection, IEnumerable<BackupEntry> files, string file)
    {
        var tempPath = GetTempPath(file);
        try
        {
            // The copy inherits the auto_vacuum mode, so set the mode only if it differs. Setting it writes to the source database, which
            // fails on a full disk.
            if (QueryScalar(connection, "PRAGMA auto_vacuum") != IncrementalAutoVacuumMode)
            {
                HistoryDatabase.Execute(connection, "PRAGMA auto_vacuum = INCREMENTAL");
            }

            CopyInto(connection, tempPath);
            using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
            AddFiles(files, tempPath);
            using (var stream = new FileStream(tempPath, FileMode.Open, FileAccess.ReadWrite))
            {
                stream.Flush(flushToDisk: true);
            }

            FileModes.Move(tempPath, file);
        }
        finally
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
            SqliteFiles.Delete(tempPath); // Delete the temporary file to free space in case the disk is full.
        }
    }

    /// <summary>Writes a consistent copy of the connection's database to a new file that only its owner can read.</summary>
    public static void CopyInto(SqliteConnection connection, string file)
    {
        // Whenever SQLite locks a database without a write-ahead log, it recovers any journal, which can name other files to delete. Keep
        // the lock, so that this never happens with root's permissions.
        if (ServiceAccountScope.IsActive && QueryScalar(connection, "PRAGMA journal_mode") != "wal")
        {
            _ = QueryScalar(connection, "PRAGMA main.locking_mode = EXCLUSIVE");
            _ = QueryScalar(connection, "SELECT COUNT(*) FROM sqlite_master");
        }

        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        SqliteFiles.Delete(file);
        FileModes.WriteAtomically(file, [], FileModes.OwnerFile);
        using var command = connection.CreateCommand();
        command.CommandText = "VACUUM INTO @file";
        command.Parameters.AddWithValue("@file", file);
        command.CommandTimeout = 0;
        command.ExecuteNonQuery();
    }

    /// <summary>
    /// Restores the files and database, and returns the messages to display. Replaced files are kept under a different name.
    /// </summary>
    /// <param name="database">
    /// The SQLite file, or null if the history is stored in PostgreSQL. If null, only the files are restored.
    /// </param>
    /// <param name="keepHistory">Whether to restore only the missing and damaged files.</param>
    /// <exception cref="UserError">
    /// The file is not a backup, is corrupt, or was created by a newer version. Nothing is modified in these cases.
    /// </exception>
    public static IReadOnlyList<string> Restore(
        DataFolder folder, string? database, string file, ProgramContext context, bool keepHistory = false)
    {
        // Verify first, so that a failed restore does not leave a directory that looks like a seed data directory.
        var hasHistory = Verify(file, context);
        folder.CreateSubdirectory(folder.SeedDirectory);
        using var seedLock = SeedLock.TryAcquire(folder, out _)
            ?? throw new UserError($"a seed is running in {folder.Path}; stop it first");
        var target = database ?? folder.SeedDatabaseFile;
        var tempPath = GetTempPath(target);
        var timestamp = context.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        try
        {
            var entries = ReadFiles(file);
            var files = new DataFolderRestorer(folder, entries, timestamp);
            if (keepHistory && files.IsDifferentInstallation)
            {
                throw new UserError($"cannot keep the history, because {folder.Path} has a different CA; omit --keep-history");
            }

            if (keepHistory && database is not null && FileStamp.FromPath(database).Length == 0)
            {
                throw new UserError($"cannot keep the history, because {database} is missing or empty; omit --keep-history");
            }

            var restoresHistory = hasHistory && database is not null && !keepHistory;
            if (restoresHistory)
            {
                CopyDatabase(file, tempPath, context);
            }

            var settings = new ControlDatabaseBackup(folder);
            var messages = settings.Restore(entries.Find(entry => entry.Path == settings.EntryPath), files, timestamp);
            messages.AddRange(files.Run(target));
            messages.AddRange(settings.RecordUnconfirmedAccess(context.Time));
            if ((restoresHistory || files.IsDifferentInstallation) && SqliteFiles.AnyExists(target))
            {
                var preservedPath = $"{target}.{BackupFileSet.PreRestorePrefix}{timestamp}";
                SqliteFiles.Move(target, preservedPath);
                messages.Add(PathProbe.FileExists(preservedPath)
                    ? $"Moved the previous database to {preservedPath}"
                    : $"Moved the remaining files of the previous database to {preservedPath}-*");
            }

            if (restoresHistory)
            {
                SqliteFiles.Move(tempPath, target);
                return [.. messages, $"Restored {target}. You can now start the seed"];
            }

            if (keepHistory)
            {
                return [.. messages, $"Restored the missing and damaged files in {folder.Path}. The history was not changed"];
            }

            return
            [
                .. messages,
                $"Restored the keys and settings in {folder.Path}",
                hasHistory
                    ? "The history was not restored because this seed uses PostgreSQL. Use pg_restore to restore the database"
                    : "This backup does not include the history or any other data that is stored in PostgreSQL. "
                        + "Configure the seed to use that database before starting it",
            ];
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw new UserError(
                $"failed to restore {target} from {file}: {e.Message}; "
                    + $"the previous database is unchanged or was renamed in the same directory", e);
        }
        finally
        {
            SqliteFiles.Delete(tempPath);
        }
    }

    public static SqliteConnection Open(string database, SqliteOpenMode mode)
    {
        var connection = new SqliteConnection(
            new SqliteConnectionStringBuilder { DataSource = database, Mode = mode, Pooling = false, DefaultTimeout = 30 }.ToString());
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

    private static void ValidateDestination(string file)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        if (PathProbe.DirectoryExists(file))
        {
            throw new UserError($"{file} is a directory; specify a file, such as {Path.Combine(file, "seed.backup")}");
        }

        if (PathProbe.FileExists(file))
        {
            throw new UserError($"{file} already exists; choose a different file name");
        }

        if (Path.GetDirectoryName(file) is { } parentDirectory && !PathProbe.DirectoryExists(parentDirectory))
        {
            throw new UserError($"directory {parentDirectory} not found; create it or choose a different path");
        }
    }

    /// <returns>True if the backup contains a database.</returns>
    private static bool Verify(string file, ProgramContext? context)
    {
        using var progress = context is null ? null : new ConsoleProgressBar(context, "Verify");
        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        if (!PathProbe.FileExists(file))
        {
            throw new UserError($"file {file} not found; specify a file created by `clustermonitor backup`");
        }

        var notABackup = $"{file} is not a valid backup; specify a file created by `clustermonitor backup`";
        try
        {
            using var connection = Open(file, SqliteOpenMode.ReadOnly);
            var hasHistory = QueryScalar(connection, "SELECT COUNT(*) FROM sqlite_master WHERE name IN ('journal', 'snapshot')") == "2";
            if (QueryScalar(connection, $"SELECT COUNT(*) FROM sqlite_master WHERE name = '{FilesTable}'") != "1")
            {
                throw new UserError(notABackup);
            }

            if (QueryScalar(connection, "PRAGMA quick_check(1)") is var checkResult and not "ok")
            {
                throw new UserError($"{file} is corrupt ({checkResult}); restore a different backup");
            }

            // SQLite reads the missing part of a truncated page as zeros, so compare the file size explicitly.
            if (QueryScalar(connection, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size") is { } size
                && FileStamp.FromPath(file).Length < long.Parse(size, CultureInfo.InvariantCulture))
            {
                throw new UserError($"{file} is truncated; copy it again or restore a different backup");
            }

            HistoryDatabase.CreateSqlite(connection.ConnectionString).GetSchemaVersion(connection);
            return hasHistory;
        }
        catch (SqliteException e) when (e.SqliteErrorCode == SQLITE_NOTADB)
        {
            throw new UserError(notABackup, e);
        }
        catch (SqliteException e) when (e.SqliteErrorCode == SQLITE_CORRUPT)
        {
            throw new UserError($"{file} is corrupt or truncated ({e.Message}); copy it again or restore a different backup", e);
        }
        catch (SqliteException e) when (e.SqliteErrorCode == SQLITE_CANTOPEN && ServiceAccountScope.IsActive && rootAccess is null)
        {
            throw new UserError(
                $"cannot read {file} as the service account, which can write to its directory; change its owner or move it elsewhere", e);
        }
        catch (Exception e) when (e is SqliteException or InvalidDataException)
        {
            throw new UserError($"cannot restore {file}: {e.Message}", e);
        }
    }

    private static string GetTempPath(string file) => file + ".part";

    private static void AddFiles(IEnumerable<BackupEntry> files, string tempPath)
    {
        using var connection = Open(tempPath, SqliteOpenMode.ReadWrite);
        HistoryDatabase.Execute(connection, "PRAGMA journal_mode = DELETE");
        using var transaction = connection.BeginTransaction();
        HistoryDatabase.Execute(
            connection,
            $"CREATE TABLE {FilesTable}(path TEXT NOT NULL PRIMARY KEY, mode INTEGER NOT NULL, data BLOB NOT NULL, sha256 BLOB)");
        foreach (var file in files)
        {
            using var insert = connection.CreateCommand();
            insert.CommandText = $"INSERT INTO {FilesTable}(path, mode, data, sha256) VALUES (@path, @mode, @data, @sha256)";
            insert.Parameters.AddWithValue("@path", file.Path);
            insert.Parameters.AddWithValue("@mode", file.Mode);
            insert.Parameters.AddWithValue("@data", file.Data);
            insert.Parameters.AddWithValue("@sha256", SHA256.HashData(file.Data));
            insert.ExecuteNonQuery();
        }

        transaction.Commit();
    }

    private static List<BackupEntry> ReadFiles(string file)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        using var connection = Open(file, SqliteOpenMode.ReadOnly);
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT * FROM {FilesTable} ORDER BY path";
        using var reader = command.ExecuteReader();
        var files = new List<BackupEntry>();
        while (reader.Read())
        {
            var entry = new BackupEntry(reader.GetString(0), reader.GetInt32(1), (byte[])reader.GetValue(2));

            // Verify the checksum so that a corrupt key cannot replace a valid one. Backups from earlier versions have no checksums.
            if (reader.FieldCount > 3 && reader.GetValue(3) is byte[] checksum && !checksum.SequenceEqual(SHA256.HashData(entry.Data)))
            {
                throw new UserError($"{file} is corrupt (checksum mismatch for {entry.Path}); restore a different backup");
            }

            files.Add(entry);
        }

        return files;
    }

    private static void CopyDatabase(string file, string tempPath, ProgramContext context)
    {
        SqliteFiles.Delete(tempPath);
        using (var progress = new ConsoleProgressBar(context, "Restore"))
        {
            progress.Track(() => GetCopyProgress(tempPath, file));

            // File.Copy would preserve the backup's permissions, which may be read-only or world-readable.
            FileModes.WriteAtomically(tempPath, [], FileModes.OwnerFile);
            using var source = OpenBackup(file);
            using var copy = File.OpenWrite(tempPath);
            source.CopyTo(copy);
            copy.Flush(flushToDisk: true);
        }

        using var connection = Open(tempPath, SqliteOpenMode.ReadWrite);
        HistoryDatabase.Execute(connection, "PRAGMA secure_delete = ON"); // secure_delete erases the keys from freed pages.
        HistoryDatabase.Execute(connection, $"DROP TABLE {FilesTable}");
    }

    private static FileStream OpenBackup(string file)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        return File.OpenRead(file);
    }

    private static double GetCopyProgress(string copy, string source) => GetLength(copy) / (double)Math.Max(1, GetLength(source));

    private static long GetLength(string file)
    {
        using var rootAccess = ServiceAccountScope.AccessAsRoot(file);
        return FileStamp.FromPath(file).Length;
    }

    public static string? QueryScalar(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.CommandTimeout = 0;
        return Convert.ToString(command.ExecuteScalar(), CultureInfo.InvariantCulture);
    }
}
