using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Seed.Host.Cli;

namespace ClusterMonitor.Seed.Tests;

internal static class TestCli
{
    public static ProgramContext CreateContext(TextWriter? error = null) => new(
        CliProgram.Name,
        TextWriter.Null,
        error ?? TextWriter.Null,
        TimeProvider.System,
        new Random(1),
        new Dictionary<string, string>(),
        TerminalStatus.None);

    /// <summary>Runs a <c>clustermonitor</c> command in process and captures its output.</summary>
    /// <param name="terminalInput">The responses to prompts, or null to run without a terminal.</param>
    public static Task<(int Code, string Output, string Error)> RunAsync(
        string[] args, Queue<string>? terminalInput = null, Dictionary<string, string>? environment = null) =>
        RunAsync(SeedCommands.Build, args, terminalInput, environment);

    public static async Task<(int Code, string Output, string Error)> RunAsync(
        Func<ProgramContext, ProgramRunner> build, string[] args, Queue<string>? terminalInput, Dictionary<string, string>? environment)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new ConcurrentStringWriter { NewLine = "\n" };
        var terminals = TerminalStatus.None with { IsInputTerminal = terminalInput?.Count > 0 };
        var context = new ProgramContext(
            CliProgram.Name, output, error, TimeProvider.System, new Random(1), DiscoveryOptOut.CreateEnvironment(environment), terminals)
        {
            ReadLine = _ => terminalInput!.Dequeue(),
            OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', terminalInput ?? []))),
        };
        return (await build(context).RunAsync(args), output.ToString(), error.ToString());
    }

    /// <summary>Runs a subcommand of <c>agent</c> in the agent program.</summary>
    public static async Task<(int Code, string Error)> RunAgentAsync(params string[] args)
    {
        using var error = new ConcurrentStringWriter();
        var code = await AgentCommand.Build(CreateContext(error)).RunAsync(["agent", .. args]);
        return (code, error.ToString());
    }
}
