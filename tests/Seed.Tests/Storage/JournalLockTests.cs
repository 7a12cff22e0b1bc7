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
        SqlitePools.Clear(_folder.SeedDatabaseFile);
        TemporaryFolder.Delete(_folder.Path);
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
    public async Task A_write_fails_after_its_timeout_while_another_connection_holds_the_lock()
    {
        using var system = Start(out var database);
        using (var holder = database.Open())
        using (var waiter = database.Open())
        {
            HistoryDatabase.Execute(holder, "BEGIN IMMEDIATE");
            using var command = waiter.CreateCommand();
            command.CommandText = "BEGIN IMMEDIATE";
            command.CommandTimeout = 1;
            var error = await Assert.ThrowsAsync<SqliteException>(() => Task.Run(command.ExecuteNonQuery).WaitAsync(WaitTimeout));
            Assert.Equal(SQLitePCL.raw.SQLITE_BUSY, error.SqliteErrorCode);
            HistoryDatabase.Execute(holder, "ROLLBACK");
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

    [Fact]
    public async Task Concurrent_writes_share_transactions()
    {
        const int WriterCount = 300;
        const int PageBytes = 4096;

        // A commit writes at least one page of the table and of each of its three indexes.
        const int MinPagesPerCommit = 4;
        using var system = Start(out var database);
        var writers = Enumerable.Range(0, WriterCount).Select(n => system.ActorOf(Props.Create(() => new WriterActor(n)))).ToList();
        await Task.WhenAll(writers.Select(writer => writer.Ask<Done>(Done.Instance, WaitTimeout)));

        // The write-ahead log is not reset while a read transaction is open.
        using var reader = database.Open();
        HistoryDatabase.Execute(reader, "BEGIN");
        Assert.Equal(0, HistoryDatabase.QueryInt64(reader, "SELECT COUNT(*) FROM journal"));
        await Task.WhenAll(writers.Select(writer => writer.Ask<Done>(new SchemaStored { TimeMs = 1 }, WaitTimeout)));

        var writtenPages = new FileInfo(_folder.SeedDatabaseFile + "-wal").Length / PageBytes;
        Assert.InRange(writtenPages, 1, (MinPagesPerCommit * WriterCount) - 1);
        HistoryDatabase.Execute(reader, "ROLLBACK");
        await system.Terminate().WaitAsync(WaitTimeout);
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

    private sealed class WriterActor : ReceivePersistentActor
    {
        public WriterActor(int number)
        {
            PersistenceId = $"writer-{number}";
            Command<Done>(done => Sender.Tell(done));
            Command<SchemaStored>(e => Persist(e, _ => Sender.Tell(Done.Instance)));
        }

        public override string PersistenceId { get; }
    }
}
