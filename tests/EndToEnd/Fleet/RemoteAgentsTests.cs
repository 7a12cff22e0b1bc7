namespace ClusterMonitor.EndToEnd.Fleet;

public sealed class RemoteAgentsTests
{
    [FactRequires("ip own-networks")]
    public async Task A_running_seed_allows_remote_agents_keeps_the_setting_and_disallows_them_again()
    {
        await using var network = await NamespaceNetwork.CreateAsync(agentHostCount: 1);
        var seed = await StartSeedAsync();
        Assert.Contains("again with --address HOST", (await network.RunAsync(Programs.Seed, "join-token", "create")).Error);

        await network.QueryAsync(Programs.Seed, "config", "set", "listeners", "remote-agents", "address = \"10.77.1.1\"");
        await seed.WaitForOutputAsync("Accepting remote agents");
        var joinCommand = (await network.QueryAsync(Programs.Seed, "join-token", "create")).Trim().Split(' ');
        Assert.Equal(["clustermonitor", "agent", "join", "10.77.1.1:4053"], joinCommand[..4]);
        var agent = network.Start(1, Programs.NodeAgent, [.. joinCommand[1..], "--data", network.GetDataDirectory(1), "--name", "web-1"]);
        await WaitForAsync("the remote node is up", status => status.GetState("web-1") == "up");
        Assert.Contains("listeners/remote-agents", await network.QueryAsync(Programs.Seed, "audit", "list"));

        await seed.KillAsync();
        seed = await StartSeedAsync();
        await seed.WaitForOutputAsync("Listening on 0.0.0.0:4053");
        await WaitForAsync("the remote node is up after the restart", status => status.GetState("web-1") == "up");

        await network.QueryAsync(Programs.Seed, "config", "delete", "listeners", "remote-agents");
        await seed.WaitForOutputAsync("No longer accepting remote agents");
        await WaitForAsync(
            "only the seed's own node is up",
            status => status.GetState("web-1") is "unreachable" or "down" && status.GetState("seed") == "up");
        Assert.Contains("Connected to seed at 10.77.1.1:4053", agent.Transcript);
        Assert.DoesNotContain("127.0.0.1", agent.Transcript);

        Task WaitForAsync(string description, Func<FleetStatus, bool> predicate) => Wait.ForAsync(
            description, async () => new FleetStatus(await network.QueryAsync(Programs.Tui, "fleet")), predicate);

        async Task<RunningProgram> StartSeedAsync()
        {
            var started = network.Start(0, Programs.Seed, "--headless", "--data", network.GetDataDirectory(0), "--name", "seed");
            await started.WaitForOutputAsync("Listening on");
            return started;
        }
    }
}
