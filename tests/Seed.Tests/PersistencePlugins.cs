namespace ClusterMonitor.Seed.Tests;

/// <summary>Verifies the persistence plugins that the design requires. See docs/dev/architecture.md.</summary>
internal static class PersistencePlugins
{
    /// <summary>Inspects every running plugin, because a persistent actor can select a plugin other than the default.</summary>
    public static async Task AssertLibraryIsUsedAsync(ActorSystem system)
    {
        var guardian = (ActorRefWithCell)await system.ActorSelection("/system").ResolveOne(TimeSpan.FromSeconds(60));
        var plugins = guardian.Children
            .Select(child => ((ActorRefWithCell)child).Underlying.Props.Type)
            .Where(type => type.IsAssignableTo(typeof(Akka.Persistence.Journal.WriteJournalBase))
                || type.IsAssignableTo(typeof(Akka.Persistence.Snapshot.SnapshotStore)))
            .Select(type => $"{type.Name}, {type.Assembly.GetName().Name}")
            .Order(StringComparer.Ordinal);
        Assert.Equal(["SqlSnapshotStore, Akka.Persistence.Sql", "SqlWriteJournal, Akka.Persistence.Sql"], plugins);
    }
}
