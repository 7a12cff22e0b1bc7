using System.Net;
using System.Net.NetworkInformation;

namespace ClusterMonitor.EndToEnd.Fleet;

/// <summary>Connects agents to the web server of a seed. tests/install-command.sh adds nginx and an outbound proxy.</summary>
[Slow]
public sealed class TunnelTests
{
    [Fact]
    public async Task An_agent_connects_through_the_web_server_while_remote_agents_are_allowed()
    {
        await using var fleet = new MonitoredFleet();
        var (url, config) = await ConfigureHttpsAsync(fleet);
        var seed = await fleet.StartHostedSeedAsync("--config", config, "--no-agent");
        var token = (await fleet.RunSeedCommandAsync("join-token", "create")).Trim().Split(' ')[^1];
        var agent = fleet.Start(Programs.NodeAgent, "agent", "join", url, "--token", token, "--wait", "--name", "web-1", "--data", "web-1");
        await agent.WaitForOutputAsync("allow remote agents");

        await fleet.RunSeedCommandAsync("config", "set", "listeners", "remote-agents", "address = \"https://monitor.example/a/\"");
        await fleet.WaitForStateAsync("web-1", "up");
        Assert.Contains("join https://monitor.example/a --token", await fleet.RunSeedCommandAsync("join-token", "create"));
        var listener = Assert.Single(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), l => l.Port == fleet.Port);
        Assert.Equal(IPAddress.Loopback, listener.Address);

        var local = fleet.Start(Programs.NodeAgent, "--seed", url, "--name", "local", "--data", fleet.Data);
        await local.WaitForOutputAsync("only valid for agents on the seed host");
        await local.KillAsync();

        await agent.StopAsync();
        await fleet.WaitForStateAsync("web-1", "left");
        fleet.Start(Programs.NodeAgent, "--data", "web-1");
        await fleet.WaitForStateAsync("web-1", "up");

        await fleet.RunSeedCommandAsync("config", "delete", "listeners", "remote-agents");
        await fleet.WaitForAsync("the node is disconnected", status => status.GetState("web-1") is "unreachable" or "down");
        Assert.DoesNotContain("ERROR", seed.Transcript, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_rejoins_without_a_timeout_if_the_seed_advertises_another_address()
    {
        await using var fleet = new MonitoredFleet();
        var (url, config) = await ConfigureHttpsAsync(fleet);
        var seed = await fleet.StartSeedAsync("--config", config, "--no-agent");
        await fleet.RunSeedCommandAsync("config", "set", "listeners", "remote-agents", "address = \"https://monitor.example\"");
        var token = (await fleet.RunSeedCommandAsync("join-token", "create")).Trim().Split(' ')[^1];
        var agent = fleet.Start(Programs.NodeAgent, "agent", "join", url, "--token", token, "--wait", "--name", "web-1", "--data", "web-1");
        await agent.WaitForOutputAsync($"Connected to seed at {url}");

        await seed.KillAsync();
        await File.AppendAllTextAsync(config, "\nmonitor.seed { host = \"0.0.0.0\", public-host = \"127.0.0.2\" }");
        await fleet.StartSeedAsync("--config", config, "--no-agent");

        await agent.WaitForOutputAsync($"the seed at {url} advertises");
        await agent.WaitForOutputAsync($"Rejoining the cluster of seed {url}: seed shut down");
        await fleet.WaitForStateAsync("web-1", "up");
    }

    private static async Task<(string Url, string ConfigFile)> ConfigureHttpsAsync(MonitoredFleet fleet)
    {
        var (certificate, key) = await ChromiumTestBase.CreateCertificateAsync(fleet.Folder);
        var port = MonitoredFleet.GetFreePort();
        var config = Path.Combine(fleet.Folder, "seed.conf");
        await File.WriteAllTextAsync(
            config, $"monitor.seed.web {{ enabled = on, port = {port}, certificate = \"{certificate}\", key = \"{key}\" }}");
        return ($"https://127.0.0.1:{port}", config);
    }
}
