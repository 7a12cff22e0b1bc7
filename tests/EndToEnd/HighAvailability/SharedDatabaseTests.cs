using System.Net.Http.Json;
using System.Text.Json;
using ClusterMonitor.Seed.Tests;

namespace ClusterMonitor.EndToEnd.HighAvailability;

/// <summary>Tests two seeds with a shared database. The singleton runs on the first seed, and the tests connect to the second.</summary>
public sealed class SharedDatabaseTests
{
    private const string AgentConfig = """monitor.agent { metrics = [], metrics-socket = "", jobs-socket = "", helper = off }""";

    private readonly int _secondPort = MonitoredFleet.GetFreePort();
    private readonly int _secondWebPort = MonitoredFleet.GetFreePort();

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_job_report_without_a_node_belongs_to_the_seed_that_received_it()
    {
        using var schema = new PostgresSchema();
        await using var fleet = new MonitoredFleet();
        var data = await StartSeedsAsync(fleet, schema);
        await fleet.WaitForAsync("both seeds are sampled", s => s.GetCpu("seed") is not null && s.GetCpu("b") is not null);
        var token = await Wait.ForSuccessAsync(() => RunningProgram.RunAsync(
            Programs.Seed, fleet.Folder, "token", "create", "script", "--role", "operator", "--data", data));
        using var client = new HttpClient(new HttpClientHandler { UseProxy = false });
        client.DefaultRequestHeaders.Authorization = new("Bearer", token.Trim());

        await Wait.ForAsync("the report is accepted", ReportJobAsync, isAccepted => isAccepted);

        var jobs = await Wait.ForAsync(
            "the job is listed",
            () => Wait.ForSuccessAsync(() => fleet.QueryAsync("job", "list", "--json")),
            json => json.Contains("\"nightly-export\"", StringComparison.Ordinal));
        var job = Assert.Single(
            jobs.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line)),
            j => j.GetProperty("name").GetString() == "nightly-export");
        Assert.Equal("b", job.GetProperty("node").GetString());

        async Task<bool> ReportJobAsync()
        {
            using var response = await client.PostAsJsonAsync(
                $"http://127.0.0.1:{_secondWebPort}/api/v1/jobs/nightly-export", new { exit_code = 3 });
            return response.IsSuccessStatusCode;
        }
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Status_lists_the_agents_of_all_seeds_as_cluster_members()
    {
        using var schema = new PostgresSchema();
        await using var fleet = new MonitoredFleet();
        await StartSeedsAsync(fleet, schema, "--no-agent");
        var config = Path.Combine(fleet.Folder, "agent.conf");
        await File.WriteAllTextAsync(config, AgentConfig);
        string[] nodes = ["web-1", "web-2", "web-3"];
        foreach (var node in nodes)
        {
            fleet.Start(Programs.NodeAgent, "--seed", $"127.0.0.1:{_secondPort}", "--data", fleet.Data, "--name", node, "--config", config);
        }

        await fleet.WaitForAsync("all nodes are up", s => nodes.All(node => s.GetState(node) == "up"));

        await Wait.ForAsync("each node has one cluster member", fleet.GetStatusAsync, s => CountAgentMembers(s) == nodes.Length);

        // The warning comes from the agents, so the search and its results must have passed between the seeds.
        var logs = await fleet.Start(Programs.Seed, "log", "search", "--seed", fleet.Address, "--data", fleet.Data)
            .WaitForExitAsync();
        Assert.Contains("refused: web-1, web-2, web-3: log access is not enabled", logs.Error);
    }

    private static int CountAgentMembers(FleetStatus status) =>
        status.Root.TryGetProperty("members", out var members) && members.ValueKind == JsonValueKind.Array
            ? members.EnumerateArray().Count(m => m.GetProperty("roles").EnumerateArray().Any(role => role.GetString() == "agent"))
            : 0;

    /// <returns>The data directory of the second seed.</returns>
    private async Task<string> StartSeedsAsync(MonitoredFleet fleet, PostgresSchema schema, params string[] args)
    {
        var firstConfig = Path.Combine(fleet.Folder, "a.conf");
        await File.WriteAllTextAsync(firstConfig, $$"""
            monitor.seed { host = "127.0.0.1", web.enabled = off, store = "{{schema.Address}}" }
            {{AgentConfig}}
            """);
        var secondConfig = $$"""
            monitor.seed { host = "127.0.0.1", port = {{_secondPort}}, web.port = {{_secondWebPort}} }
            {{AgentConfig}}
            """;
        fleet.LaunchSeed(["--config", firstConfig, .. args]);
        await fleet.GetStatusAsync();

        await fleet.JoinSeedAsync("b", secondConfig, args);
        return Path.Combine(fleet.Folder, "b");
    }
}
