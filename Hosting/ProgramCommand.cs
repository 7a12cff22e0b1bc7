using System.CommandLine;

namespace ClusterMonitor.Hosting;

/// <summary>One run of a program or of one of its verbs.</summary>
/// <param name="Arguments">Options and arguments that are no settings.</param>
public sealed record ProgramRun(ProgramContext Context, MonitorSettings Settings, ParseResult Arguments);

/// <summary>
/// A command whose options are settings: each option names the key that it sets, above file and environment.
/// Options that are no settings (<c>--json</c>) and arguments are added as they are.
/// </summary>
public sealed class ProgramCommand
{
    private readonly ProgramContext _context;
    private readonly List<(Option Option, string Key, string? Fixed)> _bound;

    internal ProgramCommand(Command command, ProgramContext context, IEnumerable<(Option Option, string Key, string? Fixed)> inherited)
    {
        Command = command;
        _context = context;
        _bound = [.. inherited];
    }

    public Command Command { get; }

    /// <summary>For a verb that loads its settings itself, instead of using <see cref="OnRun"/>.</summary>
    public ProgramContext Context => _context;

    /// <param name="valueName">Its name in the help: <c>PORT</c>.</param>
    /// <param name="check">From <see cref="OptionChecks"/>.</param>
    public void Option(string name, string key, string valueName, string description, Func<string, string?> check, bool recursive = false)
    {
        var option = new Option<string>(name) { HelpName = valueName, Description = description, Recursive = recursive };
        Bind(option, key, null, check);
    }

    /// <summary>An option that may be repeated, for a list or a group.</summary>
    public void List(string name, string key, string valueName, string description, Func<string, string?> check)
    {
        var option = new Option<string[]>(name)
        {
            HelpName = valueName,
            Description = $"{description} (may be repeated)",
            Arity = ArgumentArity.OneOrMore,
        };
        Bind(option, key, null, check);
    }

    /// <param name="value">What it sets: <c>--no-agent</c> sets <c>false</c>.</param>
    public void Flag(string name, string key, bool value, string description)
    {
        var option = new Option<bool>(name) { Description = description, Arity = ArgumentArity.Zero };
        Bind(option, key, value ? "on" : "off", OptionChecks.Any);
    }

    public void Add(params IEnumerable<Symbol> symbols)
    {
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
            {
                Command.Add(argument);
            }
            else
            {
                Command.Add((Option)symbol);
            }
        }
    }

    /// <summary>A verb: it has the recursive options of this command.</summary>
    public ProgramCommand Verb(string name, string description)
    {
        var verb = new Command(name, description);
        Command.Add(verb);
        return new ProgramCommand(verb, _context, _bound.Where(b => b.Option.Recursive));
    }

    public void OnRun(Func<ProgramRun, Task<int>> run) => Command.SetAction(arguments =>
    {
        var settings = SettingsLoader.Load(_context.Environment, Layer(arguments));
        foreach (var warning in settings.Warnings)
        {
            _context.Complain(warning);
        }

        return run(new ProgramRun(_context, settings, arguments));
    });

    /// <summary>Like <see cref="OnRun"/>, for a command that loads its settings itself, to reload them or to handle their errors.</summary>
    /// <param name="run">Its second argument loads the settings; see <see cref="SettingsLoader.Load"/> for the callback.</param>
    public void OnRunWithLoader(Func<ProgramContext, Func<Action<string>, MonitorSettings>, Task<int>> run) => Command.SetAction(
        arguments => run(_context, beforeRead => SettingsLoader.Load(_context.Environment, Layer(arguments), beforeRead)));

    private void Bind(Option option, string key, string? @fixed, Func<string, string?> check)
    {
        if (SettingsLoader.Reference.Find(key) is null)
        {
            throw new ArgumentException($"{option.Name} sets {key}, which is in no reference.conf", nameof(key));
        }

        option.Validators.Add(OptionChecks.Validator(option.Name, check));
        Command.Add(option);
        _bound.Add((option, key, @fixed));
    }

    private HoconObject Layer(ParseResult arguments)
    {
        var layer = HoconObject.Empty;
        foreach (var (option, key, @fixed) in _bound)
        {
            if (arguments.GetResult(option) is { Implicit: false } result)
            {
                var texts = @fixed is null ? result.Tokens.Select(t => t.Value) : [@fixed];
                var value = SettingsLoader.FromTexts(key, texts, new HoconOrigin($"option {option.Name}", 0, 0));
                layer = SettingsLoader.At(key, value).Over(layer);
            }
        }

        return layer;
    }
}
