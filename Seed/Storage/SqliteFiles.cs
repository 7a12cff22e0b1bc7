namespace ClusterMonitor.Seed.Storage;

/// <summary>
/// Moves and deletes an SQLite database together with its write-ahead log, shared-memory file and rollback journal. SQLite applies a log or
/// journal to any database that has the matching name. See https://www.sqlite.org/howtocorrupt.html, section 1.4.
/// </summary>
internal static class SqliteFiles
{
    // The database comes last, so that an interrupted operation never leaves a side file without it.
    private static readonly string[] Suffixes = ["-shm", "-wal", "-journal", ""];

    /// <summary>Determines whether the database or any of its side files exists.</summary>
    public static bool AnyExists(string database) => Suffixes.Any(suffix => PathProbe.FileExists(database + suffix));

    /// <summary>Moves the files that exist, without opening them, and replaces all files of the destination.</summary>
    public static void Move(string database, string destination)
    {
        foreach (var suffix in Suffixes)
        {
            if (PathProbe.FileExists(database + suffix))
            {
                FileModes.Move(database + suffix, destination + suffix);
            }
            else
            {
                File.Delete(destination + suffix);
            }
        }
    }

    public static void Delete(string database)
    {
        foreach (var suffix in Suffixes.Where(suffix => PathProbe.FileExists(database + suffix)))
        {
            File.Delete(database + suffix);
        }
    }
}
