using ClusterMonitor.Seed.Nodes.History;
using Npgsql;

namespace ClusterMonitor.Seed.Tests.Nodes;

/// <summary>Journal and archive on PostgreSQL: the same statements as in a file, on a database of another mind.</summary>
public sealed class ServerHistoryTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [FactWith(PostgresSchema.Variable)]
    public async Task History_on_a_server_is_archived_read_as_before_and_forgotten()
    {
        using var server = new PostgresSchema();
        using var bench = new NodesBench(server);
        bench.Ingest(bench.SayHello(), count: 500);
        var before = await bench.Answers();
        Assert.NotEmpty(before);

        bench.Clock.Move(TimeSpan.FromDays(1));
        var warnings = new List<string>();
        var settings = new ArchiveSettings(new ArchiveRetention(TimeSpan.FromDays(2), TimeSpan.FromDays(30), TimeSpan.FromDays(730)))
        {
            Round = TimeSpan.FromMilliseconds(50),
        };
        var (nodes, fleet, history, clock) = (bench.Registry, bench.Fleet.Ref, bench.OpenHistory(warnings.Add), bench.Clock);
        var archivist = bench.Kit.Sys.ActorOf(Props.Create(() => new Compactor(settings, nodes, fleet, history, clock)));
        await NodesBench.Eventually(() => bench.Number("SELECT COUNT(*) FROM history_row") > 0
            && bench.Number("SELECT COUNT(*) FROM journal WHERE NOT deleted AND manifest = 'j8'") == 0);
        Assert.Equal(before, await bench.Answers());
        Assert.True(bench.Fleet.FishForMessage<HistorySized>(_ => true, Patience).Bytes > 0);

        // As membership has it done: the registry first, so that nobody is asked for the node's history any more.
        bench.Registry.Tell(new NodeRemoved("n1"));
        await NodesBench.Eventually(async () => (await bench.Ask<NodeIds>(new GetNodeIds())).Ids.Count == 0);
        archivist.Tell(new NodeRemoved("n1"));
        await NodesBench.Eventually(
            () => ((string[])["row", "schema", "node"]).All(table => bench.Number($"SELECT COUNT(*) FROM history_{table}") == 0));
        Assert.Empty(warnings);
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task An_instant_is_the_same_in_the_journal_in_indexed_rows_and_in_rows_without_an_index()
    {
        using var server = new PostgresSchema();
        using var bench = new NodesBench(server);
        bench.Ingest(bench.SayHello(), count: 400);
        var warnings = new List<string>();
        var (nodes, history, clock) = (bench.Registry, bench.OpenHistory(warnings.Add), bench.Clock);
        long[] seconds = [-1, 0, 1, 59, 60, 61, 1_830, 3_599, 3_600, 3_630, 3_999, 5_000];
        var expected = new List<string>();
        foreach (var at in seconds.Select(s => NodeData.T0 + (s * 1000)))
        {
            var context = await bench.Ask<HistoryContext>(new GetHistoryContext("n1", at - InstantReader.BeforeMs, at + 1));
            using var session = history.Open();
            expected.Add(Text(new InstantReader(warnings.Add).Read(session, context, at, CancellationToken.None)));
        }

        Assert.Equal(10, expected.Count(text => text.Length > 0));
        Assert.Equal(expected, await Instants());

        clock.Move(TimeSpan.FromDays(1));
        var settings = new ArchiveSettings(new ArchiveRetention(TimeSpan.FromDays(2), TimeSpan.FromDays(30), TimeSpan.FromDays(730)))
        {
            Round = TimeSpan.FromMilliseconds(50),
        };
        bench.Kit.Sys.ActorOf(Props.Create(() => new Compactor(settings, nodes, ActorRefs.Nobody, history, clock)));
        await NodesBench.Eventually(() => bench.Number("SELECT COUNT(*) FROM journal WHERE NOT deleted AND manifest = 'j8'") == 0);
        Assert.Equal(2, bench.Number("SELECT COUNT(*) FROM history_row WHERE tier = 0 AND get_byte(data, 0) = 34")); // field 4
        Assert.Equal(expected, await Instants());

        bench.Execute("UPDATE history_row SET data = substring(data FROM get_byte(data, 1) + 3) WHERE tier = 0");
        Assert.Equal(expected, await Instants());
        Assert.Empty(warnings);

        static string Text(NodeAtInstant? node) => node is null ? "" : node.Vitals + Convert.ToHexString(node.Trail);

        async Task<List<string>> Instants()
        {
            var reader = new NodeHistory(nodes, history, warnings.Add);
            var found = await Task.WhenAll(seconds.Select(s => reader.AtAsync(["n1", "unknown"], NodeData.T0 + (s * 1000))));
            return [.. found.Select(fleet => Text(fleet.GetValueOrDefault("n1")))];
        }
    }

    [FactWith(PostgresSchema.Variable)]
    public void A_database_belongs_to_another_program_by_what_no_extension_brought()
    {
        using var server = new PostgresSchema();
        var name = "d" + Guid.NewGuid().ToString("N");
        server.Run($"CREATE DATABASE {name}");
        try
        {
            var connection = new NpgsqlConnectionStringBuilder(server.ConnectionString)
            {
                Database = name,
                SearchPath = null,
                Pooling = false,
            }.ToString();
            var database = HistoryDatabase.Postgres(connection);
            Run("CREATE EXTENSION pg_stat_statements; CREATE SCHEMA tools; CREATE EXTENSION pg_buffercache SCHEMA tools");
            database.Claim(_ => { });

            Run("CREATE SCHEMA shop; CREATE TABLE shop.orders(id INT)");
            Assert.Contains("shop.orders", Refused(), StringComparison.Ordinal);
            HistoryDatabase.Postgres(connection + ";Search Path=tools").Claim(_ => { });

            Run("DROP SCHEMA shop CASCADE; CREATE VIEW report AS SELECT 1 AS one");
            Assert.Contains("report", Refused(), StringComparison.Ordinal);

            void Run(string sql)
            {
                using var open = database.Open();
                HistoryDatabase.Execute(open, sql);
            }

            string Refused() => Assert.Throws<InvalidDataException>(() => database.Claim(_ => { })).Message;
        }
        finally
        {
            server.Run($"DROP DATABASE {name} WITH (FORCE)");
        }
    }
}
