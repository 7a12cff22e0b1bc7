using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

[Slow]
public sealed class ClientCommandTests : CliTestBase
{
    private Dictionary<string, string> UserEnvironment => new() { ["HOME"] = Path.Combine(Folder.Path, "home"), ["USER"] = "ann" };

    private UserStateFolder UserState => UserStateFolder.Locate(UserEnvironment.GetValueOrDefault)!;

    [Fact]
    public async Task Commands_on_the_seed_host_use_the_operator_certificate()
    {
        var output = await RunSuccessfullyAsync("alert", "mute", "--rule", "filesystem-*", "--for", "1h");
        var id = Regex.Match(output, @"\bs\d+\b").Value;

        Assert.Equal(ExitCodes.Success, (await RunAsync("alert", "unmute", id)).Code);
        Assert.Equal(ExitCodes.Failure, (await RunAsync("alert", "unmute", "s999")).Code);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("container")]
    public async Task An_empty_list_prints_no_JSON_lines(string noun) => Assert.Empty(await RunSuccessfullyAsync(noun, "list", "--json"));

    [Theory]
    [InlineData("cpu", "system.cpu.utilization", "{}")]
    [InlineData("memory", "system.memory.utilization", "{}")]
    [InlineData("disk", "system.filesystem.utilization", """{"mountpoint":"/"}""")]
    [InlineData("disk{mountpoint=/srv}", "system.filesystem.utilization", """{"mountpoint":"/srv"}""")]
    [InlineData("rx{device=eth0}", "system.network.io", """{"device":"eth0","direction":"receive"}""")]
    [InlineData("load{}", "load", "{}")]
    public async Task Metric_shorthands_are_expanded(string text, string metric, string attributes)
    {
        var top = JsonNode.Parse(await RunSuccessfullyAsync("metric", "top", text, "--json"))!;

        Assert.Equal((metric, attributes), ((string?)top["metric"], top["attributes"]!.ToJsonString()));
    }

    [Fact]
    public async Task Login_saves_a_private_certificate_that_commands_use_until_logout()
    {
        var (code, output, _) = await RunAsUserAsync(await CreateLoginCommandAsync("operator"));
        Assert.Equal(ExitCodes.Success, code);
        Assert.Matches(@"^Logged in to \S+ as ann-\S+ \(operator\)", output);
        Assert.False(FileModes.IsMorePermissiveThan(UserState.Login.Path, FileModes.OwnerFolder));
        Assert.Equal(ExitCodes.Success, (await RunAsUserAsync("alert", "mute", "--rule", "*", "--for", "1h")).Code);

        Assert.Equal(ExitCodes.Success, (await RunAsUserAsync("logout")).Code);
        Assert.Contains("no seed found", (await RunAsUserAsync("node", "list")).Error, StringComparison.Ordinal);
        Assert.Equal((ExitCodes.Failure, "", "clustermonitor: not logged in\n"), await RunAsUserAsync("logout"));
    }

    [Fact]
    public async Task A_login_takes_precedence_over_the_local_seed_and_keeps_its_role()
    {
        UserState.LastSeed.Write(Folder.Path);
        string[] mute = ["alert", "mute", "--rule", "*", "--for", "1h"];
        Assert.Equal(ExitCodes.Success, (await RunAsUserAsync(mute)).Code);

        await RunAsUserAsync(await CreateLoginCommandAsync("viewer"));

        Assert.Equal(ExitCodes.Success, (await RunAsUserAsync("node", "list")).Code);
        Assert.Equal(ExitCodes.Failure, (await RunAsUserAsync(mute)).Code);
        Assert.Equal(ExitCodes.Success, (await RunAsUserAsync([.. mute, "--data", Folder.Path])).Code);
    }

    [Fact]
    public async Task A_seed_joins_with_the_default_data_directory()
    {
        var command = (await RunSuccessfullyAsync("join-token", "create", "--role", "seed")).Trim().Split(' ');
        var directory = Directory.CreateDirectory(Path.Combine(Folder.Path, "standby")).FullName;

        // A separate process is required, because the default data directory is relative to the working directory.
        using var join = Process.Start(new ProcessStartInfo(
            "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "Seed.dll"), .. command[1..], "--name", "seed-2", "--no-run"])
        {
            WorkingDirectory = directory,
            RedirectStandardError = true,
            Environment = { ["HOME"] = directory },
        })!;
        var error = await join.StandardError.ReadToEndAsync();
        await join.WaitForExitAsync();

        Assert.True(join.ExitCode == ExitCodes.Success, error);
        Assert.True(File.Exists(new DataFolder(Path.Combine(directory, "data")).JoinedSeedFile));
    }

    private async Task<string[]> CreateLoginCommandAsync(string role)
    {
        var output = await RunSuccessfullyAsync("join-token", "create", "--role", role);
        return ["login", Host.Address.ToString(), "--token", output.Trim().Split(' ')[^1]];
    }

    private Task<(int Code, string Output, string Error)> RunAsUserAsync(params string[] args) =>
        TestCli.RunAsync(args, environment: UserEnvironment);
}
