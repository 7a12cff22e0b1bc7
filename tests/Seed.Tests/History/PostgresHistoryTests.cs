using System.Diagnostics;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;
using Npgsql;

namespace ClusterMonitor.Seed.Tests.History;

/// <summary>Tests the journal and archive on PostgreSQL, which uses the same SQL statements as SQLite.</summary>
public sealed class PostgresHistoryTests
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(20);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Archives_reads_and_deletes_history()
    {
        using var postgres = new PostgresSchema();
        using var harness = new NodeRegistryHarness(postgres);
        harness.Ingest(harness.ConnectAgent(), last: 500);
        var before = await harness.QueryAllTiersAsync();
        Assert.NotEmpty(before);

        harness.Clock.Advance(TimeSpan.FromDays(1));
        var warnings = new List<string>();
        var settings = new ArchiveSettings(() => new ArchiveRetention(TimeSpan.FromDays(2), TimeSpan.FromDays(30), TimeSpan.FromDays(730)))
        {
            PollInterval = TimeSpan.FromMilliseconds(50),
        };
        var (nodes, fleet, history, clock) = (harness.Registry, harness.Fleet.Ref, harness.OpenHistory(warnings.Add), harness.Clock);
        var compactor = harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes, fleet, history, new ClockMonitor(clock), harness.Problems)));
        await NodeRegistryHarness.WaitUntilAsync(() => harness.QueryScalar("SELECT COUNT(*) FROM history_row") > 0
            && harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE NOT deleted AND manifest = 'j8'") == 0);
        Assert.Equal(before, await harness.QueryAllTiersAsync());
        Assert.True(harness.Fleet.FishForMessage<HistorySizeReport>(_ => true, WaitTimeout).Bytes > 0);

        // As in production, the registry is notified first so that the node's history is not requested again.
        harness.Registry.Tell(new NodeRemoved("n1"));
        await NodeRegistryHarness.WaitUntilAsync(async () => (await harness.AskAsync<NodeIdsResponse>(new GetNodeIds())).Ids.Count == 0);
        compactor.Tell(new NodeRemoved("n1"));
        await NodeRegistryHarness.WaitUntilAsync(
            () => ((string[])["row", "schema", "node"]).All(table => harness.QueryScalar($"SELECT COUNT(*) FROM history_{table}") == 0));
        Assert.Empty(warnings);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void Migrates_the_previous_format_only_after_its_last_seed_has_stopped()
    {
        using var postgres = new PostgresSchema();
        using var harness = new NodeRegistryHarness(postgres);
        harness.Ingest(harness.ConnectAgent(), last: 1);
        harness.OpenHistory(Assert.Fail).Open().Dispose();
        var database = HistoryDatabase.CreatePostgres(postgres.ConnectionString);
        new SeedTable(database).Register(new StoredSeed("a", "a:1", 1));
        harness.Execute(
            """
            DROP TABLE history_schema_ref;
            UPDATE history_meta SET value = '1';
            INSERT INTO seed_member(address, name, uid, heard) VALUES ('b:1', 'b', 2, clock_timestamp());
            """);

        var error = Assert.Throws<InvalidDataException>(() => database.ValidateAndInitialize(Assert.Fail));
        Assert.Contains("stop all seeds", error.Message, StringComparison.Ordinal);

        harness.Execute("DELETE FROM seed_member WHERE name = 'b'");
        database.ValidateAndInitialize(Assert.Fail);
        var reference = new SchemaReference(NodeTestData.Schema, ArchiveTier.Hours, 0, 1);
        new ArchiveWriter(database).Write(new ArchiveChange("n1", 0) { Schemas = { reference } });
        Assert.Equal(HistoryDatabase.SchemaVersion, harness.QueryScalar("SELECT value::bigint FROM history_meta"));
        Assert.Equal(1, harness.QueryScalar("SELECT COUNT(*) FROM history_schema_ref"));
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName + " pgbouncer root")]
    public async Task Reads_history_through_PgBouncer_in_transaction_mode()
    {
        using var postgres = new PostgresSchema();
        using var folder = new TemporaryFolder();
        using var harness = new NodeRegistryHarness(postgres);
        harness.Ingest(harness.ConnectAgent(), last: 10);
        var server = new NpgsqlConnectionStringBuilder(postgres.ConnectionString);
        var password = server.Password is null ? "" : $"password={server.Password}";

        // The reset query has the effect of a different server connection for each transaction.
        await File.WriteAllTextAsync(folder.File("pool.ini"), $"""
            [databases]
            * = host={server.Host} port={server.Port} user={server.Username} {password} connect_query='SET search_path={server.SearchPath}'
            [pgbouncer]
            unix_socket_dir = @{server.SearchPath}
            auth_type = any
            pool_mode = transaction
            server_reset_query = DEALLOCATE ALL
            server_reset_query_always = 1
            """);
        using var pooler = Process.Start(FactRequiresAttribute.FindExecutable("pgbouncer")!, ["-qu", "nobody", folder.File("pool.ini")]);
        try
        {
            await NodeRegistryHarness.WaitUntilAsync(() => File.ReadAllText("/proc/net/unix").Contains($"@{server.SearchPath}/"));
            var database = HistoryDatabase.CreatePostgres($"Host=@{server.SearchPath};Port=6432;Username=any;Database={server.Database}");
            var history = new SqlHistoryStore(database, Assert.Fail);
            for (var i = 0; i < 2; i++)
            {
                using var session = history.Open();
                Assert.Equal(0, session.GetCompactedSequenceNr("n1"));
            }
        }
        finally
        {
            pooler.Kill();
        }
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Instant_reads_match_across_the_journal_indexed_rows_and_unindexed_rows()
    {
        using var postgres = new PostgresSchema();
        using var harness = new NodeRegistryHarness(postgres);
        harness.Ingest(harness.ConnectAgent(), last: 400);
        var warnings = new List<string>();
        var (nodes, history, clock) = (harness.Registry, harness.OpenHistory(warnings.Add), harness.Clock);
        long[] seconds = [-1, 0, 1, 59, 60, 61, 1_830, 3_599, 3_600, 3_630, 3_999, 5_000];
        var expected = new List<string>();
        foreach (var timeMs in seconds.Select(s => NodeTestData.T0 + (s * 1000)))
        {
            var context = await harness.AskAsync<HistoryContext>(
                new GetHistoryContext("n1", timeMs - PointInTimeReader.LookbackMs, timeMs + 1));
            using var session = history.Open();
            expected.Add(Format(new PointInTimeReader(warnings.Add).Read(session, context, timeMs, CancellationToken.None)));
        }

        Assert.Equal(10, expected.Count(text => text.Length > 0));
        Assert.Equal(expected, await ReadInstantsAsync());

        clock.Advance(TimeSpan.FromDays(1));
        var settings = new ArchiveSettings(() => new ArchiveRetention(TimeSpan.FromDays(2), TimeSpan.FromDays(30), TimeSpan.FromDays(730)))
        {
            PollInterval = TimeSpan.FromMilliseconds(50),
        };
        harness.Kit.Sys.ActorOf(
            Props.Create(() => new Compactor(settings, nodes, ActorRefs.Nobody, history, new ClockMonitor(clock), harness.Problems)));
        await NodeRegistryHarness.WaitUntilAsync(
            () => harness.QueryScalar("SELECT COUNT(*) FROM journal WHERE NOT deleted AND manifest = 'j8'") == 0);
        // Tag of protobuf field 4.
        Assert.Equal(2, harness.QueryScalar("SELECT COUNT(*) FROM history_row WHERE tier = 0 AND get_byte(data, 0) = 34"));
        Assert.Equal(expected, await ReadInstantsAsync());

        harness.Execute("UPDATE history_row SET data = substring(data FROM get_byte(data, 1) + 3) WHERE tier = 0");
        Assert.Equal(expected, await ReadInstantsAsync());
        Assert.Empty(warnings);

        static string Format(HistoricalNodeSummary? node) => node is null ? "" : node.Summary + Convert.ToHexString(node.CpuHistory);

        async Task<List<string>> ReadInstantsAsync()
        {
            var reader = new NodeHistory(nodes, history, warnings.Add);
            var found = await Task.WhenAll(seconds.Select(s => reader.ReadAtAsync(["n1", "unknown"], NodeTestData.T0 + (s * 1000))));
            return [.. found.Select(fleet => Format(fleet.GetValueOrDefault("n1")))];
        }
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void Rejects_a_database_with_foreign_objects_but_ignores_extension_objects()
    {
        using var postgres = new PostgresSchema();
        var name = "d" + Guid.NewGuid().ToString("N");
        postgres.Execute($"CREATE DATABASE {name}");
        try
        {
            var connectionString = new NpgsqlConnectionStringBuilder(postgres.ConnectionString)
            {
                Database = name,
                SearchPath = null,
                Pooling = false,
            }.ToString();
            var database = HistoryDatabase.CreatePostgres(connectionString);
            Run("CREATE EXTENSION pg_stat_statements; CREATE SCHEMA tools; CREATE EXTENSION pg_buffercache SCHEMA tools");
            database.ValidateAndInitialize(_ => { });

            Run("CREATE SCHEMA shop; CREATE TABLE shop.orders(id INT)");
            Assert.Contains("shop.orders", GetRejectionMessage(), StringComparison.Ordinal);
            HistoryDatabase.CreatePostgres(connectionString + ";Search Path=tools").ValidateAndInitialize(_ => { });

            Run("DROP SCHEMA shop CASCADE; CREATE VIEW report AS SELECT 1 AS one");
            Assert.Contains("report", GetRejectionMessage(), StringComparison.Ordinal);

            void Run(string sql)
            {
                using var openConnection = database.Open();
                HistoryDatabase.Execute(openConnection, sql);
            }

            string GetRejectionMessage() => Assert.Throws<InvalidDataException>(() => database.ValidateAndInitialize(_ => { })).Message;
        }
        finally
        {
            postgres.Execute($"DROP DATABASE {name} WITH (FORCE)");
        }
    }
}
