namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class TestHeartbeatCommandTests : DataFolderTestBase
{
    [Theory]
    [InlineData("heartbeat")]
    [InlineData("sign-of-life")]
    public async Task Requests_the_URL_in_the_rules_file_without_a_running_seed(string key)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "OK");
        await File.WriteAllTextAsync(Folder.RulesFile, $"{key}.url = \"{server.Url}/ping\"");

        var (code, _, error) = await TestCli.RunAsync(["receiver", "test-heartbeat", "--data", Folder.Path]);

        Assert.Equal((ExitCodes.Success, ""), (code, error));
        Assert.Equal("/ping", Assert.Single(server.Requests).Target);
    }
}
