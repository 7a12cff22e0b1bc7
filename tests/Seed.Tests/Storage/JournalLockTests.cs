using ClusterMonitor.Seed.Storage;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>Tests the journal with the production configuration under lock contention and after failures.</summary>
public sealed class JournalLockTests : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("journal-lock-").FullName);

    public void Dispose()
    {
        SqliteConnection.ClearAllPools();
        TempDirectory.Delete(_folder.Path);
    }

    [Fact]
    public async Task Recovery_succeeds_while_another_connection_holds_the_write_lock()
    {
        using var system = Start(out var database);
        Assert.Equal("read", await RecoverAsync(system, "a"));
        using (var writer = database.Open())
        {
            HistoryDatabase.Execute(writer, "BEGIN IMMEDIATE");
            Assert.Equal("read", await RecoverAsync(system, "b"));
            HistoryDatabase.Execute(writer, "ROLLBACK");
        }

        await system.Terminate().WaitAsync(WaitTimeout);
    }

    [Fact]
    public async Task Recovery_succeeds_immediately_after_many_failed_recoveries()
    {
        using var system = Start(out _);
        Assert.Equal("read", await RecoverAsync(system, "first"));

        TestJournal.Execute(_folder.SeedDatabaseFile, "ALTER TABLE snapshot RENAME TO away");
        Assert.All(await RecoverManyAsync(), error => Assert.Contains("no such table", error, StringComparison.Ordinal));

        TestJournal.Execute(_folder.SeedDatabaseFile, "ALTER TABLE away RENAME TO snapshot");
        Assert.All(await RecoverManyAsync(), result => Assert.Equal("read", result));
        await system.Terminate().WaitAsync(WaitTimeout);

        Task<string[]> RecoverManyAsync() => Task.WhenAll(Enumerable.Range(0, 30).Select(n => RecoverAsync(system, $"node-{n}")));
    }

    private ActorSystem Start(out HistoryDatabase database)
    {
        _folder.CreateSubdirectory(_folder.SeedDirectory);
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var config = ConfigurationFactory.ParseString("akka.actor.provider = local").WithFallback(AkkaConfig.ForSeed(settings, _folder));
        var system = ActorSystem.Create("journal-lock", ActorSystemFactory.CreateSetup(config));
        database = TestJournal.Prepare(system);
        return system;
    }

    private static Task<string> RecoverAsync(ActorSystem system, string id)
    {
        var completion = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.ActorOf(Props.Create(() => new RecoveryProbeActor(id, completion)));
        return completion.Task.WaitAsync(WaitTimeout);
    }

    private sealed class RecoveryProbeActor : ReceivePersistentActor
    {
        private readonly TaskCompletionSource<string> _completion;

        public RecoveryProbeActor(string id, TaskCompletionSource<string> completion)
        {
            PersistenceId = id;
            _completion = completion;
            Recover<RecoveryCompleted>(_ => completion.TrySetResult("read"));
        }

        public override string PersistenceId { get; }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) =>
            _completion.TrySetResult(DatabaseErrors.Describe(reason));
    }
}
