using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>The journal with the seed's own settings while others use its file, and after it has failed.</summary>
public sealed class JournalLockTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("journal-lock-").FullName);

    public void Dispose()
    {
        SqliteConnection.ClearAllPools();
        Directory.Delete(_folder.Path, recursive: true);
    }

    [Fact]
    public async Task It_is_read_while_another_program_writes()
    {
        using var system = Start(out var database);

        // The first one has the tables made.
        Assert.Equal("read", await Recover(system, "a"));
        using (var writer = database.Open())
        {
            HistoryDatabase.Execute(writer, "BEGIN IMMEDIATE");
            Assert.Equal("read", await Recover(system, "b"));
            HistoryDatabase.Execute(writer, "ROLLBACK");
        }

        await system.Terminate().WaitAsync(Patience);
    }

    [Fact]
    public async Task All_actors_recover_at_once_after_many_have_failed()
    {
        using var system = Start(out _);
        Assert.Equal("read", await Recover(system, "first"));

        TestJournal.Execute(_folder.SeedDatabase, "ALTER TABLE snapshot RENAME TO away");
        Assert.All(await RecoverMany(), why => Assert.Contains("no such table", why, StringComparison.Ordinal));

        TestJournal.Execute(_folder.SeedDatabase, "ALTER TABLE away RENAME TO snapshot");
        Assert.All(await RecoverMany(), result => Assert.Equal("read", result));
        await system.Terminate().WaitAsync(Patience);

        Task<string[]> RecoverMany() => Task.WhenAll(Enumerable.Range(0, 30).Select(n => Recover(system, $"node-{n}")));
    }

    private ActorSystem Start(out HistoryDatabase database)
    {
        _folder.Create(_folder.Seed);
        database = HistoryDatabase.Sqlite($"Data Source={_folder.SeedDatabase};Pooling=false");
        database.Claim(_ => { });
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var config = ConfigurationFactory.ParseString("akka.actor.provider = local").WithFallback(AkkaConfig.ForSeed(settings, _folder));
        return ActorSystem.Create("journal-lock", MonitorSystem.Setup(config));
    }

    private static Task<string> Recover(ActorSystem system, string id)
    {
        var told = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.ActorOf(Props.Create(() => new Reader(id, told)));
        return told.Task.WaitAsync(Patience);
    }

    private sealed class Reader : ReceivePersistentActor
    {
        private readonly TaskCompletionSource<string> _told;

        public Reader(string id, TaskCompletionSource<string> told)
        {
            PersistenceId = id;
            _told = told;
            Recover<RecoveryCompleted>(_ => told.TrySetResult("read"));
        }

        public override string PersistenceId { get; }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) =>
            _told.TrySetResult(DatabaseErrors.Explain(reason));
    }
}
