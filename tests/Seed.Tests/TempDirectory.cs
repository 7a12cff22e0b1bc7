namespace ClusterMonitor.Seed.Tests;

internal static class TempDirectory
{
    /// <summary>
    /// Deletes the data of stopped actors. The directory is renamed first, because a read that is still queued on another thread would
    /// recreate SQLite's files during the deletion.
    /// </summary>
    public static void Delete(string path)
    {
        Directory.Move(path, path + ".deleted");
        Directory.Delete(path + ".deleted", recursive: true);
    }
}
