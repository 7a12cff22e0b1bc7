using System.CommandLine;
using System.CommandLine.Parsing;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Seed.Host.Cli;
using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.CommandHost.Tour;

/// <summary>A shell that runs <c>clustermonitor</c> commands on the real terminal, but in one process, which is ten times faster.</summary>
internal static class TourShell
{
    public static TourCatalog ReadCatalog()
    {
        var runner = SeedCommands.Build(CreateContext());

        // Parsing adds the built-in commands.
        runner.Validate([]);
        return new TourCatalog([.. runner.Root.Command.Subcommands.SelectMany(command => Walk(command, ""))], [.. ViewCatalog.Names]);
    }

    /// <summary>The prompt has the number of the next command, so that a caller can wait for the end of a command.</summary>
    public static async Task RunAsync()
    {
        using var input = new StreamReader("/dev/tty");
        Console.Write("[1]$ ");
        for (var number = 2; await input.ReadLineAsync() is { } line; number++)
        {
            // Erase the screen and the scrollback.
            Console.Write("\e[H\e[2J\e[3J");
            var exitCode = await SeedCommands.Build(CreateContext()).RunAsync([.. CommandLineParser.SplitCommandLine(line)]);
            Console.Write(exitCode == 0 ? $"[{number}]$ " : $"exit code {exitCode} [{number}]$ ");
        }
    }

    private static ProgramContext CreateContext() =>
        ProgramContext.FromCurrentProcess(CliProgram.Name, TimeProvider.System, new Random());

    private static IEnumerable<TourCommand> Walk(Command command, string parentPath)
    {
        if (command.Hidden)
        {
            return [];
        }

        var path = $"{parentPath} {command.Name}".Trim();
        var required = command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues > 0 && !argument.HasDefaultValue);
        var subcommands = command.Subcommands.SelectMany(subcommand => Walk(subcommand, path));
        return command.Action is null ? subcommands : subcommands.Prepend(new TourCommand(path, [.. required.Select(a => a.Name)]));
    }
}
