using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Configures the SQLite database file before its tables are created. Enables write-ahead logging so that readers and the writer do not
/// block each other, and incremental auto_vacuum so that deleted history releases disk space. Both settings persist in the file.
/// </summary>
internal static class SqliteFileInitializer
{
    /// <summary>Creates the database if it is missing or empty, or converts an existing database to the required settings.</summary>
    /// <param name="path">The database file, which must not have any other writers.</param>
    /// <param name="log">Receives messages about long-running or skipped steps.</param>
    /// <exception cref="SqliteException">The file cannot be opened or written, or is not a database.</exception>
    public static void Initialize(string path, Action<string> log)
    {
        using var connection = new SqliteConnection(
            new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = 5 }.ToString());
        connection.Open();
        FileModes.InheritOwner(path);
        var autoVacuumMode = HistoryDatabase.QueryInt64(connection, "PRAGMA auto_vacuum");
        if (HistoryDatabase.QueryInt64(connection, "PRAGMA page_count") == 0)
        {
            // auto_vacuum must be set before the first write.
            HistoryDatabase.Execute(connection, "PRAGMA auto_vacuum = INCREMENTAL");
        }
        else if (autoVacuumMode == 0)
        {
            EnableAutoVacuum(connection, path, log);
        }

        HistoryDatabase.Execute(connection, "PRAGMA journal_mode = WAL");
    }

    /// <summary>
    /// Enables auto_vacuum on an existing database, which requires rewriting the file. See https://www.sqlite.org/lang_vacuum.html.
    /// </summary>
    private static void EnableAutoVacuum(SqliteConnection connection, string path, Action<string> log)
    {
        // VACUUM needs space for a temporary copy and for the rollback journal.
        var bytes = FileStamp.FromPath(path).Length;
        var requiredBytes = 2 * bytes;
        var freeBytes = DiskSpace.Read(Path.GetDirectoryName(Path.GetFullPath(path))!).Available;
        if (freeBytes < requiredBytes)
        {
            log(
                $"Cannot enable auto-vacuum for {path}: {FormatMebibytes(requiredBytes)} of free disk space is required, but only "
                    + $"{FormatMebibytes(freeBytes)} is available; deleted history will not release disk space");
            return;
        }

        log($"Rewriting {path} ({FormatMebibytes(bytes)}) once to enable auto-vacuum");
        try
        {
            HistoryDatabase.Execute(connection, "PRAGMA auto_vacuum = INCREMENTAL");
            using var command = connection.CreateCommand();
            command.CommandText = "VACUUM";
            command.CommandTimeout = 0;
            command.ExecuteNonQuery();
        }
        catch (SqliteException e)
        {
            log($"Failed to enable auto-vacuum for {path}; continuing without it: {DatabaseErrors.Describe(e)}");
        }
    }

    private static string FormatMebibytes(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:0.0} MiB");
}
