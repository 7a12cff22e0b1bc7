using System.Security.Cryptography;
using ClusterMonitor.Seed.Nodes.Archive;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Care;

/// <summary>
/// A backup is one SQLite file: the database at one moment, and the <see cref="FolderFiles"/> in table <c>backup_file</c>.
/// The backup of a seed that uses PostgreSQL has only that table.
/// It is written under a temporary name and renamed when it is complete.
/// </summary>
internal static class BackupFile
{
    private const string Table = "backup_file";
    private const string IncrementalVacuum = "2";

    /// <summary>Writes a backup; the seed may be running.</summary>
    /// <param name="database">The SQLite file, or null if the history is on a server.</param>
    /// <returns>The files that are in the backup, and those that were left out.</returns>
    /// <exception cref="UserError">There is nothing to back up, or it can't be written.</exception>
    public static FolderFiles Write(DataFolder folder, string? database, string file, ProgramContext context)
    {
        if (database is null && !File.Exists(folder.SeedCertificate.Authority))
        {
            throw new UserError($"no seed has run on {folder.Path}: give --data the folder of a seed");
        }

        if (database is not null && !File.Exists(database))
        {
            throw new UserError($"there is no database {database}: give --data the folder of a seed");
        }

        if (File.Exists(file) || Directory.Exists(file))
        {
            throw new UserError($"{file} exists: name a file that does not");
        }

        if (Path.GetDirectoryName(file) is { } folderOfFile && !Directory.Exists(folderOfFile))
        {
            throw new UserError($"there is no folder {folderOfFile}: make it, or name a file in another one");
        }

        // Reading needs SQLite's shared-memory file next to the database. It does not exist while the seed is stopped.
        var reserve = new DiskReserve(folder.Seed);
        var usesReserve = database is not null && FileStamp.Of(database + "-shm").Length <= 0 && reserve.MakeRoom();
        var part = PartOf(file);
        try
        {
            using var progress = new ProgressLine(context, "Backup");
            using var connection = Open(database ?? ":memory:", SqliteOpenMode.ReadWrite);
            progress.Watch(() => database is null ? 0 : Progress(part, database));
            var files = FolderFiles.Read(folder, database ?? folder.SeedDatabase);
            Write(connection, files.Files, file);
            return files;
        }
        catch (SqliteException e) when (e.SqliteExtendedErrorCode == SQLitePCL.raw.SQLITE_IOERR_SHMSIZE)
        {
            throw new UserError($"can't read {database} because its disk is full: free 1 MiB on that disk and run the backup again", e);
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't back up {database ?? folder.Path} to {file}: {e.Message}; make room, or name another file", e);
        }
        finally
        {
            if (usesReserve)
            {
                reserve.Refill();
            }
        }
    }

    /// <summary>Writes a backup of what a connection sees, and of these files; it takes the place of one that is there.</summary>
    /// <exception cref="SqliteException">It can't be written; as <see cref="IOException"/> and
    /// <see cref="UnauthorizedAccessException"/>.</exception>
    public static void Write(SqliteConnection connection, IEnumerable<BackupEntry> files, string file)
    {
        var part = PartOf(file);
        try
        {
            File.Delete(part);

            // Made here, so that it never exists with wider rights than these: it holds keys.
            FileModes.WriteAtomically(part, [], FileModes.OwnerFile);

            // The copy inherits this mode. Setting it where it is already on writes to the source, which fails on a full disk.
            if (Text(connection, "PRAGMA auto_vacuum") != IncrementalVacuum)
            {
                HistoryDatabase.Execute(connection, "PRAGMA auto_vacuum = INCREMENTAL");
            }

            using (var command = connection.CreateCommand())
            {
                command.CommandText = "VACUUM INTO @file";
                command.Parameters.AddWithValue("@file", part);
                command.CommandTimeout = 0;
                command.ExecuteNonQuery();
            }

            AddFiles(files, part);
            using (var stream = new FileStream(part, FileMode.Open, FileAccess.ReadWrite))
            {
                stream.Flush(flushToDisk: true);
            }

            File.Move(part, file, overwrite: true);
        }
        finally
        {
            DeleteIfThere(part); // on a full disk most of all
        }
    }

    /// <summary>Restores files and database. What they replace is kept under another name. Returns a report in lines.</summary>
    /// <param name="database">The SQLite file, or null if the history is on a server. Then only the files are restored.</param>
    /// <exception cref="UserError">It is no backup, damaged, or of a newer version; nothing has changed.</exception>
    public static IReadOnlyList<string> Restore(DataFolder folder, string? database, string file, ProgramContext context)
    {
        var hasHistory = Verify(file, context);
        var target = database ?? folder.SeedDatabase;
        var part = PartOf(target);
        var timestamp = context.Time.GetUtcNow().ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
        try
        {
            folder.Create(folder.Seed);
            var files = new FolderRestore(folder, ReadFiles(file), timestamp);
            var restoresHistory = hasHistory && database is not null;
            if (restoresHistory)
            {
                CopyDatabase(file, part, context);
            }

            var said = files.Run(target).ToList();
            if ((restoresHistory || files.IsOtherInstallation) && File.Exists(target))
            {
                // The old database is never opened: it may be the damaged one. Its log belongs to it and moves with it.
                var aside = $"{target}.{FolderFiles.AsidePrefix}{timestamp}";
                foreach (var end in new[] { "-shm", "-wal", "" }.Where(end => File.Exists(target + end)))
                {
                    File.Move(target + end, aside + end);
                }

                said.Add($"The database that was there is {aside}");
            }

            if (restoresHistory)
            {
                File.Move(part, target);
                return [.. said, $"Restored {target}; start the seed"];
            }

            return
            [
                .. said,
                $"Restored the keys and settings in {folder.Path}",
                hasHistory
                    ? "The backup's history was not restored, because this seed uses PostgreSQL. Use pg_restore for that database"
                    : "The history is in PostgreSQL and not in this backup. Start the seed with a config that names that database",
            ];
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            throw new UserError($"can't restore {target} from {file}: {e.Message}; the old database is unchanged or beside it", e);
        }
        finally
        {
            DeleteIfThere(part);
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

    private static void DeleteIfThere(string path)
    {
        if (File.Exists(path))
        {
            File.Delete(path);
        }
    }

    /// <returns>Whether the backup contains a database.</returns>
    private static bool Verify(string file, ProgramContext context)
    {
        if (!File.Exists(file))
        {
            throw new UserError($"there is no file {file}: name one that Seed backup wrote");
        }

        try
        {
            using var progress = new ProgressLine(context, "Verify");
            using var connection = Open(file, SqliteOpenMode.ReadOnly);
            var hasHistory = Text(connection, "SELECT COUNT(*) FROM sqlite_master WHERE name IN ('journal', 'snapshot')") == "2";
            if (Text(connection, $"SELECT COUNT(*) FROM sqlite_master WHERE name = '{Table}'") != "1")
            {
                throw new UserError($"{file} is no backup of a seed: name one that Seed backup wrote");
            }

            if (Text(connection, "PRAGMA quick_check(1)") is var problem and not "ok")
            {
                throw new UserError($"{file} is damaged ({problem}): restore another backup");
            }

            // SQLite reads the missing end of a page as zeros.
            if (Text(connection, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size") is { } size
                && FileStamp.Of(file).Length < long.Parse(size, CultureInfo.InvariantCulture))
            {
                throw new UserError($"{file} is damaged (it is truncated): copy it again, or restore another backup");
            }

            HistoryDatabase.Sqlite(connection.ConnectionString).VersionOf(connection);
            return hasHistory;
        }
        catch (Exception e) when (e is SqliteException or InvalidDataException)
        {
            throw new UserError($"{file} can't be restored: {e.Message}", e);
        }
    }

    private static string PartOf(string file) => file + ".part";

    private static void AddFiles(IEnumerable<BackupEntry> files, string part)
    {
        using var connection = Open(part, SqliteOpenMode.ReadWrite);
        HistoryDatabase.Execute(connection, "PRAGMA journal_mode = DELETE");
        using var transaction = connection.BeginTransaction();
        HistoryDatabase.Execute(
            connection, $"CREATE TABLE {Table}(path TEXT NOT NULL PRIMARY KEY, mode INTEGER NOT NULL, data BLOB NOT NULL, sha256 BLOB)");
        foreach (var file in files)
        {
            using var insert = connection.CreateCommand();
            insert.CommandText = $"INSERT INTO {Table}(path, mode, data, sha256) VALUES (@path, @mode, @data, @sha256)";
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
        using var connection = Open(file, SqliteOpenMode.ReadOnly);
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT * FROM {Table} ORDER BY path";
        using var reader = command.ExecuteReader();
        var files = new List<BackupEntry>();
        while (reader.Read())
        {
            var kept = new BackupEntry(reader.GetString(0), reader.GetInt32(1), (byte[])reader.GetValue(2));

            // Older backups have no checksums. Without one, a damaged key would replace the intact key in the folder.
            if (reader.FieldCount > 3 && reader.GetValue(3) is byte[] checksum && !checksum.SequenceEqual(SHA256.HashData(kept.Data)))
            {
                throw new UserError($"{file} is damaged (wrong checksum of {kept.Path}): restore another backup");
            }

            files.Add(kept);
        }

        return files;
    }

    private static void CopyDatabase(string file, string part, ProgramContext context)
    {
        File.Delete(part);
        using (var progress = new ProgressLine(context, "Restore"))
        {
            progress.Watch(() => Progress(part, file));

            // File.Copy would keep the backup's mode, which may be read-only or readable by everyone.
            FileModes.WriteAtomically(part, [], FileModes.OwnerFile);
            using var source = File.OpenRead(file);
            using var copy = File.OpenWrite(part);
            source.CopyTo(copy);
            copy.Flush(flushToDisk: true);
        }

        using var connection = Open(part, SqliteOpenMode.ReadWrite);
        HistoryDatabase.Execute(connection, "PRAGMA secure_delete = ON"); // the keys must not stay in free pages
        HistoryDatabase.Execute(connection, $"DROP TABLE {Table}");
    }

    private static double Progress(string copy, string source) =>
        FileStamp.Of(copy).Length / (double)Math.Max(1, FileStamp.Of(source).Length);

    public static string? Text(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.CommandTimeout = 0;
        return Convert.ToString(command.ExecuteScalar(), CultureInfo.InvariantCulture);
    }
}
