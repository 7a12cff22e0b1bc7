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

    private async Task AssertSecondSeedRespondsAsync(params (string, string)[] settings)
    {
        var a = await StartAsync("a", settings);
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(b.Address, stop.Token, state => state.Jobs!.Report("dump", isStart: false, exitCode: 3, 0, ""));
        await WaitForAsync(b.Address.ToString(), "^(?!.*(stops may be missing|no samples|failed to)).*What changed on web");
        await RunAsync("a", "event", "add", "deploy v2", "--seed", a.Address.ToString());

        // The test agent reports only to seed b, so seed a has its events only if the database is shared.
        foreach (var (seed, folder, jobCount) in new[] { (a, "a", settings.Length > 0 ? 1 : 0), (b, "b", 1) })
        {
            await WaitUntilAsync($"seed {folder} lists each event once", async () =>
                await QueryAsync(seed, folder, "event", "list") is { } list
                && Regex.Count(list, "job dump failed") == jobCount && Regex.Count(list, "deploy v2") == 1);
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
