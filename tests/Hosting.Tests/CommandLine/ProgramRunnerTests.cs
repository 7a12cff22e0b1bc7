using System.CommandLine;

namespace ClusterMonitor.Hosting.Tests.CommandLine;

public sealed class ProgramRunnerTests
{
    private readonly StringWriter _out = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };
    private readonly List<MonitorSettings> _capturedSettings = [];
    private Dictionary<string, string> _environment = [];
    private Func<CommandInvocation, Task<int>>? _handler;

    [Fact]
    public async Task Maps_options_to_settings()
    {
        Assert.Equal(
            0,
            await Run("--port", "7", "--no-agent", "--seed", "a:1", "--seed", "b", "--label", "rack=1", "--label=site=x", "--data", "/d"));
        var settings = Assert.Single(_capturedSettings);
        Assert.Equal(7, settings.GetPort("monitor.seed.port"));
        Assert.False(settings.GetBoolean("monitor.seed.agent"));
        Assert.Equal(["a:1", "b"], settings.GetStrings("monitor.agent.seeds"));
        Assert.Equal("1", settings.GetDictionary("monitor.agent.labels")["rack"]);
        Assert.Equal("x", settings.GetDictionary("monitor.agent.labels")["site"]);
        Assert.Equal("/d", settings.GetString("monitor.data"));
        Assert.Equal("", _error.ToString());
    }

    [Fact]
    public async Task Omitted_options_keep_their_defaults()
    {
        Assert.Equal(0, await Run());
        Assert.True(_capturedSettings[0].GetBoolean("monitor.seed.agent"));
        Assert.Empty(_capturedSettings[0].GetStrings("monitor.agent.seeds"));
    }

    [Fact]
    public async Task Options_override_environment_variables()
    {
        _environment = new() { ["MONITOR_SEED_PORT"] = "1", ["MONITOR_LOG_LEVEL"] = "error" };
        Assert.Equal(0, await Run("--port", "2"));
        Assert.Equal(2, _capturedSettings[0].GetPort("monitor.seed.port"));
        Assert.Equal("error", _capturedSettings[0].GetString("monitor.log.level"));
    }

    [Fact]
    public async Task Subcommands_accept_global_options()
    {
        Assert.Equal(0, await Run("status", "--data", "/d", "--json"));
        Assert.Equal("/d", _capturedSettings[0].GetString("monitor.data"));
    }

    [Fact]
    public async Task Exits_with_0_when_the_output_pipe_is_closed()
    {
        var pipe = new PipedOutputWriter(_out, () => _out.ToString().Length >= 6);
        _handler = async run =>
        {
            while (true)
            {
                await pipe.WriteLineAsync("x");
                pipe.Write('y');
            }
        };
        Assert.Equal(0, await Run());
        Assert.Equal("x\nyx\ny", _out.ToString());
        Assert.Equal("", _error.ToString());
    }

    [Theory]
    [InlineData("unknown option --prot; did you mean --port?", "--prot", "1")]
    [InlineData("unknown option --entirely-else", "--entirely-else")]
    [InlineData("unknown command \"statsu\"; did you mean `Seed status`?", "statsu")]
    [InlineData("invalid value \"x\" for --port: must be a port between 0 and 65535", "--port", "x")]
    [InlineData("invalid value \"h:0\" for --seed: must have a port between 1 and 65535", "--seed", "h:0")]
    [InlineData("invalid value \"loud\" for --log-level: must be one of debug, info, warning, error", "--log-level", "loud")]
    [InlineData("--port", "--port")]
    [InlineData("--port", "--port", "1", "--port", "2")]
    [InlineData("invalid value \"x\" for --label: must be KEY=VALUE", "--label", "x")]
    public async Task Prints_one_line_and_exits_with_2_for_an_invalid_command_line(string expectedError, params string[] args)
    {
        Assert.Equal(2, await Run(args));
        var line = Assert.Single(GetLines(_error));
        Assert.StartsWith("Seed: ", line, StringComparison.Ordinal);
        Assert.Contains(expectedError, line, StringComparison.Ordinal);
        Assert.EndsWith(" (see Seed --help)", line, StringComparison.Ordinal);
        Assert.Equal("", _out.ToString());
        Assert.Empty(_capturedSettings);
    }

    [Fact]
    public async Task Usage_error_refers_to_the_help_of_the_subcommand()
    {
        Assert.Equal(2, await Run("status", "--jsno"));
        Assert.Equal(["Seed: unknown option --jsno; did you mean --json? (see Seed status --help)"], GetLines(_error));
    }

    [Fact]
    public async Task Writes_help_and_version_to_stdout()
    {
        Assert.Equal(0, await Run("--help"));
        Assert.Contains("--port <PORT>", _out.ToString(), StringComparison.Ordinal);
        Assert.Contains("--log-level", _out.ToString(), StringComparison.Ordinal);
        _out.GetStringBuilder().Clear();
        Assert.Equal(0, await Run("--version"));
        Assert.StartsWith(
            $"Seed {ProgramContext.Version} (.NET {Environment.Version}", Assert.Single(GetLines(_out)), StringComparison.Ordinal);
        Assert.Matches(@"^\d+\.\d+\.\d+$", ProgramContext.Version);
        Assert.Equal("", _error.ToString());
    }

    [Fact]
    public async Task Prints_one_line_and_exits_with_1_for_a_UserError()
    {
        _handler = _ => throw new UserError("the port is in use; stop the other\nprogram \u001b[2J");
        Assert.Equal(1, await Run());
        Assert.Equal(["Seed: the port is in use; stop the other\\nprogram \\u001b[2J"], GetLines(_error));
    }

    [Fact]
    public async Task Exits_with_2_when_the_handler_throws_a_UsageError()
    {
        _handler = _ => throw new UsageError("no seed configured; specify --seed HOST:PORT");
        Assert.Equal(2, await Run());
        Assert.Equal(["Seed: no seed configured; specify --seed HOST:PORT (see Seed --help)"], GetLines(_error));
    }

    [Fact]
    public async Task Prints_the_stack_trace_of_an_unexpected_exception_only_at_debug_level()
    {
        _handler = async _ =>
        {
            await Task.Yield();
            throw new InvalidOperationException("odd");
        };
        Assert.Equal(1, await Run());
        Assert.Equal(["Seed: unexpected InvalidOperationException: odd (run with --log-level debug for details)"], GetLines(_error));
        Assert.Equal(1, await Run("--log-level", "debug"));
        Assert.Contains(
            nameof(Prints_the_stack_trace_of_an_unexpected_exception_only_at_debug_level), _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reports_the_position_of_a_config_syntax_error()
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder.File("x.conf"), "monitor {\n  name = \"open\n}");
        Assert.Equal(2, await Run("--config", folder.File("x.conf")));
        Assert.StartsWith(
            $"Seed: {folder.File("x.conf")}:2:10: unterminated string", Assert.Single(GetLines(_error)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Warns_about_an_unknown_environment_variable_and_continues()
    {
        _environment = new() { ["MONITOR_SEDE_PORT"] = "1" };
        Assert.Equal(0, await Run());
        Assert.Contains("MONITOR_SEED_PORT", Assert.Single(GetLines(_error)), StringComparison.Ordinal);
    }

    private static string[] GetLines(StringWriter writer) => writer.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private Task<int> Run(params string[] args)
    {
        var context = new ProgramContext(
            "Seed", _out, _error, new ManualTimeProvider(DateTimeOffset.UnixEpoch), new Random(1), _environment, TerminalStatus.None);
        var runner = new ProgramRunner(context, "A program.");
        runner.Root.AddOption("--port", "monitor.seed.port", "PORT", "Where to listen", OptionValidators.ValidatePort);
        runner.Root.AddFlag("--no-agent", "monitor.seed.agent", false, "Not here");
        runner.Root.AddListOption("--seed", "monitor.agent.seeds", "HOST:PORT", "A seed", OptionValidators.ValidateAddress);
        runner.Root.AddListOption("--label", "monitor.agent.labels", "K=V", "A label", OptionValidators.ValidateLabel);
        runner.Root.SetHandler(HandleRun);
        var status = runner.Root.AddCommand("status", "The fleet, once");
        status.Command.Add(new Option<bool>("--json"));
        status.SetHandler(HandleRun);
        return runner.RunAsync(args);

        Task<int> HandleRun(CommandInvocation run)
        {
            _capturedSettings.Add(run.Settings);
            return _handler?.Invoke(run) ?? Task.FromResult(0);
        }
    }
}
