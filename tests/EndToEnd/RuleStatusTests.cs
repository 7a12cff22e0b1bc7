using System.Text.Json;

namespace ClusterMonitor.EndToEnd;

/// <summary>Tests what the commands report about the data that rules evaluate.</summary>
public sealed class RuleStatusTests : IAsyncLifetime
{
    private readonly MonitoredFleet _fleet = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [Fact]
    public async Task A_metric_that_no_node_reports_is_reported_when_saving_validating_and_listing()
    {
        const string Warning = "rules.typo.metric: no node reports \"shop_erors_total\"";
        await _fleet.StartSeedAsync();
        await WaitForStatusAsync("clock-skew", "ok");

        Assert.Contains(Warning, (await RunAsync("rule", "add", "typo", "metric=shop_erors_total", "above=1")).Error);
        Assert.Contains(Warning, (await RunAsync("rule", "validate")).Error);
        Assert.Matches(@"typo +enabled +no data ", (await RunAsync("rule", "list")).Out);
        Assert.Contains("is not a metric name", (await RunAsync("rule", "add", "ratio", "metric=a_b/c_d", "above=1")).Error);
    }

    private Task<ProgramResult> RunAsync(params string[] args) =>
        RunningProgram.RunAsync(Programs.Seed, _fleet.Folder, ["--unified-cli", .. args, "--data", _fleet.Data]);

    private async Task<JsonElement> WaitForStatusAsync(string rule, string state) => (await Wait.ForAsync(
        $"{rule} is {state}",
        async () => (await Wait.ForSuccessAsync(() => RunAsync("rule", "list", "--json")))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)
            .Where(entry => entry.GetProperty("name").GetString() == rule && entry.TryGetProperty("status", out _))
            .Select(entry => entry.GetProperty("status"))
            .ToList(),
        statuses => statuses.Exists(status => status.GetProperty("state").GetString() == state)))[0];
}
