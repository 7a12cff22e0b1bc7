using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Tests.Clustering;

namespace ClusterMonitor.Seed.Tests.Fleet.Changes;

[LinuxOnly]
public sealed class MultiSeedChangesTests : MultiSeedTestBase
{
    [Fact]
    public Task A_standby_seed_reads_history_and_agent_events() => AssertSecondSeedRespondsAsync();

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Seeds_with_a_shared_database_read_history_and_agent_events()
    {
        using var server = new PostgresSchema();
        await AssertSecondSeedRespondsAsync(("MONITOR_SEED_STORE", server.Address));
    }

    private static int CountLines(string output, string text) =>
        output.Split('\n').Count(line => line.Contains(text, StringComparison.Ordinal));

    private async Task AssertSecondSeedRespondsAsync(params (string, string)[] settings)
    {
        var a = await StartAsync("a", settings);
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(b.Address, stop.Token, state => state.Jobs!.Report("dump", isStart: false, exitCode: 3, 0, ""));
        await WaitForAsync(b.Address.ToString(), "^(?!.*(stops may be missing|no samples|failed to)).*What changed on web");
        await RunAsync("a", "event", "add", "deploy v2", "--seed", a.Address.ToString());

        // The test agent reports only to seed b, so seed a has its events and its alert only if the database is shared.
        if (settings.Length > 0)
        {
            await WaitUntilAsync("the table lists the event and its alert", async () =>
                Regex.Count(await QueryAsync(a, "a", "event", "list") ?? "", "job dump failed") == 2);
        }

        // Unlike the table, the JSON omits the alert, which has the same words and can fire at any time.
        foreach (var (seed, folder, jobCount) in new[] { (a, "a", settings.Length > 0 ? 1 : 0), (b, "b", 1) })
        {
            await WaitUntilAsync($"seed {folder} lists each event once", async () =>
                await QueryAsync(seed, folder, "event", "list", "--json", "--node-events") is { } list
                && CountLines(list, "job dump failed") == jobCount && CountLines(list, "deploy v2") == 1);
        }

        await stop.CancelAsync();
        await agent;
        await WaitForAsync(b.Address.ToString(), "stops may be missing.*node state changed.*job dump failed");
        await b.StopAsync();
        await a.StopAsync();
    }

    private Task WaitForAsync(string address, string pattern) => WaitUntilAsync($"the output matches {pattern}", async () =>
    {
        var result = await TestCli.RunAsync(["node", "changes", "web", "--seed", address, "--data", GetDataFolder("b").Path]);
        return Regex.IsMatch(result.Output, pattern, RegexOptions.Singleline);
    });
}
