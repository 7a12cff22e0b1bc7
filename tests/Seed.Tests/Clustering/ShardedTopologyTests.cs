using System.Diagnostics;
using System.Text.Json.Nodes;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Cli;
using ClusterMonitor.Seed.Startup;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Runs two seeds with a shared database in one process. Process kills are covered by bench/faults/seeds.py.</summary>
public sealed partial class ShardedTopologyTests : DataFolderTestBase
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly StringWriter _log = new();
    private readonly TextWriter _writer;

    public ShardedTopologyTests() => _writer = TextWriter.Synchronized(_log);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_joined_seed_inherits_the_database_lists_all_nodes_and_takes_over_on_failover()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
        await JoinAsync("b", a);

        // The second seed is started without a database setting.
        var b = await StartAsync("b");

        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(a.Address, stop.Token);
        await WaitUntilAsync(
            "both seeds show the node's samples", async () => await IsSampledAsync(a, "a") && await IsSampledAsync(b, "b"));
        var events = await QueryAsync(b, "b", "events", "--json");

        await a.StopAsync();
        await WaitUntilAsync("the second seed receives samples", () => IsSampledAsync(b, "b"));
        Assert.Equal(events, await QueryAsync(b, "b", "events", "--json"));

        await stop.CancelAsync();
        await agent;
        await b.StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Startup_completes_a_partial_schema_and_is_not_blocked_by_a_backup()
    {
        const string UniqueConstraintSql = "FROM pg_constraint WHERE conrelid = to_regclass('journal') AND contype = 'u'";
        using var server = new PostgresSchema();
        using var other = HistoryDatabase.CreatePostgres(server.ConnectionString + ";Pooling=false").Open();
        await StartAndWriteAsync();
        server.Execute(
            $"DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE journal DROP CONSTRAINT %I', conname) {UniqueConstraintSql}); END $$");
        await StartAndWriteAsync();
        Assert.Equal(1, HistoryDatabase.QueryInt64(other, $"SELECT COUNT(*) {UniqueConstraintSql}"));

        HistoryDatabase.Execute(other, "BEGIN; SET application_name = 'pg_dump'; LOCK journal, snapshot, seed_member IN ACCESS SHARE MODE");
        await StartAndWriteAsync();

        async Task StartAndWriteAsync()
        {
            var before = GetLastOrdering();
            var seed = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
            await WaitUntilAsync("the seed writes its journal", () => Task.FromResult(GetLastOrdering() > before));
            await seed.StopAsync();
        }

        long GetLastOrdering() => HistoryDatabase.QueryInt64(other, "SELECT COUNT(to_regclass('journal'))") == 0 ? 0
            : HistoryDatabase.QueryInt64(other, "SELECT MAX(ordering) FROM journal");
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_with_local_history_requires_a_move_before_using_a_shared_store()
    {
        using var server = new PostgresSchema();
        await (await StartAsync("a")).StopAsync();
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync("a", ("MONITOR_SEED_STORE", server.Address)));
        Assert.Contains("Seed move", error.Message, StringComparison.Ordinal);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_standalone_seed_rejects_a_database_shared_by_other_seeds()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync(
            "b",
            ("MONITOR_SEED_STORAGE_PROVIDER", "PostgreSQL.15"),
            ("MONITOR_SEED_STORAGE_CONNECTION_STRING", server.ConnectionString)));
        Assert.Contains("monitor.seed.store", error.Message, StringComparison.Ordinal);
        await a.StopAsync();
    }

    private static ProgramRunner CreateQueryRunner(ProgramContext context)
    {
        var runner = new ProgramRunner(context, "");
        DashboardCommand.Register(runner);
        StatusCommand.Register(runner);
        EventsCommand.Register(runner);
        return runner;
    }

    private string GetLog()
    {
        // A synchronized TextWriter uses itself as the lock object.
        lock (_writer)
        {
            return _log.ToString();
        }
    }

    private DataFolder GetDataFolder(string name) => new(Path.Combine(Folder.Path, name));

    private async Task<SeedHost> StartAsync(string name, params (string Key, string Value)[] environment)
    {
        var settings = LoadSettings([("MONITOR_SEED_PORT", "0"), ("MONITOR_SEED_AGENT", "off"), .. environment]);
        var folder = GetDataFolder(name);
        folder.CreateSubdirectory(folder.SeedDirectory);
        var options = TestSeed.CreateOptions(
            JoinSeedCommand.ApplySavedSettings(folder, settings), folder, name, TimeProvider.System, new Random(name[0])) with
        {
            Seeds = new SeedRosterStore(SeedRosterStore.Read(folder.SeedListFile)),
        };
        try
        {
            return await TestSeed.StartAsync(options, ProgramLog.CreateForStandardError(CreateContext(TextWriter.Null), settings));
        }
        catch (UserError e)
        {
            // Some startup errors only refer to the log, so attach it to the test failure.
            lock (_writer)
            {
                throw new UserError(e.Message, new InvalidOperationException($"Seed log:\n{_log}", e)) { ExitCode = e.ExitCode };
            }
        }
    }

    private async Task RunAgentAsync(HostPort seed, CancellationToken stop)
    {
        var settings = LoadSettings(
            ("MONITOR_DATA", GetDataFolder("a").Path), ("MONITOR_NAME", "web"), ("MONITOR_AGENT_SEEDS", seed.ToString()));
        using var identity = AgentIdentity.Open(GetDataFolder("a"), "web", new Random(2));
        using var state = AgentCommand.CreateState(AgentOptions.FromSettings(settings, "web"), identity, TimeProvider.System, _ => { });
        await new AgentHost(
            AgentOptions.FromSettings(settings, "web"), state, new AgentEnvironment(TimeProvider.System, new Random(3), null))
            .RunAsync(stop);
    }

    /// <summary>Returns true if the seed reports the node as up and has metrics for it.</summary>
    private async Task<bool> IsSampledAsync(SeedHost seed, string folder)
    {
        var status = await QueryAsync(seed, folder, "status", "--json");
        var nodes = status is null ? null : JsonNode.Parse(status)!["nodes"]!.AsArray();
        var web = nodes?.FirstOrDefault(n => (string?)n!["name"] == "web");
        return (string?)web?["state"] == "up" && web["metrics"]!["load1"] is not null;
    }

    /// <summary>Returns the command output, or null if the command fails, for example while the singleton is moving.</summary>
    private async Task<string?> QueryAsync(SeedHost seed, string folder, params string[] command)
    {
        using var output = new StringWriter();
        string[] arguments = [.. command, "--seed", seed.Address.ToString(), "--data", GetDataFolder(folder).Path];
        return await CreateQueryRunner(CreateContext(output)).RunAsync(arguments) == ExitCodes.Success ? output.ToString() : null;
    }

    private async Task<string> RunAsync(Func<ProgramContext, ProgramRunner> program, string folder, params string[] arguments)
    {
        using var output = new StringWriter();
        Assert.True(
            await program(CreateContext(output)).RunAsync([.. arguments, "--data", GetDataFolder(folder).Path]) == ExitCodes.Success,
            _log.ToString());
        return output.ToString();
    }

    private ProgramContext CreateContext(TextWriter output) => new(
        "test", output, _writer, TimeProvider.System, new Random(4), new Dictionary<string, string>(), TerminalStatus.None);

    private static MonitorSettings LoadSettings(params (string Key, string Value)[] environment) =>
        SettingsLoader.Load(environment.ToDictionary(e => e.Key, e => e.Value), HoconObject.Empty);

    private async Task WaitUntilAsync(string description, Func<Task<bool>> condition)
    {
        var stopwatch = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(300));
        while (!await condition())
        {
            Assert.True(stopwatch.Elapsed < Timeout, $"Timed out after {Timeout.TotalSeconds}s waiting until {description}\n{_log}");
            await timer.WaitForNextTickAsync();
        }
    }
}
