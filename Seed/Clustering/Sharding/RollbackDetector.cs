using System.Data.Common;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Clustering.Sharding;

/// <summary>
/// Detects that a PostgreSQL database has lost committed writes, because it was restored or has failed over to a lagging replica. Each seed
/// increments a counter in the database, which only a rollback can set back.
/// </summary>
internal sealed class RollbackDetector(DatabaseMetadataStore metadata, string seedName, ActorSystem system, SeedProblemRegistry problems)
{
    private const string Warning = "the database was restored or has failed over to a lagging replica; the availability and alert "
        + "history is written again from memory, but the samples since the restore point are lost";

    private static readonly TimeSpan WarningLifetime = TimeSpan.FromHours(1);

    private long _lastCount;

    /// <summary>Reports a rollback since the previous call, and returns true if there was one.</summary>
    /// <exception cref="DbException">The database is unavailable.</exception>
    public bool Poll()
    {
        var count = metadata.Increment($"heartbeat {seedName}");
        var isRolledBack = count <= _lastCount;
        _lastCount = count;
        if (isRolledBack)
        {
            system.Log.Warning("Detected a rollback: {Detail}", Warning);
            system.EventStream.Publish(new JournalRolledBack());
            problems.Set(SeedProblemKind.General, "database rollback", Warning, WarningLifetime);
        }

        return isRolledBack;
    }
}
