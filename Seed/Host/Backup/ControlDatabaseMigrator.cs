using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Host.Backup;

/// <summary>
/// Moves <c>config.db</c> into the shared database. Entries are merged by revision and audit entries by ID, so the migration can be
/// repeated after an interruption and each standby seed can contribute its own file.
/// </summary>
internal static class ControlDatabaseMigrator
{
    /// <summary>Keeps transactions short, because they block writes by seeds that already use the target database.</summary>
    private const int BatchSize = 500;

    /// <returns>The new path of the file, or null if there was nothing to move.</returns>
    /// <exception cref="UserError">A database cannot be accessed, or the file cannot be renamed. The source is unchanged.</exception>
    public static string? Run(DataFolder folder, ControlDatabase target, ClockMonitor time)
    {
        if (!PathProbe.FileExists(folder.ConfigDatabaseFile))
        {
            return null;
        }

        var source = ControlDatabase.CreateSqlite(folder.ConfigDatabaseFile);
        var store = new ConfigStore(target, time);
        store.Refresh();
        foreach (var batch in new ConfigStore(source, time).Refresh().EntriesAndTombstones.Chunk(BatchSize))
        {
            store.Merge(batch, completesSync: false);
            store.Flush();
        }

        var sourceLog = new AuditStore(source);
        var targetLog = new AuditStore(target);
        for (var batch = sourceLog.ReadAfter(new AuditPosition()); batch.Entries.Count > 0; batch = sourceLog.ReadAfter(batch.End))
        {
            targetLog.Append(batch.Entries);
        }

        var movedPath = folder.ConfigDatabaseFile + ".moved";
        try
        {
            new ControlDatabaseBackup(folder).MoveTo(movedPath);
            return movedPath;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(folder.ConfigDatabaseFile, "rename", e);
        }
    }
}
