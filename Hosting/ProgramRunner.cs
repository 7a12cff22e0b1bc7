using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using ClusterMonitor.Hosting.Manual;

namespace ClusterMonitor.Hosting;

/// <summary>
/// A program's command line from arguments to exit code. An error is one line on stderr with its remedy:
/// a wrong command line exits with 2, anything else that fails with 1.
/// </summary>
public sealed class ProgramRunner
{
    private readonly ProgramContext _context;
    private readonly RootCommand _root;
    private readonly List<Example> _examples = [];

    /// <summary>
    /// A program with the options that all have: <c>--config</c>, <c>--data</c>, <c>--log-level</c>, <c>--help</c>, <c>--version</c>.
    /// </summary>
    public ProgramRunner(ProgramContext context, string description)
    {
        _context = context;
        _root = new RootCommand(description);
        _root.Directives.Clear();
        foreach (var version in _root.Options.OfType<VersionOption>())
        {
            version.Action = new PrintVersion(
                $"{context.Name} {ProgramContext.Version}{(ProgramContext.Commit.Length > 0 ? $" (commit {ProgramContext.Commit})" : "")}");
        }

        Root = new ProgramCommand(_root, context, []);
        Root.Option(
            "--config", SettingsLoader.ConfigKey, "FILE", "Settings in HOCON, over the defaults", OptionChecks.Any, recursive: true);
        Root.Option(
            "--data",
            "monitor.data",
            "DIR",
            "Folder of certificates, history and logs [default: ./data]",
            OptionChecks.Any,
            recursive: true);
        Root.Option(
            "--log-level",
            ProgramLogging.LevelKey,
            "LEVEL",
            "debug, info, warning or error [default: info]",
            OptionChecks.OneOf(ProgramLogging.Levels.ToArray()),
            recursive: true);
    }

    public ProgramCommand Root { get; }

    /// <summary>Adds an example to the help of its command, and of the commands above.</summary>
    /// <param name="line">The command line, with the program's name.</param>
    public void Example(string line, string purpose) => _examples.Add(new Example(line, purpose));

    /// <summary>The fault of a command line, without running it; null: none.</summary>
    public string? Check(IReadOnlyList<string> args) => Problem(Parse(args));

    /// <summary>Runs, once. Never throws.</summary>
    /// <returns>The exit code, one of <see cref="ExitCodes"/> or what the program's own run gave.</returns>
    public async Task<int> RunAsync(IReadOnlyList<string> args)
    {
        var parsed = Parse(args);
        if (Problem(parsed) is { } problem)
        {
            return Usage(problem);
        }

        try
        {
            // Signals are the program's own business (ProgramSignals), and so are exceptions.
            return await parsed.InvokeAsync(new InvocationConfiguration
            {
                Output = _context.Out,
                Error = _context.Error,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
            }).ConfigureAwait(false);
        }
        catch (ReaderGoneException)
        {
            return ExitCodes.Done;
        }
        catch (UsageError e)
        {
            return Usage(e.Message);
        }
        catch (Exception e) when (e is UserError or HoconException or ConfigurationException)
        {
            _context.Complain(e.Message);
            Details(parsed, e);
            return (e as UserError)?.ExitCode ?? ExitCodes.Failed;
        }
#pragma warning disable CA1031 // The last line of defence: whatever it is becomes one line and an exit code.
        catch (Exception e)
#pragma warning restore CA1031
        {
            var cause = e is AggregateException { InnerException: { } inner } ? inner : e;
            _context.Complain($"unexpected {cause.GetType().Name}: {cause.Message} (run with --log-level debug for the details)");
            Details(parsed, e);
            return ExitCodes.Failed;
        }
    }

    private ParseResult Parse(IReadOnlyList<string> args)
    {
        ManualVerbs.AddTo(_root, _context, _examples);
        return _root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
    }

    private int Usage(string problem)
    {
        _context.Complain($"{problem.TrimEnd('.')}; see {_context.Name} --help");
        return ExitCodes.Usage;
    }

    private string? Problem(ParseResult parsed)
    {
        // An argument takes a misspelt option as its own; behind a lone -- that is meant.
        var swallowed = parsed.Tokens.Any(t => t.Type == TokenType.DoubleDash) ? null : parsed.CommandResult.Children
            .OfType<ArgumentResult>()
            .SelectMany(a => a.Tokens)
            .FirstOrDefault(t => t.Value.StartsWith("--", StringComparison.Ordinal))?.Value;
        if (parsed.Action is not ParseErrorAction && swallowed is null)
        {
            return null;
        }

        if ((swallowed ?? parsed.UnmatchedTokens.FirstOrDefault()) is not { } unknown)
        {
            return parsed.Errors[0].Message;
        }

        var command = parsed.CommandResult.Command;
        var options = command.Options.Concat(_root.Options.Where(o => o.Recursive)).Select(o => o.Name);
        return unknown.StartsWith('-')
            ? $"there is no option {unknown}{DidYouMean.Hint(unknown.Split('=')[0], options)}"
            : $"\"{unknown}\" is not expected here{DidYouMean.Hint(unknown, command.Subcommands.Select(c => c.Name))}";
    }

    private void Details(ParseResult parsed, Exception e)
    {
        var level = parsed.GetResult("--log-level") is { Tokens: [var token, ..] }
            ? token.Value
            : _context.Environment.GetValueOrDefault(SettingsLoader.VariableOf(ProgramLogging.LevelKey));
        if (level == "debug")
        {
            _context.Error.WriteLine(e);
        }
    }

    private sealed class PrintVersion(string line) : SynchronousCommandLineAction
    {
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(line);
            return ExitCodes.Done;
        }
    }
}
