using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace ClusterMonitor.Hosting.Manual;

/// <summary>Adds the help features of <c>clustermonitor</c>: examples, a man page and shell completion.</summary>
internal static class HelpCommands
{
    public static void AddTo(Command root, ProgramContext context)
    {
        foreach (var help in root.Options.OfType<HelpOption>())
        {
            help.Action = new HelpWithExamplesAction((HelpAction)help.Action!, context);
        }

        var shell = new Argument<string>("SHELL")
        {
            HelpName = "SHELL",
            Description = string.Join(", ", CompletionScriptGenerator.Shells),
            CompletionSources = { CompletionScriptGenerator.Shells },
        };
        shell.Validators.Add(OptionValidators.CreateValidator("SHELL", OptionValidators.OneOf(CompletionScriptGenerator.Shells)));
        var completion = new Command("completion", "Generate a shell completion script")
        {
            shell,
        };
        completion.SetAction(
            arguments => context.Out.Write(CompletionScriptGenerator.Generate(arguments.GetValue(shell)!, CommandHelp.GetAll(root))));
        root.Add(completion);

        // Hidden because this command is only used to generate the man page for packages.
        var manual = new Command("manual", "Generate the man page") { Hidden = true };
        manual.SetAction(_ => context.Out.Write(
            ManPageRenderer.Render(ProgramContext.Version, CommandHelp.GetAll(root), SelectAvailable(root, CliExamples.All))));
        root.Add(manual);
    }

    /// <summary>Omits the examples of commands that are not installed.</summary>
    public static List<CommandExample> SelectAvailable(Command root, IEnumerable<CommandExample> examples) =>
        [.. examples.Where(example => IsAvailable(root, example.CommandLine.Split(' ')[1..]))];

    private static bool IsAvailable(Command parent, string[] words) =>
        parent.Subcommands.FirstOrDefault(command => command.Name == words.FirstOrDefault()) is not { } subcommand
        || (!subcommand.Hidden && IsAvailable(subcommand, words[1..]));

    /// <summary>Prints the standard System.CommandLine help, followed by the examples for the selected command.</summary>
    private sealed class HelpWithExamplesAction(HelpAction help, ProgramContext context) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            if (parseResult.CommandResult.Parent is null)
            {
                RootHelpWriter.Write(new CommandOutput(context), parseResult.CommandResult.Command);
                return ExitCodes.Success;
            }

            var exitCode = help.Invoke(parseResult);
            var path = CliProgram.Name;
            for (var command = parseResult.CommandResult; command.Parent is not null; command =
                (System.CommandLine.Parsing.CommandResult)command.Parent)
            {
                path = path.Insert(CliProgram.Name.Length, " " + command.Command.Name);
            }

            var matching = SelectAvailable(parseResult.RootCommandResult.Command, CliExamples.All)
                .FindAll(e => (e.CommandLine + " ").StartsWith(path + " ", StringComparison.Ordinal));
            var output = parseResult.InvocationConfiguration.Output;
            if (matching.Count > 0)
            {
                output.WriteLine("Examples:");
            }

            foreach (var example in matching)
            {
                output.WriteLine($"  {example.CommandLine}");
                output.WriteLine($"      {example.Description}");
            }

            return exitCode;
        }
    }
}
