using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.EndToEnd.Terminal;

/// <summary>Checks the values of the commands that inspect a node, with the seed's own agent on the test machine.</summary>
public sealed class InspectionCommandTests : IAsyncLifetime
{
    private readonly MonitoredFleet _fleet = new();

    public async Task InitializeAsync()
    {
        await _fleet.StartHostedSeedAsync();
        await _fleet.WaitForStateAsync("seed", "up");
    }

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [Fact]
    public async Task Nodes_metrics_processes_and_reports_can_be_inspected()
    {
        var node = Assert.Single(await ReadJsonAsync("node", "show", "seed"));
        Assert.Equal(("seed", "up"), (node.GetProperty("name").GetString(), node.GetProperty("state").GetString()));
        Assert.Contains(node.GetProperty("kernel").GetString()!, await RunAsync("node", "show", "seed"), StringComparison.Ordinal);

        var misspelled = await _fleet.RunCommandAsync("node", "show", "see");
        Assert.EndsWith("not found; did you mean seed?\n", misspelled.Error, StringComparison.Ordinal);

        var processes = await ReadJsonAsync("process", "list", "seed", "--sort", "memory");
        var sizes = processes.ConvertAll(process => process.GetProperty("memory_bytes").GetInt64());
        Assert.Equal(sizes.OrderDescending(), sizes);
        Assert.Contains(processes, process => process.GetProperty("pid").GetInt32() == Environment.ProcessId);

        var own = await ReadJsonAsync("process", "list", "--user", Environment.UserName, "--limit", "2");
        Assert.Equal(
            [("seed", Environment.UserName), ("seed", Environment.UserName)],
            own.Select(process => (process.GetProperty("node").GetString(), process.GetProperty("user").GetString())));
        var beforeStart = await _fleet.RunCommandAsync("process", "list", "--at", "1h");
        Assert.Equal((1, ""), (beforeStart.ExitCode, beforeStart.Out));

        var metrics = await Wait.ForAsync("metrics are listed", () => ReadJsonAsync("metric", "list", "MEMORY"), list => list.Count > 1);
        Assert.Equal("mem", metrics[0].GetProperty("name").GetString());
        var limit = Assert.Single(await ReadJsonAsync("metric", "list", "system.memory.limit", "--node", "seed"));
        Assert.Equal(node.GetProperty("memory_bytes").GetDouble(), limit.GetProperty("value").GetDouble());

        var month = DateTime.UtcNow.ToString("yyyy-MM", CultureInfo.InvariantCulture);
        var report = Assert.Single(await ReadJsonAsync("report", "--month", month, "--zone", "UTC"));
        Assert.Equal(month, report.GetProperty("period").GetString());
        Assert.Equal("seed", Assert.Single(report.GetProperty("nodes").EnumerateArray()).GetProperty("name").GetString());

        foreach (var (noun, filter) in new[] { ("node", "security>0"), ("check", "status:down"), ("alert", "severity:critical") })
        {
            var result = await _fleet.RunCommandAsync(noun, "list", "--filter", filter, "--json");
            Assert.Equal((2, ""), (result.ExitCode, result.Out));
            Assert.Contains("invalid --filter: unknown field", result.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_seed_answers_every_source_of_the_completion_script()
    {
        var script = await RunAsync("completion", "bash");
        var sources = Regex.Matches(script, @"\) source=([a-z-]+) ;;").Select(match => match.Groups[1].Value).Distinct().Except(["files"]);
        var names = new Dictionary<string, string[]>();
        foreach (var source in sources)
        {
            names[source] = (await RunAsync("complete", source)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }

        Assert.Equal(["seed"], names["nodes"]);
        Assert.Contains("node-unreachable", names["rules"]);
        Assert.Contains("checks", names["kinds"]);
        Assert.Empty(names["checks"]);
    }

    private Task<string> RunAsync(params string[] args) => Wait.ForSuccessAsync(() => _fleet.RunCommandAsync(args));

    private async Task<List<JsonElement>> ReadJsonAsync(params string[] args) =>
    [
        .. (await RunAsync([.. args, "--json"])).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line)),
    ];
}
