using System.Text.Json;

namespace ClusterMonitor.EndToEnd.HighAvailability;

/// <summary>
/// Tests two seeds and an agent that is configured with only one of them, using the commands in docs/high-availability.md.
/// </summary>
[Slow]
public sealed class TwoSeedsTests
{
    [Fact]
    public async Task Second_seed_continues_when_the_first_is_killed_and_the_first_catches_up_on_restart()
    {
        await using var fleet = new MonitoredFleet();
        var a = await fleet.StartSeedAsync();
        var agent = fleet.Start(Programs.NodeAgent, await CreateJoinArgsAsync(fleet.Address, "agent", "web"));
        await fleet.WaitForStateAsync("web", "up");

        // The second seed joins with a single command, and the agent is not reconfigured.
        var addressOfB = $"127.0.0.1:{MonitoredFleet.GetFreePort()}";
        string[] join = await CreateJoinArgsAsync(fleet.Address, "seed", "b");
        var b = fleet.Start(Programs.Seed, [.. join, "--host", "127.0.0.1", "--port", addressOfB.Split(':')[1], "--headless"]);
        await b.WaitForOutputAsync("Listening on");
        string[] seedBArgs = ["--seed", addressOfB, "--data", GetDataDirectory("b")];
        await using var seedBFeed = new StatusFeed(
            SharedProcess.Default.Start(Programs.Tui, fleet.Folder, [.. StatusFeed.Arguments, .. seedBArgs]));
        await seedBFeed.WaitForAsync(
            "seed b lists all three nodes",
            s => s.GetCpu("web") is not null && s.GetCpu("seed") is not null && s.GetCpu("b") is not null,
            () => b.Transcript);
        await fleet.WaitForAsync("seed a lists node b", s => s.GetCpu("b") is not null);

        // A check that is added to the first seed's file reaches the second seed.
        await File.WriteAllTextAsync(Path.Combine(fleet.Data, "checks.conf"), "web = \"127.0.0.1\"");
        await Wait.ForAsync(
            "seed b runs the check", ListChecksOnSeedBAsync, output => output.StartsWith("CHECK") && !output.Contains("different"));
        Assert.Equal("web = \"127.0.0.1\"", await File.ReadAllTextAsync(Path.Combine(GetDataDirectory("b"), "checks.conf")));

        // Joining agents are redirected to the first seed.
        var redirected = await RunningProgram.RunAsync(
            Programs.NodeAgent, fleet.Folder, await CreateJoinArgsAsync(addressOfB, "agent", "late"));
        Assert.Contains(
            $"this seed does not issue certificates; join through seed at {fleet.Address}", Assert.Single(redirected.ErrorLines));

        // While the first seed is down, only the second seed receives samples and commands.
        await a.KillAsync();
        var from = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1;
        await seedBFeed.WaitForAsync("seed b receives five seconds of samples", s => GetLastSampleTime(s) > from + 5, () => b.Transcript);
        var failoverStatus = await Wait.ForSuccessAsync(() => fleet.RunHostedAsync(
            Programs.Tui, "fleet", "--data", GetDataDirectory("b"), "--seed", fleet.Address));
        Assert.Equal("b", new FleetStatus(failoverStatus).Seed);
        await Wait.ForSuccessAsync(() => RunningProgram.RunAsync(
            Programs.Seed,
            fleet.Folder,
            ["maintenance", "start", "web", "--for", "1h", "--reason", "new disk", "--data", GetDataDirectory("b")]));

        // After a restart, the first seed catches up on missed samples and operator commands. The second seed provides the expected
        // timestamps because a busy agent may skip a sample.
        var missed = await Wait.ForAsync(
            "seed b has the samples", () => GetOutageTimestampsAsync(seedBArgs), timestamps => timestamps.Count > 0);
        a = await fleet.StartSeedAsync();
        await Wait.ForAsync(
            "seed a has the missed samples",
            () => GetOutageTimestampsAsync("--seed", fleet.Address, "--data", fleet.Data),
            timestamps => missed.All(timestamps.Contains),
            () => a.Transcript + agent.Transcript);
        Assert.DoesNotContain("down", await fleet.GetStateHistoryAsync("web"));
        agent.Signal(RunningProgram.SigTerm);
        await fleet.WaitForStateAsync("web", "expected-off");

        string GetDataDirectory(string name) => Path.Combine(fleet.Folder, name);

        async Task<string> ListChecksOnSeedBAsync() =>
            (await fleet.RunHostedAsync(Programs.Tui, ["check", "list", .. seedBArgs])).Out;

        async Task<string[]> CreateJoinArgsAsync(string address, string role, string name)
        {
            var joinCommand = (await fleet.RunSeedCommandAsync("join-token", "create", "--role", role)).Trim().Split(' ');
            Assert.Equal(["clustermonitor", role, "join", "--token"], [.. joinCommand[..3], joinCommand[4]]);
            return [role, "join", address, "--token", joinCommand[5], "--name", name, "--data", GetDataDirectory(name)];
        }

        // Returns the agent's sample timestamps that a seed has for the five-second window. Results are discarded if the query failed over
        // to the other seed.
        async Task<List<long>> GetOutageTimestampsAsync(params string[] seedArgs)
        {
            string[] queryArgs =
                ["metric", "history", "web", "system.cpu.utilization", "--since", "10m", "--step", "1s", "--json", .. seedArgs];
            var result = await fleet.RunHostedAsync(Programs.Tui, queryArgs);
            return [.. result.MeansByTimestamp.Keys.Where(s => s >= from && s < from + 5 && !result.Error.Contains("is not responding"))];
        }
    }

    private static long GetLastSampleTime(FleetStatus status) =>
        status.Find("web")?.GetProperty("last_sample") is { ValueKind: JsonValueKind.String } time
            ? time.GetDateTimeOffset().ToUnixTimeSeconds()
            : 0;
}
