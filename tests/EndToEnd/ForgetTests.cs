namespace ClusterMonitor.EndToEnd;

public sealed class ForgetTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reports_a_certificate_only_if_it_is_still_valid(bool isRevoked)
    {
        await using var fleet = new MonitoredFleet();
        await fleet.StartSeedAsync();
        var token = await fleet.CreateTokenAsync("agent");
        var agent = fleet.Start(
            Programs.NodeAgent, "join", fleet.Address, "--token", token, "--name", "old-1", "--data", Path.Combine(fleet.Folder, "old"));
        await fleet.WaitForStateAsync("old-1", "up");
        await agent.StopAsync();
        await fleet.WaitForStateAsync("old-1", "left");
        if (isRevoked)
        {
            await fleet.RunSeedCommandAsync("cert", "revoke", "old-1");
        }

        var output = await fleet.RunSeedCommandAsync("forget", "old-1");

        string[] expected = isRevoked
            ? ["Removed old-1"]
            :
            [
                "Removed old-1",
                "The certificate of old-1 is still valid, so the node will rejoin when its agent starts. "
                    + "To prevent this, run `Seed cert revoke old-1`",
            ];
        Assert.Equal(expected, output.TrimEnd().Split(Environment.NewLine));
        Assert.Matches($"old-1 +agent +{(isRevoked ? "revoked" : "valid")} ", await fleet.RunSeedCommandAsync("cert", "list"));
    }
}
