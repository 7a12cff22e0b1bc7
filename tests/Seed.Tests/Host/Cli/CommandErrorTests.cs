using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Verifies that commands report the actual cause of an error, and do not act on the wrong seed or certificate.</summary>
[Slow]
public sealed class CommandErrorTests : CliTestBase
{
    private string OtherPath => Path.Combine(Folder.Path, "other");

    [Fact]
    public async Task Commands_in_a_restored_directory_do_not_connect_to_the_default_address()
    {
        var backup = Path.Combine(Folder.Path, "seed.backup");
        await RunSuccessfullyAsync("backup", backup);
        await RunSuccessfullyAsync("restore", backup, "--data", OtherPath);

        var (code, _, error) = await RunAsync("node", "list", "--data", OtherPath);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains($"no seed has run in {OtherPath} yet", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commands_say_how_to_start_a_local_seed_that_has_stopped()
    {
        await StopSeedAsync();

        var (code, _, error) = await RunAsync("node", "list");

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("the seed is not running; start it with `clustermonitor seed run --data ", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Application_commands_change_only_scrape_targets()
    {
        await RunSuccessfullyAsync("application", "add", "shop", "http://old.invalid/", "--node", "web-1");
        await RunSuccessfullyAsync("application", "edit", "shop", "url=http://new.invalid/");
        var (_, output, _) = await RunAsync("application", "list", "--targets");
        Assert.Contains("http://new.invalid/", output, StringComparison.Ordinal);

        await RunSuccessfullyAsync("application", "remove", "shop");
        Assert.Contains("agent.conf", (await RunAsync("application", "remove", "nginx")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restoring_an_invalid_file_does_not_create_the_data_directory()
    {
        var file = Path.Combine(Folder.Path, "notes.txt");
        await File.WriteAllTextAsync(file, new string('x', 4096));

        Assert.Contains("is not a valid backup", (await RunAsync("restore", file, "--data", OtherPath)).Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(OtherPath));
    }

    [Theory]
    [InlineData("backup seed.backup")]
    [InlineData("db verify")]
    [InlineData("db migrate")]
    [InlineData("seed drain")]
    public async Task Commands_that_need_the_files_of_a_seed_refer_to_the_seed_host(string line)
    {
        var (code, _, error) = await RunAsync([.. line.Split(' '), "--data", OtherPath]);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("run this command on the seed host", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node add --for 31d", "at most 30 days")]
    [InlineData("node add --name web-*,db-*", "must be a single pattern")]
    [InlineData("node add --kubernetes prod-*", "such as prod")]
    [InlineData("node add --kubernetes prod --name web-*", "--name cannot be used with --kubernetes")]
    [InlineData("application add http://shop.invalid/?token=hunter2 shop --node web-1", "the name before the URL")]
    [InlineData("application add http://shop.invalid/?token=hunter2 --node web-1", "expected NAME URL")]
    [InlineData("application edit shop http://shop.invalid/?token=hunter2", "use --url")]
    [InlineData("token create a\tb", "invalid user name")]
    [InlineData("check add https://shop.example/ headers={hunter2", "invalid list or object for headers")]
    public async Task Invalid_arguments_exit_with_the_usage_code_and_do_not_reveal_secrets(string line, string expected)
    {
        var (code, _, error) = await RunAsync(line.Split(' '));

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backup create", ExitCodes.Usage, "backup has no subcommands")]
    [InlineData("backup restore", ExitCodes.Usage, "use ./restore")]
    [InlineData("backup .", ExitCodes.Failure, "is a directory; specify a file")]
    [InlineData("logs web-1", ExitCodes.Usage, "did you mean `clustermonitor log search`?")]
    [InlineData("node processes web-1", ExitCodes.Usage, "did you mean `clustermonitor process list`")]
    [InlineData("help check", ExitCodes.Usage, "did you mean `clustermonitor check --help`?")]
    [InlineData("query sum by (node) (up)", ExitCodes.Usage, "enclose the expression in quotes")]
    [InlineData("query up - 1", ExitCodes.Usage, "enclose the expression in quotes")]
    [InlineData("query up --snce 1h", ExitCodes.Usage, "unknown option --snce; did you mean --since?")]
    [InlineData("rule show absent", ExitCodes.Failure, "rule absent not found; run `clustermonitor rule list`")]
    [InlineData("rule show memory-ful", ExitCodes.Failure, "did you mean memory-full? Run `clustermonitor rule list`")]
    [InlineData("check add https://shop.example/ interval=1m", ExitCodes.Usage, "unknown key \"shop.example\".interval")]
    [InlineData("node add --address 127.0.0.1", ExitCodes.Failure, "clustermonitor: --address must be")]
    public async Task Common_mistakes_are_reported_with_the_fix(string line, int expectedCode, string expected)
    {
        var (code, _, error) = await RunAsync(line.Split(' '));

        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.Equal(expectedCode, code);
    }

    [Fact]
    public async Task A_missing_data_directory_is_reported_instead_of_its_certificate()
    {
        var (_, _, error) = await RunAsync("node", "list", "--data", OtherPath);

        Assert.Contains($"data directory {OtherPath} does not exist", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Login_and_logout_suggest_revoking_only_the_discarded_certificate()
    {
        await LogInAsync("seed-1");
        var replaced = await LogInAsync("seed-1");
        var (_, loggedOut, _) = await RunRemoteAsync("logout");

        foreach (var message in new[] { replaced, loggedOut })
        {
            var serial = Regex.Match(message, @"cert revoke (\w+)`").Groups[1].Value;
            Assert.Equal($"revoked seed-1 (viewer, {serial})\n", await RunSuccessfullyAsync("cert", "revoke", serial));
        }
    }

    [Fact]
    public async Task A_revoked_login_is_not_reported_as_a_timeout()
    {
        await LogInAsync("ann");
        await RunSuccessfullyAsync("cert", "revoke", "ann");

        var error = "";
        await NodeRegistryHarness.WaitUntilAsync(
            async () => (error = (await RunRemoteAsync("node", "list")).Error).Contains("rejected by the seed", StringComparison.Ordinal));

        Assert.Matches(@"^clustermonitor: cannot connect to \S+ rejected by the seed: .* a new token from this seed\n$", error);
    }

    [Fact]
    public async Task A_viewer_is_told_the_role_that_a_change_requires()
    {
        await LogInAsync("ann");

        Assert.Contains("--role admin`", (await RunRemoteAsync("token", "create", "ci")).Error, StringComparison.Ordinal);
        Assert.Contains(
            "admin role is required", (await RunRemoteAsync("join-token", "create", "--role", "admin")).Error, StringComparison.Ordinal);
        Assert.Contains("--role operator`", (await RunRemoteAsync("config", "delete", "checks", "shop")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_local_certificate_is_listed_as_an_admin_and_is_reissued_by_a_restart()
    {
        var certificates = (await RunSuccessfullyAsync("cert", "list", "--json")).Trim().Split('\n').Select(line => JsonNode.Parse(line)!);
        Assert.Equal("admin", (string?)Assert.Single(certificates, c => (string?)c["name"] == "operator")["role"]);

        await RunAsync("cert", "revoke", "operator");

        await NodeRegistryHarness.WaitUntilAsync(
            async () => (await RunAsync("cert", "list")).Error.Contains("restart the seed to reissue it", StringComparison.Ordinal));
    }

    /// <summary>Logs in as a viewer and returns the standard error output.</summary>
    private async Task<string> LogInAsync(string name)
    {
        var command = (await RunSuccessfullyAsync("join-token", "create", "--role", "viewer")).Trim().Split(' ');
        var (code, _, error) = await RunRemoteAsync([.. command[1..], "--name", name]);
        Assert.True(code == ExitCodes.Success, error);
        return error;
    }

    private Task<(int Code, string Output, string Error)> RunRemoteAsync(params string[] args) =>
        TestCli.RunAsync(args, environment: new() { ["HOME"] = OtherPath });
}
