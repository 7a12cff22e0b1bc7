namespace ClusterMonitor.Seed.Tests.Cli;

public sealed class ClientCommandTests : UnifiedCliTestBase
{
    [Fact]
    public async Task Commands_on_the_seed_host_use_the_operator_certificate()
    {
        await RunSuccessfullyAsync("alert", "silence", "--rule", "filesystem-*", "--for", "1h", "--reason", "new disk");

        Assert.Contains("new disk", await RunSuccessfullyAsync("alert", "list"), StringComparison.Ordinal);
    }
}
