namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>The systemd units restart a program after any exit code other than 2.</summary>
public sealed class InvalidConfigExitCodeTests : DataFolderTestBase
{
    [Theory]
    [InlineData("monitor.seed.web.host = localhost", "must be a local IP address")]
    [InlineData("monitor.seed.web.key = web.key", "must be set together")]
    [InlineData("monitor.seed.web.proxies = [proxy]", "monitor.seed.web.proxies")]
    [InlineData("monitor.seed.storage.connection-string = \"Unknown=1\"", "monitor.seed.storage.connection-string")]
    [InlineData("akka.loglevel = loud", "akka section")]
    [InlineData("akka.actor.provider = unknown", "akka section")]
    public async Task A_seed_with_an_invalid_config_exits_with_code_2(string setting, string expected)
    {
        var config = Path.Combine(Folder.Path, "invalid.conf");
        await File.WriteAllTextAsync(config, $"monitor.seed.web {{ enabled = on, port = 0 }}\n{setting}");

        var (code, _, error) = await TestCli.RunAsync(
            ["--headless", "--no-agent", "--port", "0", "--data", Folder.Path, "--config", config]);

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }
}
