using System.CommandLine;
using ClusterMonitor.Hosting.Manual;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Tui.Commands;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests the parts of <c>clustermonitor</c> that do not need a running seed.</summary>
public sealed class CommandTreeTests
{
    private static Dictionary<string, string> LauncherEnvironment => new() { [CliProgram.LauncherVariable] = CliProgram.Name };

    [Theory]
    [InlineData("status --json", "unknown command \"status\"; did you mean `clustermonitor node list`? (see clustermonitor --help)")]
    [InlineData("--data d forget web-1", "unknown command \"forget\" (see clustermonitor --help)")]
    [InlineData("drain", "did you mean `clustermonitor seed drain`?")]
    [InlineData("join a:1", "did you mean `clustermonitor seed join` or `clustermonitor agent join`?")]
    [InlineData("web invite ann", "unknown command \"web\"")]
    [InlineData("alert ack a1 --why x", "unknown option --why")]
    [InlineData("alerts", "did you mean `clustermonitor alert list`?")]
    [InlineData("alerts --help", "did you mean `clustermonitor alert list`?")]
    [InlineData("nodes rm web-1", "did you mean `clustermonitor node remove`?")]
    [InlineData("rules check", "did you mean `clustermonitor rule validate`? (see clustermonitor --help)")]
    [InlineData("node lsit", "unknown command \"node lsit\"; did you mean `clustermonitor node list`? (see clustermonitor node --help)")]
    [InlineData("db check", "did you mean `clustermonitor db verify`?")]
    [InlineData("job backup -- true", "did you mean `clustermonitor agent job`?")]
    [InlineData("xyzzy", "unknown command \"xyzzy\" (see clustermonitor --help)")]
    [InlineData("node list --jsno", "unknown option --jsno; did you mean --json?")]
    [InlineData("seed run --seed 127.0.0.1", "unknown option --seed")]
    [InlineData("seed drain --seed 127.0.0.1", "unknown option --seed")]
    [InlineData("alert unmute", "missing argument ID")]
    public async Task Invalid_command_lines_exit_with_2_and_suggest_a_fix(string line, string expected)
    {
        var (code, _, error) = await TestCli.RunAsync(line.Split(' '), environment: LauncherEnvironment);

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user invite ann --for 9999999d", "--for: must be at most 1000000d")]
    [InlineData("user invite ann --for 999", "--for: must include a unit")]
    [InlineData("token create ann --for 9999999d", "--for: must be at most 1000000d")]
    [InlineData("token create ann --for 30", "--for: must include a unit")]
    [InlineData("join-token create --for 30", "--for: must include a unit")]
    [InlineData("join-token create --for 9999999d", "--for: must be at most 1000000d")]
    [InlineData("incident open Disks --text New --for 9999999d", "--for: must be a duration of at most 36500d")]
    [InlineData("incident open Disks --text New --for infinite", "--for: must be a duration of at most 36500d")]
    [InlineData("incident open Disks --text New --from 9999-12-31T23:00Z --for 2h", "--from: must be a time in the years 1970 to 9000")]
    public async Task Rejects_a_duration_or_time_that_is_out_of_range(string command, string expected)
    {
        var (code, _, error) = await TestCli.RunAsync(command.Split(' '));
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("agent hardware")]
    public async Task A_noun_without_a_verb_prints_its_help(string line)
    {
        var (code, output, error) = await TestCli.RunAsync(line.Split(' '));

        Assert.Equal((ExitCodes.Usage, ""), (code, output));
        Assert.Contains($"clustermonitor {line} [command]", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_root_help_lists_every_command()
    {
        var (code, output, _) = await TestCli.RunAsync(["--help"]);

        Assert.Equal(ExitCodes.Success, code);
        Assert.All(BuildTree().Subcommands.Where(c => !c.Hidden), c => Assert.Contains($"\n  {c.Name} ", output, StringComparison.Ordinal));
    }

    [Fact]
    public void Every_list_and_show_command_has_a_json_option() => Assert.Empty(
        from command in CommandHelp.GetAll(BuildTree())
        where command.Path.Split(' ')[^1] is "list" or "show" && command.Options.All(option => option.Name != "--json")
        select command.Path);

    [Theory]
    [InlineData("completion bash", "' agent hardware list'")]
    [InlineData("completion zsh", "#compdef clustermonitor\n")]
    [InlineData("completion fish", "complete -c clustermonitor -n \"_clustermonitor ' db'\" -a verify")]
    [InlineData("manual", ".SS metric top")]
    public async Task Completion_and_the_man_page_cover_the_whole_tree(string line, string expected) =>
        Assert.Contains(expected, (await TestCli.RunAsync(line.Split(' '))).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("Tui", "seed run --headless", "clustermonitor-seed")]
    [InlineData("Tui", "backup file", "clustermonitor-seed")]
    [InlineData("Tui", "rule validate rules.conf", "clustermonitor-seed")]
    [InlineData("Tui", "receiver test-heartbeat", "clustermonitor-seed")]
    [InlineData("NodeAgent", "receiver test-heartbeat", "clustermonitor-seed")]
    [InlineData("Tui", "agent job backup -- true", "clustermonitor-agent")]
    [InlineData("NodeAgent", "seed run", "clustermonitor-seed")]
    [InlineData("NodeAgent", "node list --json", "clustermonitor-tui")]
    [InlineData("NodeAgent", "", "clustermonitor-tui")]
    [InlineData("NodeAgent", "--data d", "clustermonitor-tui")]
    public async Task A_command_of_another_program_names_its_package(string program, string line, string package)
    {
        var (code, _, error) = await TestCli.RunAsync(
            context => program == "Tui" ? ClientCommands.Build(context) : AgentCommand.Build(context),
            line.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            terminalInput: null,
            LauncherEnvironment);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.EndsWith($"install the {package} package\n", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("NodeAgent", "--help", "agent status", "node |seed |dashboard|Alerting")]
    [InlineData("NodeAgent", "manual", "agent uninstall", "node list")]
    [InlineData("Tui", "--help", "node add", "seed run|backup ")]
    [InlineData("Tui", "seed --help", "list", "run ")]
    [LinuxOnly]
    public async Task The_help_lists_only_installed_commands(string program, string line, string listed, string omitted)
    {
        var (_, output, _) = await TestCli.RunAsync(
            context => program == "Tui" ? ClientCommands.Build(context) : AgentCommand.Build(context),
            line.Split(' '),
            terminalInput: null,
            environment: null);

        Assert.Contains(listed, output, StringComparison.Ordinal);
        Assert.DoesNotMatch($@"(?m)^\s*(\.SS )?(clustermonitor )?({omitted})", output);
    }

    [Fact]
    public async Task Every_command_is_the_same_in_the_client_or_is_left_to_the_seed()
    {
        var patterns = (await TestCli.RunAsync(["client-commands"])).Output.Split('\n');
        var clientPaths = CommandHelp.GetAll(ClientCommands.Build(TestCli.CreateContext()).Root.Command).Select(c => c.Path).ToList();
        Assert.Empty(CommandCatalog.ExtendedBySeed.Except(clientPaths));
        foreach (var command in CommandHelp.GetAll(BuildTree()).Where(command => command is { IsRunnable: true, Path.Length: > 0 }))
        {
            var words = command.Path.Split(' ');
            var isListed = patterns.Contains($"{words[0]}:{words.ElementAtOrDefault(1)}") || patterns.Contains($"{words[0]}:*");
            var needsSeed = !clientPaths.Contains(command.Path) || CommandCatalog.ExtendedBySeed.Contains(string.Join(' ', words.Take(2)));
            Assert.Equal((command.Path, !needsSeed), (command.Path, isListed));
            if (isListed)
            {
                await AssertSameResultAsync([.. words, "--help"]);
                await AssertSameResultAsync([.. words, "--unknown-option"]);
            }
        }

        static async Task AssertSameResultAsync(string[] line) => Assert.Equal(
            await TestCli.RunAsync(line, environment: LauncherEnvironment),
            await TestCli.RunAsync(ClientCommands.Build, line, terminalInput: null, LauncherEnvironment));
    }

    [Fact]
    public async Task The_dashboard_explains_how_to_get_a_seed()
    {
        var (code, _, error) = await TestCli.RunAsync([], environment: LauncherEnvironment);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("no seed found", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Seed", "--headless --data d --config c", null)]
    [InlineData("Seed", "--name seed --port 1", null)]
    [InlineData("Seed", "--name db", null)]
    [InlineData("Seed", "--data d db verify", null)]
    [InlineData("Seed", "--seed a:1 node list", null)]
    [InlineData("Seed", "--version", null)]
    [InlineData("Seed", "--prot 1", "unknown option --prot; did you mean --port?")]
    [InlineData("NodeAgent", "--data d --config c", null)]
    [InlineData("NodeAgent", "--seed a:1 --name agent --label a=b", null)]
    [InlineData("NodeAgent", "helper --config c", null)]
    [InlineData("NodeAgent", "--port 1", "unknown option --port")]
    public void A_program_accepts_the_options_of_its_default_command(string program, string line, string? error)
    {
        var runner = program == "Seed" ? SeedCommands.Build(TestCli.CreateContext()) : AgentCommand.Build(TestCli.CreateContext());

        Assert.Equal(error, runner.Validate(line.Split(' ')));
    }

    [Fact]
    public async Task The_launcher_does_not_start_a_seed_without_a_command()
    {
        var (code, _, error) = await TestCli.RunAsync(["--headless"], environment: LauncherEnvironment);

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains("unknown option --headless", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "--config a agent job backup tar --data x", "agent job --config a backup -- tar --data x")]
    [InlineData(false, "agent job backup -- ls --help", "agent job backup -- ls --help")]
    [InlineData(false, "job backup -- ls", "job backup -- ls")]
    [InlineData(true, "--config a job backup tar --data x", "agent job --config a backup -- tar --data x")]
    [InlineData(true, "agent job job ls", "agent job job -- ls")]
    [InlineData(true, "job list -- ls", "agent job list -- ls")]
    [InlineData(true, "job list --forget", "agent job list --forget")]
    [InlineData(true, "job list", "job list")]
    [InlineData(true, "job list --data x", "job list --data x")]
    public void The_arguments_of_a_job_are_passed_to_its_command(bool isAgentProgram, string line, string expected) =>
        Assert.Equal(expected.Split(' '), JobCommand.NormalizeArguments(TestCli.CreateContext(), line.Split(' '), isAgentProgram));

    [Fact]
    public async Task The_help_of_a_command_lists_only_its_own_examples()
    {
        var (_, output, _) = await TestCli.RunAsync(["agent", "job", "--help"]);

        Assert.Matches("\nExamples:\n  clustermonitor agent job backup -- .*\n      Monitor a cron job.*\n$", output);
    }

    private static Command BuildTree() => SeedCommands.Build(TestCli.CreateContext()).Root.Command;
}
