namespace ClusterMonitor.Seed.Nodes.Archive;

/// <summary>The tables of journal and snapshots on a server, which Akka's plug-in makes when it is first used.</summary>
internal static class JournalTables
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>Has them made, if they are not there.</summary>
    /// <exception cref="System.Data.Common.DbException">The database can't be used now.</exception>
    /// <exception cref="UserError">They could not be made.</exception>
    public static async Task MakeAsync(ActorSystem system, HistoryDatabase database, TimeProvider clock)
    {
        using var others = database.HoldTables();
        if (database.HasJournal())
        {
            // The plug-in would alter the table again: that waits for a running pg_dump, and the writes of all seeds wait behind it.
            if (IsComplete(database))
            {
                system.Settings.InjectTopLevelFallback(ConfigurationFactory.ParseString(
                    "akka.persistence { journal.sql.auto-initialize = off, snapshot-store.sql.auto-initialize = off }"));
            }

            return;
        }

        var persistence = Persistence.Instance.Apply(system);
        persistence.JournalFor("");
        persistence.SnapshotStoreFor("");
        for (var began = clock.GetTimestamp(); !database.HasJournal();)
        {
            if (clock.GetElapsedTime(began) > Patience)
            {
                throw new UserError(
                    "the tables of the journal can't be made in the PostgreSQL database: may its user create tables there?");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), clock).ConfigureAwait(false);
        }
    }

    /// <summary>A seed that is killed at its first start may leave out the tags, or the constraint that refuses a second writer.</summary>
    private static bool IsComplete(HistoryDatabase database)
    {
        using var connection = database.Open();
        return HistoryDatabase.Number(
            connection,
            "SELECT COUNT(to_regclass('tags')) FROM pg_constraint WHERE conrelid = to_regclass('journal') AND contype = 'u'") > 0;
    }
}
