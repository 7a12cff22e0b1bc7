namespace ClusterMonitor.EndToEnd.Fleet;

[Slow]
public sealed class ForgetTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Revokes_the_certificate_if_it_is_still_valid(bool isRevoked)
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartHostedSeedAsync();
        var token = await fleet.CreateTokenAsync("agent");
        var agent = fleet.Start(
            Programs.NodeAgent,
            ["agent", "join", fleet.Address, "--token", token, "--name", "old-1", "--data", Path.Combine(fleet.Folder, "old")]);
        await fleet.WaitForStateAsync("old-1", "up");
        await agent.StopAsync();
        await fleet.WaitForStateAsync("old-1", "left");
        if (isRevoked)
        {
            await fleet.RunSeedCommandAsync("cert", "revoke", "old-1");
        }

        var output = await fleet.RunSeedCommandAsync("node", "remove", "old-1", "--yes");

        Assert.Equal(isRevoked ? "Removed old-1" : "Removed old-1 and revoked its certificate", output.TrimEnd());
        Assert.Matches("old-1 +agent +revoked ", await fleet.RunSeedCommandAsync("cert", "list"));
    }
}
