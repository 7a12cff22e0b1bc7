using System.Text.Json;

namespace ClusterMonitor.EndToEnd.Storage;

/// <summary>Tests the steps for moving a seed in docs/backup.md.</summary>
[Slow]
public sealed class SeedMoveTests
{
    [Fact]
    public async Task Agents_follow_the_announced_address_unless_their_address_is_configured()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        var newPort = MonitoredFleet.GetFreePort();
        var newAddress = $"127.0.0.1:{newPort}";
        await JoinAsync(fleet, "on");
        var off = await JoinAsync(fleet, "off");
        var configured = fleet.StartAgent("configured");
        await fleet.WaitForStateAsync("configured", "up");
        await off.StopAsync();
        await fleet.WaitForStateAsync("off", "left");

        await fleet.RunSeedCommandAsync("seed", "announce", newAddress);
        var report = await WaitForConfirmationsAsync(fleet, $"1 of 3 agents received {newAddress}");
        Assert.Matches("(?s)configured +the address is configured.*off +not connected", report);

        // The agent that was off is told at the old address, and falls back to it after a restart.
        off = fleet.Start(Programs.NodeAgent, "--data", Path.Combine(fleet.Folder, "off"));
        await WaitForConfirmationsAsync(fleet, "2 of 3 agents");
        await off.StopAsync();
        off = fleet.Start(Programs.NodeAgent, "--data", Path.Combine(fleet.Folder, "off"));
        await off.WaitForOutputAsync($"Connected to seed at {fleet.Address}");
        await off.StopAsync();

        await seed.StopAsync();
        await fleet.Start(Programs.Seed, "--headless", "--port", $"{newPort}", "--data", fleet.Data, "--name", "moved")
            .WaitForOutputAsync("Listening on");
        fleet.Start(Programs.NodeAgent, "--data", Path.Combine(fleet.Folder, "off"));
        await Wait.ForAsync("both agents are up at the new address", () => GetUpNodesAsync(fleet), names => names == "moved off on");
        Assert.DoesNotContain(newAddress, configured.Transcript, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_cluster_member_of_a_moved_seed_belongs_to_its_new_host()
    {
        await using var fleet = new MonitoredFleet();
        var seed = await fleet.StartSeedAsync();
        await fleet.WaitForStateAsync("seed", "up");
        await seed.StopAsync();

        await fleet.Start(Programs.Seed, "--headless", "--port", $"{fleet.Port}", "--data", fleet.Data, "--name", "moved")
            .WaitForOutputAsync("Listening on");
        await Wait.ForAsync("the new host is up", () => GetUpNodesAsync(fleet), names => names == "moved");

        var lines = (await fleet.RunSeedCommandAsync("node", "list")).Split('\n');
        Assert.StartsWith("moved ", Assert.Single(lines, line => line.Contains(" up seed ", StringComparison.Ordinal)));
    }

    private static async Task<RunningProgram> JoinAsync(MonitoredFleet fleet, string name)
    {
        var token = await fleet.CreateTokenAsync("agent");
        var agent = fleet.Start(
            Programs.NodeAgent,
            ["agent", "join", fleet.Address, "--token", token, "--name", name, "--data", Path.Combine(fleet.Folder, name)]);
        await fleet.WaitForStateAsync(name, "up");
        return agent;
    }

    private static Task<string> WaitForConfirmationsAsync(MonitoredFleet fleet, string summary) => Wait.ForAsync(
        summary,
        () => fleet.RunSeedCommandAsync("seed", "announce"),
        report => report.StartsWith(summary, StringComparison.Ordinal));

    private static async Task<string> GetUpNodesAsync(MonitoredFleet fleet) => string.Join(
        ' ',
        (await fleet.RunSeedCommandAsync("node", "list", "--json"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonDocument.Parse(line).RootElement)
            .Where(node => node.GetProperty("state").GetString() == "up")
            .Select(node => node.GetProperty("name").GetString())
            .Order(StringComparer.Ordinal));
}
