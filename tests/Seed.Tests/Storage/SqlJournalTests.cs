using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Storage.Journal;
using Microsoft.Data.Sqlite;

namespace ClusterMonitor.Seed.Tests.Storage;

/// <summary>Compares the journal with Akka.Persistence.Sql, because seeds of different releases can use the same database.</summary>
public sealed class SqlJournalTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();

    public void Dispose()
    {
        SqliteConnection.ClearAllPools();
        _folder.Dispose();
    }

    [Fact]
    public Task Both_journals_write_the_same_data_to_SQLite() => CompareAsync(CreateSqlite("a"), CreateSqlite("b"), """
        SELECT m.name || ' ' || c.name || ' ' || c.type || ' ' || c."notnull" || ' ' || c.pk
        FROM sqlite_master m, pragma_table_info(m.name) c
        UNION ALL SELECT i.name || ' ' || i."unique" || ' ' || c.seqno || ' ' || c.name
        FROM sqlite_master m, pragma_index_list(m.name) i, pragma_index_info(i.name) c ORDER BY 1
        """);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Both_journals_write_the_same_data_to_PostgreSQL()
    {
        using var first = new PostgresSchema();
        using var second = new PostgresSchema();
        await CompareAsync(new("PostgreSQL.15", first.ConnectionString), new("PostgreSQL.15", second.ConnectionString), """
            SELECT concat_ws(' ', table_name, column_name, ordinal_position, data_type, is_nullable, identity_generation)
            FROM information_schema.columns WHERE table_schema = current_schema()
            UNION ALL SELECT replace(indexdef, current_schema(), '') FROM pg_indexes WHERE schemaname = current_schema() ORDER BY 1
            """);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Conflict_fails_only_its_own_write_and_recovery_waits_for_pending_writes()
    {
        using var server = new PostgresSchema();
        using var system = Start(new("PostgreSQL.15", server.ConnectionString), useLibrary: false);
        var journal = JournalDatabase.Get(system);
        await Write("a", 1);
        using var other = HistoryDatabase.CreatePostgres(server.ConnectionString + ";Pooling=false").Open();
        HistoryDatabase.Execute(other, "BEGIN; LOCK snapshot IN EXCLUSIVE MODE");

        // These writes form at most two transactions, so at least one of the conflicts shares its transaction with a valid write.
        Task[] conflicts = [Write("a", 1), Write("a", 1)];
        Task[] valid = [Write("b", 1), Write("b", 2)];
        conflicts = [.. conflicts, Write("a", 1)];
        var count = 0L;
        var read = journal.ReadAsync(
            "b", new("SELECT COUNT(*) FROM snapshot WHERE persistence_id = 'b'"), row => count = row.GetInt64(0), default);
        HistoryDatabase.Execute(other, "COMMIT");

        await Task.WhenAll([.. valid, read]).WaitAsync(Timeout);
        Assert.Equal(2, count);
        foreach (var conflict in conflicts)
        {
            Assert.True(DatabaseErrors.IsConcurrentWriteError(await Assert.ThrowsAnyAsync<Exception>(() => conflict)));
        }

        await system.Terminate().WaitAsync(Timeout);

        Task Write(string id, long sequenceNr) =>
            journal.WriteAsync(id, [new("INSERT INTO snapshot VALUES ($1, $2, 0)", id, sequenceNr)], default);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Locked_snapshot_table_and_missing_optional_index_do_not_block_events()
    {
        using var server = new PostgresSchema();
        var database = new Database("PostgreSQL.15", server.ConnectionString);
        await RunAsync(database, useLibrary: false);
        server.Execute("DROP INDEX snapshot_created_idx");
        using var other = HistoryDatabase.CreatePostgres(server.ConnectionString + ";Pooling=false").Open();
        HistoryDatabase.Execute(other, "BEGIN; LOCK snapshot IN EXCLUSIVE MODE");
        using var system = Start(database, useLibrary: false);
        var actor = system.ActorOf(Props.Create(() => new RecordingActor()));

        var snapshot = actor.Ask<string>(new Snapshot(), Timeout);
        Assert.Equal("persisted", await actor.Ask<string>(Event(1), Timeout));
        Assert.Equal("persisted", await actor.Ask<string>(Event(2), Timeout));
        HistoryDatabase.Execute(other, "COMMIT");

        Assert.Equal(nameof(SaveSnapshotSuccess), await snapshot);
        await system.Terminate().WaitAsync(Timeout);
    }

    [Fact]
    public async Task Events_of_a_writer_that_returns_are_replayed()
    {
        var database = CreateSqlite("a");
        await RunAsync(database, useLibrary: false, Event(1), Event(2), Event(3));
        TestJournal.Execute(_folder.File("a.db"), "UPDATE journal SET writer_uuid = sequence_number % 2");

        Assert.Equal("1 2 3 at 3", await RunAsync(database, useLibrary: false));
    }

    [Fact]
    public async Task Failed_and_canceled_writes_store_nothing()
    {
        using var system = Start(CreateSqlite("a"), useLibrary: false);
        var journal = JournalDatabase.Get(system);
        var insert = new SqlStatement("INSERT INTO snapshot(persistence_id, sequence_number, created) VALUES ('a', $1, 0)", 1L);

        await Assert.ThrowsAsync<SqliteException>(() => journal.WriteAsync("a", [insert, insert], default));
        await Assert.ThrowsAsync<TaskCanceledException>(() => journal.WriteAsync("a", [insert], new CancellationToken(canceled: true)));

        await journal.WriteAsync("a", [insert], default).WaitAsync(Timeout);
        await system.Terminate().WaitAsync(Timeout);
    }

    private static async Task CompareAsync(Database first, Database second, string schemaSql)
    {
        object[][] sessions =
        [
            [Event(1), Event(2), Event(3), new Snapshot(), Event(4)],
            [new Snapshot(), new Snapshot(), new Delete(2), Event(5)],
            [new Delete(1), new Delete(5), new DeleteOldSnapshots()],
            [Event(6), new Delete(long.MaxValue)],
            [Event(7)],
            [],
        ];
        string[] expected =
            ["at 0", "snapshot 3 4 at 4", "snapshot 4 5 at 5", "snapshot 4 at 5", "snapshot 4 at 6", "snapshot 4 7 at 7"];
        foreach (var (index, commands) in sessions.Index())
        {
            // Each journal continues from the data that the other one wrote.
            Assert.Equal(expected[index], await RunAsync(first, useLibrary: index % 2 == 0, commands));
            Assert.Equal(expected[index], await RunAsync(second, useLibrary: index % 2 == 1, commands));
            foreach (var sql in new[]
            {
                schemaSql,
                "SELECT sequence_number || ' ' || deleted || ' ' || length(message) || manifest || identifier FROM journal ORDER BY 1",
                "SELECT sequence_number || ' ' || length(snapshot) || manifest || serializer_id FROM snapshot ORDER BY 1",
                "SELECT created / 100000000000000000 FROM journal UNION SELECT created / 100000000000000000 FROM snapshot",
            })
            {
                Assert.NotEmpty(first.Query(sql));
                Assert.Equal(first.Query(sql), second.Query(sql));
            }
        }
    }

    /// <summary>Recovers an actor in a new actor system, runs the commands and returns what was recovered.</summary>
    private static async Task<string> RunAsync(Database database, bool useLibrary, params object[] commands)
    {
        using var system = Start(database, useLibrary);
        var actor = system.ActorOf(Props.Create(() => new RecordingActor()));
        var recovered = await actor.Ask<string>("recovered", Timeout);
        foreach (var command in commands)
        {
            Assert.DoesNotContain("Failure", await actor.Ask<string>(command, Timeout), StringComparison.Ordinal);
        }

        await system.Terminate().WaitAsync(Timeout);
        return recovered;
    }

    private static ActorSystem Start(Database database, bool useLibrary) => ActorSystem.Create(
        "journal",
        TestJournal.CreateSetup(database.Provider, database.Connection, !useLibrary ? "" : $$"""
            akka.persistence {
              journal.sql.class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql"
              snapshot-store.sql {
                class = "Akka.Persistence.Sql.Snapshot.SqlSnapshotStore, Akka.Persistence.Sql"
                connection-string = "{{database.Connection}}"
                provider-name = "{{database.Provider}}"
              }
            }
            """));

    private static SchemaStored Event(long number) => new() { TimeMs = number };

    private Database CreateSqlite(string name) => new("SQLite.MS", $"Data Source={_folder.File(name + ".db")}");

    private sealed record Database(string Provider, string Connection)
    {
        public List<string> Query(string sql)
        {
            using var connection =
                (Provider == "SQLite.MS" ? HistoryDatabase.CreateSqlite(Connection) : HistoryDatabase.CreatePostgres(Connection)).Open();
            return HistoryDatabase.QueryStrings(connection, sql);
        }
    }

    private sealed record Snapshot;

    private sealed record Delete(long SequenceNr);

    private sealed record DeleteOldSnapshots;

    private sealed class RecordingActor : ReceivePersistentActor
    {
        private IActorRef _replyTo = ActorRefs.Nobody;

        public RecordingActor()
        {
            var recovered = "";
            Recover<SnapshotOffer>(offer => recovered += $"snapshot {((SchemaStored)offer.Snapshot).TimeMs} ");
            Recover<SchemaStored>(e => recovered += $"{e.TimeMs} ");
            Command<string>(_ => Sender.Tell($"{recovered}at {LastSequenceNr}"));
            Command<SchemaStored>(e => Persist(e, _ => Sender.Tell("persisted")));
            Command<Snapshot>(_ => Run(() => SaveSnapshot(Event(LastSequenceNr))));
            Command<Delete>(delete => Run(() => DeleteMessages(delete.SequenceNr)));
            Command<DeleteOldSnapshots>(_ => Run(() => DeleteSnapshots(new SnapshotSelectionCriteria(3))));
            CommandAny(response => _replyTo.Tell(response.GetType().Name));
        }

        public override string PersistenceId => "recording";

        private void Run(Action operation)
        {
            _replyTo = Sender;
            operation();
        }
    }
}
