using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>
/// The SQLite file of journal and archive, set up before its tables are made: a write-ahead log, so that readers and the
/// writer don't block each other, and incremental auto_vacuum, so that deleted history frees its space. Both settings stay in the
/// file.
/// </summary>
internal static class DatabaseFile
{
    /// <summary>Makes the file if it is missing or empty, and brings one that lacks something into this form once.</summary>
    /// <param name="path">The file; nobody else may be writing to it.</param>
    /// <param name="note">Told in a line what takes long, and what can't be done now.</param>
    /// <exception cref="SqliteException">It can't be opened or written now, or is no database.</exception>
    public static void Prepare(string path, Action<string> note)
    {
        using var connection = new SqliteConnection(
            new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = 5 }.ToString());
        connection.Open();
        var vacuum = HistoryDatabase.Number(connection, "PRAGMA auto_vacuum");
        if (HistoryDatabase.Number(connection, "PRAGMA page_count") == 0)
        {
            // In this order: the first write fixes auto_vacuum.
            HistoryDatabase.Execute(connection, "PRAGMA auto_vacuum = INCREMENTAL");
        }
        else if (vacuum == 0)
        {
            Convert(connection, path, note);
        }

        HistoryDatabase.Execute(connection, "PRAGMA journal_mode = WAL");
    }

    /// <summary>Rewrites the whole file: only that turns auto_vacuum on. https://www.sqlite.org/lang_vacuum.html</summary>
    private static void Convert(SqliteConnection connection, string path, Action<string> note)
    {
        // The copy that it makes, and the log by which it can be undone.
        var bytes = FileStamp.Of(path).Length;
        var needed = 2 * bytes;
        var free = new DriveInfo(path).AvailableFreeSpace;
        if (free < needed)
        {
            note(
                $"{path} does not give back the space of deleted history, as that takes {Mebibytes(needed)} free on its disk once, and "
                    + $"{Mebibytes(free)} are: it is used as it is");
            return;
        }

        note($"{path} ({Mebibytes(bytes)}) is rewritten once, so that deleted history frees its space");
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
            note($"that failed, and {path} is used as it was: {DatabaseErrors.Explain(e)}");
        }
    }

    private static string Mebibytes(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:0.0} MiB");
}
