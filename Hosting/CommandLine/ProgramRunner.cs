using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>
/// Parses and runs a command line. Errors are written to stderr as a single line. Usage errors exit with code 2, and all other failures
/// with code 1.
/// </summary>
public sealed class ProgramRunner
{
    private readonly ProgramContext _context;
    private readonly Command _root;
    private bool _isTreeComplete;

    /// <summary>
    /// Creates a runner with the common options <c>--config</c>, <c>--data</c>, <c>--log-level</c>, <c>--wide</c>, <c>--help</c> and
    /// <c>--version</c>.
    /// </summary>
    public ProgramRunner(ProgramContext context, string description, SeedLookup lookup = SeedLookup.None)
    {
        _context = context;

        // A RootCommand would be named after the executable.
        _root = new Command(context.Name, description) { new HelpOption(), new VersionOption() };
        foreach (var version in _root.Options.OfType<VersionOption>())
        {
            var commit = ProgramContext.Commit.Length > 0 ? $", commit {ProgramContext.Commit}" : "";
            version.Action = new PrintVersionAction($"{context.Name} {ProgramContext.Version} (.NET {Environment.Version}{commit})");
        }

        Root = new ProgramCommand(_root, context, lookup, []);
        Root.AddOption(
            "--config",
            SettingsLoader.ConfigKey,
            "FILE",
            "Path to a HOCON config file",
            OptionValidators.ValidateNotEmpty,
            recursive: true);
        Root.AddOption(
            "--data",
            "monitor.data",
            "DIR",
            "Data directory [default: ./data; client commands also find a local seed]",
            OptionValidators.ValidateNotEmpty,
            recursive: true);
        Root.AddChoiceOption(
            "--log-level",
            LogFormatter.LevelKey,
            "LEVEL",
            "Log level: debug, info, warning or error [default: info]",
            [.. LogFormatter.LevelNames],
            recursive: true);
        _root.Add(new Option<bool>(CommandOutput.WideOption)
        {
            Description = "Show all columns, rows and text, even if they do not fit the terminal",
            Arity = ArgumentArity.Zero,
            Recursive = true,
        });
    }

    public ProgramCommand Root { get; }

    /// <summary>Gets the words of the command to run if the command line is empty or has only options.</summary>
    internal string[] DefaultCommand { get; init; } = [];

    /// <summary>Gets a callback that receives the root command once all other commands have been added.</summary>
    internal Action<Command>? CompleteTree { get; init; }

    /// <summary>Parses a command line without running it. Returns the error message, or null if the command line is valid.</summary>
    public string? Validate(IReadOnlyList<string> args) => GetParseError(Parse(args));

    /// <summary>Runs the command line. This method can only be called once and does not throw.</summary>
    /// <returns>One of the <see cref="ExitCodes"/> values, or the exit code returned by the command handler.</returns>
    public async Task<int> RunAsync(IReadOnlyList<string> args)
    {
        var parseResult = Parse(args);
        if (IsNounWithoutVerb(parseResult))
        {
            await Parse([.. args, "--help"]).InvokeAsync(new InvocationConfiguration { Output = _context.Error }).ConfigureAwait(false);
            return ExitCodes.Usage;
        }

        if (GetParseError(parseResult) is { } error)
        {
            return ReportUsageError(parseResult, error);
        }

        try
        {
            // Signals are handled by ProgramSignals, and exceptions are handled below.
            return await parseResult.InvokeAsync(new InvocationConfiguration
            {
                Output = _context.Out,
                Error = _context.Error,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
            }).ConfigureAwait(false);
        }
        catch (BrokenPipeException)
        {
            return ExitCodes.Success;
        }
        catch (UsageError e)
        {
            return ReportUsageError(parseResult, e.Message);
        }
        catch (Exception e) when (e is UserError or HoconException or ConfigurationException or IOException)
        {
            _context.WriteError(e.Message);
            WriteExceptionDetails(parseResult, e);
            return (e as UserError)?.ExitCode ?? ExitCodes.Failure;
        }
        catch (UnauthorizedAccessException e)
        {
            _context.WriteError($"{e.Message.TrimEnd('.')}; grant the current user access, or run the command as the owner of the path");
            WriteExceptionDetails(parseResult, e);
            return ExitCodes.Failure;
        }
#pragma warning disable CA1031 // The top-level handler converts any exception to an error message and an exit code.
        catch (Exception e)
#pragma warning restore CA1031
        {
            var cause = e is AggregateException { InnerException: { } inner } ? inner : e;
            _context.WriteError($"unexpected {cause.GetType().Name}: {cause.Message} (run with --log-level debug for details)");
            WriteExceptionDetails(parseResult, e);
            return ExitCodes.Failure;
        }
    }

    private static bool IsNounWithoutVerb(ParseResult parseResult) =>
        parseResult is { Action: ParseErrorAction, Errors.Count: 1, UnmatchedTokens: [], CommandResult.Command.Action: null };

    private ParseResult Parse(IReadOnlyList<string> args)
    {
        if (!_isTreeComplete)
        {
            _isTreeComplete = true;
            CompleteTree?.Invoke(_root);
        }

        var configuration = new ParserConfiguration { ResponseFileTokenReplacer = null };
        if (DefaultCommand.Length > 0 && args is [] or [['-', ..], ..])
        {
            // Only the parser of the default command can tell the value in `--name db` from the command in `--data DIR db verify`.
            var result = _root.Parse([.. DefaultCommand, .. args], configuration);
            if (!result.UnmatchedTokens.Any(IsHandledByRoot) && !args.Any(IsHelpOption))
            {
                return result;
            }
        }

        return _root.Parse(args, configuration);
    }

    private bool IsHandledByRoot(string token) => token == "--version" || _root.Subcommands.Any(command => command.Name == token);

    private bool IsHelpOption(string token) =>
        _root.Options.OfType<HelpOption>().Any(help => help.Name == token || help.Aliases.Contains(token));

    private int ReportUsageError(ParseResult parseResult, string error)
    {
        var path = CommandSuggester.FindUnknownCommand(parseResult) is { } unknown
            ? unknown.ParentPath
            : GetCommandPath(parseResult.CommandResult);
        _context.WriteError($"{error.TrimEnd('.')} (see {path} --help)");
        return ExitCodes.Usage;
    }

    private string GetCommandPath(CommandResult result) =>
        result.Parent is CommandResult parent ? $"{GetCommandPath(parent)} {result.Command.Name}" : _context.Name;

    private string? GetParseError(ParseResult parseResult)
    {
        if (CommandSuggester.FindUnknownCommand(parseResult) is { } unknown)
        {
            return unknown.Error;
        }

        // A misspelled option would be parsed as a positional argument. Allow option-like arguments only after an explicit -- separator.
        var misplacedOption = parseResult.Tokens.Any(t => t.Type == TokenType.DoubleDash) ? null : parseResult.CommandResult.Children
            .OfType<ArgumentResult>()
            .SelectMany(a => a.Tokens)
            .FirstOrDefault(t => t.Value.StartsWith("--", StringComparison.Ordinal))?.Value;
        if (parseResult.Action is not ParseErrorAction && misplacedOption is null)
        {
            return null;
        }

        if ((misplacedOption ?? parseResult.UnmatchedTokens.FirstOrDefault()) is not { } unknownToken)
        {
            var error = parseResult.Errors[0];
            return error.SymbolResult is ArgumentResult { Parent: CommandResult, Tokens.Count: 0 } missing
                ? FormatMissingArgument(missing.Argument, parseResult.CommandResult.Command)
                : error.Message;
        }

        var command = parseResult.CommandResult.Command;
        var options = command.Options.Concat(_root.Options.Where(o => o.Recursive)).Select(o => o.Name);
        var hint = command.Arguments is [.., { Name: "TEXT" }]
            ? "; enclose TEXT in quotes if it contains spaces"
            : CommandSuggester.FormatHint(command, unknownToken);
        return unknownToken.StartsWith('-')
            ? $"unknown option {unknownToken}{SpellingSuggester.FormatHint(unknownToken.Split('=')[0], options)}"
            : $"unknown command or argument \"{unknownToken}\"{hint}";
    }

    /// <summary>Lists all required arguments, because the parser reports the last one when an earlier one is omitted.</summary>
    private static string FormatMissingArgument(Argument missing, Command command)
    {
        var required = command.Arguments.Where(a => a.Arity.MinimumNumberOfValues > 0).Select(a => a.Name).ToList();
        var hint = required.Count > 1 ? $"; expected {string.Join(' ', required)}" : "";
        return $"missing argument {missing.Name}{hint}";
    }

    private void WriteExceptionDetails(ParseResult parseResult, Exception e)
    {
        var level = parseResult.GetResult("--log-level") is { Tokens: [var token, ..] }
            ? token.Value
            : _context.Environment.GetValueOrDefault(SettingsLoader.GetEnvironmentVariableName(LogFormatter.LevelKey));
        if (level == "debug")
        {
            _context.Error.WriteLine(e);
        }
    }

    private sealed class PrintVersionAction(string line) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(line);
            return ExitCodes.Success;
        }
    }
}
