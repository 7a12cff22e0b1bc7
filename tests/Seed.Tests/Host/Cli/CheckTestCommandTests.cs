namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class CheckTestCommandTests : CliTestBase
{
    public CheckTestCommandTests() => SeedEnvironment["MONITOR_SEED_AGENT"] = "on";

    [Fact]
    public async Task Tests_a_check_immediately_after_it_is_added()
    {
        await using var website = FakeHttpServer.WithResponse("200 OK", "ok");
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!(await RunSuccessfullyAsync("node", "list", "--json")).Contains("\"state\":\"up\"", StringComparison.Ordinal))
        {
            await timer.WaitForNextTickAsync(timeout.Token);
        }

        await RunSuccessfullyAsync("check", "add", website.Url, "--name", "shop");

        Assert.Matches("seed-1 +OK", await RunSuccessfullyAsync("check", "test", "shop"));
    }
}
