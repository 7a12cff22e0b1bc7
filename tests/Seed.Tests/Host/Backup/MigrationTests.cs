using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.ControlPlane.Store;
using ClusterMonitor.Seed.Tests.Storage;

namespace ClusterMonitor.Seed.Tests.Host.Backup;

/// <summary>Kills a seed process while it is blocked inside a transaction of the migration to data format 3.</summary>
public sealed class MigrationTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>A seed that was compiled ahead of time for the end-to-end tests starts in half the time.</summary>
    private static readonly string SeedProgram =
        Environment.GetEnvironmentVariable("E2E_PROGRAMS") is { } programs && File.Exists(Path.Combine(programs, "Seed", "Seed.dll"))
            ? Path.Combine(programs, "Seed", "Seed.dll")
            : typeof(ConfigStore).Assembly.Location;

    private readonly Dictionary<string, string> _environment = new() { ["MONITOR_SEED_WEB_PORT"] = "0" };
    private readonly ConcurrentQueue<string> _log = new();
    private PostgresSchema? _schema;

    public void Dispose() => _schema?.Dispose();

    [Slow]
    [Theory]
    [AllDatabases]
    public async Task Format_1_survives_a_kill_while_the_tables_are_created(DatabaseKind kind)
    {
        using var data = new LegacyData("data-0.1.0.tar.gz");
        await PrepareAsync(data, kind);

        await KillWhileBlockedAsync(data, "CREATE TABLE config_entry(x INT)");

        await RunSeedAsync(data, async http => await AssertNodesAsync(http, (await RunAsync(data, "token", "create", "test")).Trim()));
    }

    [Slow]
    [Theory]
    [AllDatabases]
    public async Task Format_2_is_imported_exactly_once_after_kills_during_table_creation_and_import(DatabaseKind kind)
    {
        using var data = new LegacyData("data-0.2.0.tar.gz");
        await PrepareAsync(data, kind);
        await KillWhileBlockedAsync(data, "CREATE TABLE config_entry(x INT)");
        Assert.Empty(ReadStore(data).EntriesAndTombstones);

        // The marker is the last row of the import.
        var marker = "imported-web@" + Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(data.WebJsonPath)), 0, 8);
        await KillWhileBlockedAsync(data, $"INSERT INTO config_entry VALUES ('meta', '{marker}', 0, 0, '', 0, FALSE, '', 0)");
        Assert.Empty(ReadStore(data).GetAll("tokens"));

        var imports = new List<ConfigEntry[]>();
        for (var start = 0; start < 2; start++)
        {
            await RunSeedAsync(data, async http =>
            {
                await AssertNodesAsync(http, data.ReadSecret("token"));
                var seed = Assert.Single(JsonNode.Parse(await http.GetStringAsync(new Uri("api/v1/seeds", UriKind.Relative)))!.AsArray())!;
                Assert.Equal("seed-1 leader up", $"{seed["name"]} {seed["role"]} {seed["state"]}");
                var incidents = JsonNode.Parse(await http.GetStringAsync(new Uri("api/v1/incidents", UriKind.Relative)))!.AsArray();
                Assert.Equal(
                    ["1 Orders are slow 2", "2 Search is down 1"],
                    incidents.Select(i => $"{i!["id"]} {i["title"]} {i["updates"]!.AsArray().Count}").Order(StringComparer.Ordinal));
                var error = await Assert.ThrowsAsync<HttpRequestException>(() => AssertNodesAsync(http, data.ReadSecret("revoked_token")));
                Assert.Equal(HttpStatusCode.Unauthorized, error.StatusCode);
            });
            var snapshot = ReadStore(data);
            imports.Add(
            [
                Assert.Single(snapshot.GetAll("tokens").Values),
                Assert.Single(snapshot.GetAll("invitations").Values, entry => entry.Author == "import"),
                .. snapshot.GetAll("incidents").Values,
            ]);
        }

        Assert.Equal(imports[0], imports[1]);
    }

    private static async Task AssertNodesAsync(HttpClient http, string token)
    {
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        var fleet = JsonNode.Parse(await http.GetStringAsync(new Uri("api/v1/nodes", UriKind.Relative)))!;
        Assert.Equal(["db-1", "web-1"], fleet["nodes"]!.AsArray().Select(node => (string)node!["name"]!).Order(StringComparer.Ordinal));
    }

    private async Task PrepareAsync(LegacyData data, DatabaseKind kind)
    {
        if (kind == DatabaseKind.Postgres)
        {
            // The directory has no config.db, so this produces the tables of the earlier formats only.
            _schema = new PostgresSchema();
            _environment["MONITOR_SEED_STORE"] = _schema.Address;
            await RunAsync(data, "db", "migrate");
        }
    }

    private ConfigSnapshot ReadStore(LegacyData data) => new ConfigStore(
        _schema is null
            ? ControlDatabase.CreateSqlite(data.Folder.ConfigDatabaseFile)
            : ControlDatabase.CreatePostgres(_schema.ConnectionString),
        new ClockMonitor(TimeProvider.System)).Refresh();

    /// <summary>On SQLite, a reader blocks the seed's first commit. On PostgreSQL, an uncommitted statement blocks the same one.</summary>
    private async Task KillWhileBlockedAsync(LegacyData data, string conflictingPostgresSql)
    {
        var database = _schema is null
            ? HistoryDatabase.CreateSqlite($"Data Source={data.Folder.ConfigDatabaseFile};Pooling=False")
            : HistoryDatabase.CreatePostgres(_schema.ConnectionString + ";Pooling=false;Application Name=blocker");
        if (database.IsSqlite)
        {
            await File.AppendAllBytesAsync(data.Folder.ConfigDatabaseFile, Array.Empty<byte>());
        }

        using var blocker = database.Open();
        HistoryDatabase.Execute(blocker, "BEGIN; " + (database.IsSqlite ? "SELECT COUNT(*) FROM sqlite_master" : conflictingPostgresSql));
        var journal = data.Folder.ConfigDatabaseFile + "-journal";
        var staleJournal = FileStamp.FromPath(journal);
        const string WaitersSql = "SELECT COUNT(*) FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY(pg_blocking_pids(pid))";
        await RunProcessAsync(
            data,
            () => database.IsSqlite
                ? FileStamp.FromPath(journal) is { Length: > 0 } stamp && stamp != staleJournal
                : HistoryDatabase.QueryInt64(blocker, WaitersSql) > 0,
            () => Task.CompletedTask);
    }

    private Task RunSeedAsync(LegacyData data, Func<HttpClient, Task> assert)
    {
        return RunProcessAsync(data, () => FindWebAddress().Success, async () =>
        {
            using var http = new HttpClient { BaseAddress = new Uri(FindWebAddress().Groups[1].Value) };
            using var timeout = new CancellationTokenSource(Timeout);
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            while (!(await http.GetAsync(new Uri("ready", UriKind.Relative))).IsSuccessStatusCode)
            {
                await timer.WaitForNextTickAsync(timeout.Token);
            }

            await assert(http);
        });

        Match FindWebAddress() => Regex.Match(string.Join('\n', _log), "Web UI at ([^;\\s]+)");
    }

    /// <summary>Starts a seed, waits for a condition, runs an action and kills the seed.</summary>
    private async Task RunProcessAsync(LegacyData data, Func<bool> condition, Func<Task> action)
    {
        _log.Clear();
        var config = Path.Combine(data.Folder.Path, "seed.conf");
        await File.WriteAllTextAsync(config, "monitor.seed.web.status-page { enabled = on, groups.Shop.Orders = db-1 }");
        string[] arguments = [SeedProgram, "--data", data.Folder.Path, "--name", "seed-1", "--port", "0", "--headless", "--no-agent"];
        var startInfo = new ProcessStartInfo("dotnet", [.. arguments, "--config", config]) { RedirectStandardError = true };
        foreach (var (name, value) in _environment)
        {
            startInfo.Environment[name] = value;
        }

        foreach (var name in startInfo.Environment.Keys.Where(k => k.StartsWith("MONITOR_TEST_", StringComparison.Ordinal)).ToList())
        {
            startInfo.Environment.Remove(name);
        }

        using var process = Process.Start(startInfo)!;
        try
        {
            process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
            process.BeginErrorReadLine();
            var stopwatch = Stopwatch.StartNew();
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
            while (!condition())
            {
                Assert.True(!process.HasExited && stopwatch.Elapsed < Timeout, string.Join('\n', _log));
                await timer.WaitForNextTickAsync();
            }

            await action();
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }
    }

    private async Task<string> RunAsync(LegacyData data, params string[] arguments)
    {
        var result = await TestCli.RunAsync([.. arguments, "--data", data.Folder.Path], environment: _environment);
        Assert.True(result.Code == ExitCodes.Success, result.Error);
        return result.Output;
    }
}
