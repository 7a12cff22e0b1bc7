using System.Text.Json.Nodes;

namespace ClusterMonitor.EndToEnd.Collectors;

/// <summary>Verifies that a real Redis server is reported in the CLI, the API and the web UI.</summary>
public sealed class ApplicationTests : WebUiTestBase
{
    private const string Password = "correct-horse";

    [FactRequires("chromium redis-server")]
    public async Task Redis_is_shown_with_its_metrics_and_required_setup()
    {
        await StartAsync($"port = {MonitoredFleet.GetFreePort()}");
        var cache = await StartRedisAsync();
        var locked = await StartRedisAsync();
        var config = Path.Combine(Fleet.Folder, "agent.conf");
        await File.WriteAllTextAsync(config, $$"""
            monitor.agent.applications {
              cache { redis = "{{cache}}", password = "{{Password}}", interval = 1s }
              locked { redis = "{{locked}}" }
            }
            """);
        Fleet.StartAgent("db-1", "--config", config);
        await SignInAsync("viewer");

        await NavigateAsync("containers?kind=applications");
        await WaitForTextAsync("#workloads .status.ok", "OK");
        await WaitForTextAsync("#workloads .figures", "Clients 1");
        await WaitForTextAsync("h1", "1 of 2 applications needs attention");
        var applications = JsonNode.Parse(await FetchAsync("api/v1/applications?node=db-1"))!["applications"]!.AsArray();
        Assert.Equal(
            [$"locked redis {locked} login refused", $"cache redis {cache} ok"],
            applications.Select(a => $"{a!["name"]} {a["type"]} {a["address"]} {a["state"]}"));
        var setup = (string)applications[0]!["setup"]!;
        Assert.Equal(setup, await Page.EvaluateExpressionAsync<string>("document.querySelector('#workloads .command pre').textContent"));
        await AssertAccessibleAsync();

        await Page.SetViewportAsync(new() { Width = 360, Height = 700 });
        await WaitForExpressionAsync("[...document.querySelectorAll('#workloads .name')].every(a => a.getClientRects().length === 1)");
        await WaitForExpressionAsync("document.querySelector('#workloads .command').offsetWidth > 280");
        await Page.SetViewportAsync(new() { Width = 1280, Height = 800 });

        await ClickButtonAsync("cache");
        await WaitForTextAsync("#panels", "Hit ratio");
        await WaitForExpressionAsync("document.querySelectorAll('#workload-table tbody tr').length === 1");
        await ClickAsync("#tabs [href='#applications']");
        await WaitForTextAsync("#workload-table .command", "Copy");

        // Charts load only near the viewport, and the table and alerts above them can push them out of it.
        await Page.EvaluateExpressionAsync("document.querySelector('#panels').scrollIntoView()");
        await WaitForTextAsync("#panels > :nth-child(2) .values", "B");
        await AssertAccessibleAsync();

        // The ranking offers the metrics of all nodes, whichever node ranks first.
        await NavigateAsync("top");
        await WaitForExpressionAsync("document.querySelector('[name=metric] [value=\"redis.memory.used\"]')");

        var metrics = await Wait.ForAsync(
            "the series are exported",
            () => FetchAsync("metrics?include=applications"),
            text => text.Contains("\nredis_commands_processed_total{node=\"db-1\",application=\"cache\"} ", StringComparison.Ordinal));
        Assert.Contains("\nredis_clients_connected{node=\"db-1\",application=\"cache\"} 1\n", metrics, StringComparison.Ordinal);
        Assert.Distinct(metrics.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[..line.LastIndexOf(' ')]));
        Assert.DoesNotContain("redis_", await FetchAsync("metrics"), StringComparison.Ordinal);

        Assert.Matches($@"db-1 +cache +redis +ok +{cache}\n2 applications", (await RunAsync("list")).GetOutputOrThrow());
        var details = (await RunAsync("show", "cache")).GetOutputOrThrow();
        Assert.Matches(@"redis.clients.connected +1\n", details);
        Assert.Matches(@"application.up type=redis +1\n", details);
        Assert.Contains(setup, (await RunAsync("show", "locked")).GetOutputOrThrow(), StringComparison.Ordinal);
        var json = (await RunAsync("show", "cache", "--json")).GetOutputOrThrow();
        var series = JsonNode.Parse(json)!["metrics"]!.AsArray();
        Assert.Equal(1, (double?)series.Single(metric => (string?)metric!["name"] == "redis.clients.connected")!["value"]);
        Assert.DoesNotContain(Password, json, StringComparison.Ordinal);
        var unknown = await RunAsync("show", "cahce");
        Assert.Equal(1, unknown.ExitCode);
        Assert.Contains("application \"cahce\" not found; did you mean cache?", unknown.Error, StringComparison.Ordinal);
        AssertNoBrowserErrors();
    }

    private async Task<string> StartRedisAsync()
    {
        var port = MonitoredFleet.GetFreePort();
        var server = Fleet.Start("redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--save", "", "--requirepass", Password);
        await server.WaitForOutputAsync("Ready to accept connections");
        return $"127.0.0.1:{port}";
    }

    private Task<string> FetchAsync(string path) => Page.EvaluateExpressionAsync<string>($"fetch('{path}').then(r => r.text())");

    private Task<ProgramResult> RunAsync(params string[] args) => Fleet.RunCommandAsync(["application", .. args]);
}
