using System.CommandLine;
using ClusterMonitor.Hosting.Manual;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Tui.Commands.Unified;

namespace ClusterMonitor.Seed.Tests.Host.Cli;

/// <summary>Tests the parts of <c>clustermonitor</c> that do not need a running seed.</summary>
public sealed class UnifiedCommandTests
{
    [Theory]
    [InlineData("status --json", "unknown command \"status\"; did you mean `clustermonitor node list`? (see clustermonitor --help)")]
    [InlineData("--data d forget web-1", "did you mean `clustermonitor node remove`?")]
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
    [InlineData("alert unsilence", "missing argument ID")]
    public async Task Invalid_command_lines_exit_with_2_and_suggest_a_fix(string line, string expected)
    {
        var (code, _, error) = await TestCli.RunUnifiedAsync(line.Split(' '));

        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("agent hardware")]
    public async Task A_noun_without_a_verb_prints_its_help(string line)
    {
        var (code, output, error) = await TestCli.RunUnifiedAsync(line.Split(' '));

        Assert.Equal((ExitCodes.Usage, ""), (code, output));
        Assert.Contains($"clustermonitor {line} [command]", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_root_help_lists_every_command()
    {
        var (code, output, _) = await TestCli.RunUnifiedAsync(["--help"]);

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
        Assert.Contains(expected, (await TestCli.RunUnifiedAsync(line.Split(' '))).Output, StringComparison.Ordinal);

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
    public async Task A_command_of_another_program_names_its_package(string program, string line, string package)
    {
        var (code, _, error) = await TestCli.RunAsync(
            context => program == "Tui" ? ClientCommands.Build(context) : AgentCommand.Build(context with { Name = UnifiedCli.Name }),
            line.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            terminalInput: null,
            environment: null);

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
            context => program == "Tui" ? ClientCommands.Build(context) : AgentCommand.Build(context with { Name = UnifiedCli.Name }),
            line.Split(' '),
            terminalInput: null,
            environment: null);

        Assert.Contains(listed, output, StringComparison.Ordinal);
        Assert.DoesNotMatch($@"(?m)^\s*(\.SS )?(clustermonitor )?({omitted})", output);
    }

    [Fact]
    public async Task The_dashboard_explains_how_to_get_a_seed()
    {
        var (code, _, error) = await TestCli.RunUnifiedAsync([]);

        Assert.Equal(ExitCodes.Failure, code);
        Assert.Contains("no seed found", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--config a agent job backup tar --data x", "agent job --config a backup -- tar --data x")]
    [InlineData("agent job backup -- ls --help", "agent job backup -- ls --help")]
    [InlineData("job list --data x", "job list --data x")]
    public void The_arguments_of_a_job_are_passed_to_its_command(string line, string expected) =>
        Assert.Equal(expected.Split(' '), JobCommand.NormalizeArguments(TestCli.CreateContext(UnifiedCli.Name), line.Split(' ')));

    [Theory]
    [InlineData("NodeAgent join a:1 --token t", "clustermonitor agent join a:1 --token t")]
    [InlineData("Seed join a:1 --token t", "clustermonitor seed join a:1 --token t")]
    [InlineData("a note\nTui join a:1 --token t", "a note\nclustermonitor login a:1 --token t")]
    public void Join_commands_are_converted(string text, string expected) => Assert.Equal(expected, UnifiedCli.ConvertJoinCommand(text));

    [Theory]
    [InlineData("/opt/Seed", "--unified-cli node", true, "node")]
    [InlineData("/tools/clustermonitor.exe", "node", true, "node")]
    [InlineData("/usr/bin/clustermonitor-seed", "list --unified-cli", false, "list --unified-cli")]
    public void The_first_argument_or_the_executable_name_selects_the_mode(string executable, string line, bool expected, string rest)
    {
        var args = line.Split(' ');

        Assert.Equal(expected, UnifiedCli.IsRequested(ref args, executable));
        Assert.Equal(rest.Split(' '), args);
    }

    private static Command BuildTree() => UnifiedCommand.Build(TestCli.CreateContext()).Root.Command;
}
