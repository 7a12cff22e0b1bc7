using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Tests.Clustering;

namespace ClusterMonitor.Seed.Tests.Api.Queries;

public sealed class MultiSeedQueryTests : MultiSeedTestBase
{
    [Slow]
    [Fact]
    public Task A_standby_seed_answers_from_its_own_history() => AssertSeedsAgreeAsync(["b"], ["b"]);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Three_seeds_with_a_shared_database_return_the_same_samples()
    {
        using var server = new PostgresSchema();
        await AssertSeedsAgreeAsync(["b", "c"], ["a", "b", "c"], (StoreVariable, server.Address));
    }

    private async Task AssertSeedsAgreeAsync(string[] others, string[] queried, params (string, string)[] settings)
    {
        var seeds = new OrderedDictionary<string, SeedHost> { ["a"] = await StartAsync("a", settings) };
        foreach (var name in others)
        {
            await JoinAsync(name, seeds["a"]);
            seeds[name] = await StartAsync(name);
        }

        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(seeds["b"].Address, stop.Token);

        // After more than ten samples, both the journal and the live tail are read.
        foreach (var name in queried)
        {
            await WaitUntilAsync($"seed {name} has samples", async () => Regex.IsMatch(
                await EvaluateAsync(name, "count_over_time(node_memory_MemTotal_bytes{node='web'}[5m]) > 12"), "clustermonitor,web,"));
        }

        var window = $"system_uptime[4s] @ {TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - 2}";
        await WaitUntilAsync("all seeds return the same samples", async () =>
        {
            var results = await Task.WhenAll(queried.Select(name => EvaluateAsync(name, window)));
            return results.Distinct().Count() == 1 && results[0].Contains("system_uptime", StringComparison.Ordinal);
        });

        // The result exceeds the message size limit.
        var large = await EvaluateAsync(others[^1], "vector(1)[200000s:1s]");
        Assert.Equal(200_001, large.Count(c => c == '\n'));

        await stop.CancelAsync();
        await agent;
        foreach (var seed in seeds.Values.Reverse())
        {
            await seed.StopAsync();
        }

        async Task<string> EvaluateAsync(string seed, string expression) => (await TestCli.RunAsync(
            ["query", expression, "--csv", "--seed", seeds[seed].Address.ToString(), "--data", GetDataFolder(seed).Path])).Output;
    }
}
