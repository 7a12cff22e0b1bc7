using System.Text.Json.Nodes;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

public sealed class AuditCommandTests : DataFolderTestBase
{
    [Fact]
    public async Task Lists_created_tokens_and_revoked_certificates_without_the_secret()
    {
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        var environment = new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0", ["MONITOR_SEED_AGENT"] = "off" };
        var settings = SettingsLoader.Load(environment, HoconObject.Empty);
        await using (var seed = await TestSeed.StartAsync(
            TestSeed.CreateOptions(settings, Folder, "seed-1", TimeProvider.System, new Random(1)),
            ProgramLog.CreateForStandardError(TestCli.CreateContext(), settings)))
        {
            await seed.StopAsync();
        }

        var secret = (await RunAsync("token", "create", "--name", "web-*")).Output.Trim().Split(' ')[^1];
        Assert.Equal(ExitCodes.Success, (await RunAsync("cert", "revoke", LocalCertificateManager.OperatorName)).Code);

        var json = (await RunAsync("audit", "--json")).Output;
        Assert.Equal(["join-token.create", "certificate.revoke"], JsonNode.Parse(json)!.AsArray().Select(e => (string?)e!["action"]));
        Assert.DoesNotContain(secret, json, StringComparison.Ordinal);
        var table = (await RunAsync("audit", "--action", "join-token")).Output.TrimEnd().Split('\n');
        Assert.Contains("names web-*", Assert.Single(table[1..]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--outcome", "maybe", "--outcome must be")]
    [InlineData("--since", "soon", "--since must be")]
    [InlineData("--action", "confg", "did you mean config?")]
    [InlineData("--user", "ann", "no audit log found")]
    public async Task Reports_invalid_options_and_a_missing_database(string option, string value, string expected)
    {
        var (code, _, error) = await RunAsync("audit", option, value);
        Assert.NotEqual(ExitCodes.Success, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    private Task<(int Code, string Output, string Error)> RunAsync(params string[] args) =>
        TestCli.RunSeedAsync([.. args, "--data", Folder.Path]);
}
