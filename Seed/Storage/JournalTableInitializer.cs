namespace ClusterMonitor.Seed.Storage;

/// <summary>Initializes the PostgreSQL journal and snapshot tables, which the Akka.Persistence plugin creates on first use.</summary>
internal static class JournalTableInitializer
{
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Creates the tables if they do not exist.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    /// <exception cref="UserError">The tables could not be created.</exception>
    public static async Task EnsureCreatedAsync(ActorSystem system, HistoryDatabase database, TimeProvider clock)
    {
        using var schemaLock = database.AcquireSchemaLock();
        if (database.HasJournal())
        {
            // Auto-initialization runs ALTER TABLE, which would wait for a running pg_dump and block writes from all seeds.
            if (IsSchemaComplete(database))
            {
                system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString(
                    "akka.persistence { journal.sql.auto-initialize = off, snapshot-store.sql.auto-initialize = off }"));
            }

            return;
        }

        var persistence = Persistence.Instance.Apply(system);
        persistence.JournalFor("");
        persistence.SnapshotStoreFor("");
        for (var startTimestamp = clock.GetTimestamp(); !database.HasJournal();)
        {
            if (clock.GetElapsedTime(startTimestamp) > CreationTimeout)
            {
                throw new UserError(
                    "failed to create the journal tables in PostgreSQL; check that the database user has permission to create tables");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), clock).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Checks for the tags table and the unique constraint that rejects concurrent writers. Either may be missing if the first startup was
    /// interrupted.
    /// </summary>
    private static bool IsSchemaComplete(HistoryDatabase database)
    {
        using var connection = database.Open();
        return HistoryDatabase.QueryInt64(
            connection,
            "SELECT COUNT(to_regclass('tags')) FROM pg_constraint WHERE conrelid = to_regclass('journal') AND contype = 'u'") > 0;
    }
}
