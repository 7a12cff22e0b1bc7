using ClusterMonitor.Seed.Certificates.Enrollment;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Host.Startup;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Runs <c>node rename</c> and <c>seed announce</c> on the second of two seeds.</summary>
[Slow]
public sealed class RenameAndAnnouncementTests : MultiSeedTestBase
{
    [Fact]
    public Task With_a_standby_seed() => RunScenarioAsync(isShared: false);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task With_a_shared_database()
    {
        using var server = new PostgresSchema();
        await RunScenarioAsync(isShared: true, (StoreVariable, server.Address));
    }

    private static async Task<bool> IsUpAsync(SeedHost seed, string node) =>
        await seed.RequestRouter.Ask<object>(new NodeQuery { Node = node }, Timeout) is NodeDetail { Node.Status.State: AvailabilityUp };

    private async Task RunScenarioAsync(bool isShared, params (string Key, string Value)[] environment)
    {
        var a = await StartAsync("a", environment);
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        using var stop = new CancellationTokenSource();
        var agent = await StartJoinedAgentAsync(a, stop.Token);
        await WaitUntilAsync("the node is up on both seeds", async () => await IsUpAsync(a, "web") && await IsUpAsync(b, "web"));

        await RunCommandAsync(b, "b", "node", "rename", "web", "shop");
        foreach (var (seed, name) in new[] { (a, "a"), (b, "b") })
        {
            await WaitUntilAsync($"seed {name} has the new name", async () =>
                await IsUpAsync(seed, "shop")
                && new EnrollmentStore(GetDataFolder(name), new ClockMonitor(TimeProvider.System)).Read().NodeNames.Count == 1);
        }

        await RunCommandAsync(b, "b", "seed", "announce", "127.0.0.1:1");
        await WaitUntilAsync("the agent confirms the address", async () =>
            await RunCommandAsync(b, "b", "seed", "announce") == "1 of 1 agent received 127.0.0.1:1\n");

        // Seeds with a shared database are one seed to their agents.
        var rosterFile = Path.Combine(GetDataFolder("web").GetAgentDirectory("web"), "seeds");
        await WaitUntilAsync("the agent saves the address", async () =>
            (await File.ReadAllLinesAsync(rosterFile)).Where(line => line.StartsWith("announced", StringComparison.Ordinal))
                .SequenceEqual([$"announced {(isShared ? "a" : "b")} 127.0.0.1:1"]));

        await stop.CancelAsync();
        Assert.Equal(ExitCodes.Success, await agent);
        await b.StopAsync();
        await a.StopAsync();
    }

    private async Task<Task<int>> StartJoinedAgentAsync(SeedHost seed, CancellationToken stop)
    {
        // An empty root isolates the agent from the test host's sockets and files.
        var root = Directory.CreateDirectory(Path.Combine(Folder.Path, "root")).FullName;
        var config = Path.Combine(Folder.Path, "agent.conf");
        await File.WriteAllTextAsync(
            config, $$"""monitor.agent { root = "{{root}}", helper = off, jobs-socket = "", metrics-socket = "" }""", stop);
        var token = await CreateJoinTokenAsync(seed, "agent");
        string[] options = ["--token", token, "--name", "web", "--data", GetDataFolder("web").Path, "--config", config];
        return SeedCommands.Build(TestCli.CreateContext() with { StopToken = stop })
            .RunAsync(["agent", "join", seed.Address.ToString(), .. options]);
    }

    private async Task<string> RunCommandAsync(SeedHost seed, string folder, params string[] arguments)
    {
        var (code, output, error) = await TestCli.RunAsync(
            arguments, null, new() { ["MONITOR_DATA"] = GetDataFolder(folder).Path, ["MONITOR_DASHBOARD_SEED"] = seed.Address.ToString() });
        Assert.True(code == ExitCodes.Success, error);
        return output;
    }
}
