using System.Diagnostics;
using System.Text.Json.Nodes;
using ClusterMonitor.NodeAgent;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Trust;
using ClusterMonitor.Tui;

namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>Two seeds with one database, in one process. bench/faults/seeds.py kills them as processes.</summary>
public sealed partial class ShardedTopologyTests : FolderTest
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly StringWriter _log = new();
    private readonly TextWriter _writer;

    public ShardedTopologyTests() => _writer = TextWriter.Synchronized(_log);

    [FactWith(PostgresSchema.Variable)]
    public async Task A_seed_that_joins_gets_the_database_shows_all_nodes_and_takes_over_those_of_one_that_stops()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
        await JoinAsync("b", a);

        // Nobody names the database to the second one.
        var b = await StartAsync("b");

        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(a.Address, stop.Token);
        await UntilAsync(
            "both show the node of the first", async () => await IsSampledAsync(a, "a") && await IsSampledAsync(b, "b"));
        var events = await AskAsync(b, "b", "events", "--json");

        await a.StopAsync();
        await UntilAsync("the second one gets its samples", () => IsSampledAsync(b, "b"));
        Assert.Equal(events, await AskAsync(b, "b", "events", "--json"));

        await stop.CancelAsync();
        await agent;
        await b.StopAsync();
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_start_completes_half_made_tables_and_does_not_wait_for_a_backup_of_whole_ones()
    {
        const string Unique = "FROM pg_constraint WHERE conrelid = to_regclass('journal') AND contype = 'u'";
        using var server = new PostgresSchema();
        using var other = HistoryDatabase.Postgres(server.ConnectionString + ";Pooling=false").Open();
        await StartAndWriteAsync();
        server.Run($"DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE journal DROP CONSTRAINT %I', conname) {Unique}); END $$");
        await StartAndWriteAsync();
        Assert.Equal(1, HistoryDatabase.Number(other, $"SELECT COUNT(*) {Unique}"));

        HistoryDatabase.Execute(other, "BEGIN; SET application_name = 'pg_dump'; LOCK journal, snapshot, seed_member IN ACCESS SHARE MODE");
        await StartAndWriteAsync();

        async Task StartAndWriteAsync()
        {
            var before = Events();
            var seed = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
            await UntilAsync("the seed writes its journal", () => Task.FromResult(Events() > before));
            await seed.StopAsync();
        }

        long Events() => HistoryDatabase.Number(other, "SELECT COUNT(to_regclass('journal'))") == 0 ? 0
            : HistoryDatabase.Number(other, "SELECT MAX(ordering) FROM journal");
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_seed_with_a_history_in_its_folder_does_not_begin_without_it()
    {
        using var server = new PostgresSchema();
        await (await StartAsync("a")).StopAsync();
        var refused = await Assert.ThrowsAsync<UserError>(() => StartAsync("a", ("MONITOR_SEED_STORE", server.Address)));
        Assert.Contains("Seed move", refused.Message, StringComparison.Ordinal);
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_seed_that_does_not_share_refuses_a_database_that_others_do()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
        var refused = await Assert.ThrowsAsync<UserError>(() => StartAsync(
            "b",
            ("MONITOR_SEED_STORAGE_PROVIDER", "PostgreSQL.15"),
            ("MONITOR_SEED_STORAGE_CONNECTION_STRING", server.ConnectionString)));
        Assert.Contains("monitor.seed.store", refused.Message, StringComparison.Ordinal);
        await a.StopAsync();
    }

    private static ProgramRunner Questions(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "");
        DashboardCommand.Add(runner);
        StatusCommand.Add(runner);
        EventsCommand.Add(runner);
        return runner;
    }

    private string Log()
    {
        // A synchronized writer locks itself.
        lock (_writer)
        {
            return _log.ToString();
        }
    }

    private DataFolder FolderOf(string name) => new(Path.Combine(Folder.Path, name));

    private Task<SeedHost> StartAsync(string name, params (string Key, string Value)[] environment)
    {
        var settings = Settings([("MONITOR_SEED_PORT", "0"), ("MONITOR_SEED_AGENT", "off"), .. environment]);
        var folder = FolderOf(name);
        folder.Create(folder.Seed);
        var options = new SeedOptions(
            JoinSeedCommand.Remembered(folder, settings), folder, name, TimeProvider.System, new Random(name[0]))
        {
            Seeds = new SeedList(SeedList.Read(folder.Seeds)),
        };
        return SeedHost.StartAsync(options, ProgramLog.ToStandardError(Context(TextWriter.Null), settings));
    }

    private async Task RunAgentAsync(HostPort seed, CancellationToken stop)
    {
        var settings = Settings(
            ("MONITOR_DATA", FolderOf("a").Path), ("MONITOR_NAME", "web"), ("MONITOR_AGENT_SEEDS", seed.ToString()));
        using var identity = AgentIdentity.Open(FolderOf("a"), "web", new Random(2));
        using var state = AgentCommand.NewState(AgentOptions.From(settings, "web"), identity, TimeProvider.System, _ => { });
        await new AgentHost(AgentOptions.From(settings, "web"), state, new AgentEnvironment(TimeProvider.System, new Random(3), null))
            .RunAsync(stop);
    }

    /// <summary>Whether it shows the node as up, with values.</summary>
    private async Task<bool> IsSampledAsync(SeedHost seed, string folder)
    {
        var status = await AskAsync(seed, folder, "status", "--json");
        var nodes = status is null ? null : JsonNode.Parse(status)!["nodes"]!.AsArray();
        var web = nodes?.FirstOrDefault(n => (string?)n!["name"] == "web");
        return (string?)web?["state"] == "up" && web["metrics"]!["load1"] is not null;
    }

    /// <summary>Null: there is no answer now, as while the singleton moves.</summary>
    private async Task<string?> AskAsync(SeedHost seed, string folder, params string[] question)
    {
        using var said = new StringWriter();
        string[] all = [.. question, "--seed", seed.Address.ToString(), "--data", FolderOf(folder).Path];
        return await Questions(Context(said)).RunAsync(all) == ExitCodes.Done ? said.ToString() : null;
    }

    private async Task<string> RunAsync(Func<ProgramContext, ProgramRunner> program, string folder, params string[] arguments)
    {
        using var said = new StringWriter();
        Assert.True(
            await program(Context(said)).RunAsync([.. arguments, "--data", FolderOf(folder).Path]) == ExitCodes.Done, _log.ToString());
        return said.ToString();
    }

    private ProgramContext Context(TextWriter said) => new(
        "test", said, _writer, TimeProvider.System, new Random(4), new Dictionary<string, string>(), Terminals.None);

    private static MonitorSettings Settings(params (string Key, string Value)[] environment) =>
        SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty);

    private async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        var clock = Stopwatch.StartNew();
        using var pulse = new PeriodicTimer(TimeSpan.FromMilliseconds(300));
        while (!await holds())
        {
            Assert.True(clock.Elapsed < Patience, $"not within {Patience.TotalSeconds} s: {what}\n{_log}");
            await pulse.WaitForNextTickAsync();
        }
    }
}
