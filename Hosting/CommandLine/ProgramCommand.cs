using System.CommandLine;
using System.CommandLine.Parsing;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>The context, settings and arguments of a single command invocation.</summary>
/// <param name="Arguments">The parse result, used for options and arguments that are not bound to settings.</param>
public sealed record CommandInvocation(ProgramContext Context, MonitorSettings Settings, ParseResult Arguments)
{
    public CommandOutput Output { get; } = new(Context, Arguments.GetResult(CommandOutput.WideOption) is OptionResult { Implicit: false });
}

/// <summary>
/// A command whose options are bound to settings keys. Option values override the config file and the environment. The command can
/// also have arguments and unbound options, such as <c>--json</c>.
/// </summary>
public sealed class ProgramCommand
{
    private readonly ProgramContext _context;
    private readonly SeedLookup _lookup;
    private readonly List<(Option Option, string Key, string? Fixed)> _bindings;
    private readonly Dictionary<string, ProgramCommand> _groups = [];

    internal ProgramCommand(
        Command command, ProgramContext context, SeedLookup lookup, IEnumerable<(Option Option, string Key, string? Fixed)> inherited)
    {
        _lookup = lookup;
        Command = command;
        _context = context;
        _bindings = [.. inherited];
    }

    public Command Command { get; }

    /// <summary>Gets the program context, for commands that load their own settings instead of using <see cref="SetHandler"/>.</summary>
    public ProgramContext Context => _context;

    /// <summary>Adds an option that is bound to a settings key.</summary>
    /// <param name="valueName">The placeholder shown in the help, such as <c>PORT</c>.</param>
    /// <param name="validate">A validator from <see cref="OptionValidators"/>.</param>
    public void AddOption(
        string name, string key, string valueName, string description, Func<string, string?> validate, bool recursive = false)
    {
        var option = new Option<string>(name) { HelpName = valueName, Description = description, Recursive = recursive };
        Bind(option, key, null, validate);
    }

    /// <summary>Adds an option that is bound to a setting, accepts only the given values and offers them in shell completion.</summary>
    public void AddChoiceOption(string name, string key, string valueName, string description, string[] choices, bool recursive = false)
    {
        var option = new Option<string>(name) { HelpName = valueName, Description = description, Recursive = recursive };
        option.CompletionSources.Add(choices);
        Bind(option, key, null, OptionValidators.OneOf(choices));
    }

    /// <summary>Adds a repeatable option that is bound to a list or block setting.</summary>
    public void AddListOption(string name, string key, string valueName, string description, Func<string, string?> validate)
    {
        var option = new Option<string[]>(name)
        {
            HelpName = valueName,
            Description = $"{description} (repeatable)",
            Arity = ArgumentArity.OneOrMore,
        };
        Bind(option, key, null, validate);
    }

    /// <summary>Adds a flag that is bound to a Boolean setting.</summary>
    /// <param name="value">The value that the flag assigns. For example, <c>--no-agent</c> assigns <c>false</c>.</param>
    public void AddFlag(string name, string key, bool value, string description)
    {
        var option = new Option<bool>(name) { Description = description, Arity = ArgumentArity.Zero };
        Bind(option, key, value ? "on" : "off", OptionValidators.ValidateNotEmpty);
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

    /// <summary>Adds a subcommand that inherits the recursive options of this command.</summary>
    /// <param name="lookup">How the subcommand finds the seed, or null to inherit this from the parent command.</param>
    public ProgramCommand AddCommand(string name, string description, SeedLookup? lookup = null)
    {
        var subcommand = new Command(name, description);
        Command.Add(subcommand);
        var isClient = (lookup ?? _lookup) == SeedLookup.Client;
        var inherited = _bindings.Where(b => b.Option.Recursive || (isClient && b.Key == SeedLocator.AddressKey));
        return new ProgramCommand(subcommand, _context, lookup ?? _lookup, inherited);
    }

    /// <summary>Returns a top-level <c>clustermonitor</c> noun, such as <c>node</c>, to which several classes can add verbs.</summary>
    /// <param name="name">A name listed in <see cref="CommandCatalog"/>, which provides the description.</param>
    public ProgramCommand GetOrAddGroup(string name, SeedLookup? lookup = null)
    {
        if (!_groups.TryGetValue(name, out var group))
        {
            _groups[name] = group = AddCommand(name, CommandCatalog.Get(name).Description, lookup);
        }

        return group;
    }

    /// <summary>Sets a handler that runs in the <see cref="ServiceAccountScope"/> of the data directory.</summary>
    public void SetHandler(Func<CommandInvocation, Task<int>> handler) => SetPrivilegedHandler(async run =>
    {
        using var account = ServiceAccountScope.Enter(new DataFolder(run.Settings.GetString(SeedLocator.DataKey)));
        return await handler(run).ConfigureAwait(false);
    });

    /// <summary>Sets a handler that keeps the privileges of the process, or enters a <see cref="ServiceAccountScope"/> itself.</summary>
    public void SetPrivilegedHandler(Func<CommandInvocation, Task<int>> handler)
    {
        // --seed cannot be a recursive option, because it does not apply to commands such as `seed run`.
        foreach (var (option, _, _) in _bindings.Where(b => !b.Option.Recursive && !Command.Options.Contains(b.Option)))
        {
            Command.Add(option);
        }

        Command.SetAction(async arguments =>
        {
            var settings = SeedLocator.LoadSettings(_context, CreateSettingsLayer(arguments), _lookup);
            foreach (var warning in settings.Warnings)
            {
                _context.WriteError(warning);
            }

            var run = new CommandInvocation(_context, settings, arguments);
            var exitCode = await handler(run).ConfigureAwait(false);
            run.Output.Complete();
            return exitCode;
        });
    }

    /// <summary>
    /// Sets a handler that loads its own settings. Use this method for commands that reload settings or handle load errors.
    /// </summary>
    /// <param name="handler">
    /// The handler. Its second argument is a function that loads the settings and accepts the callback described in
    /// <see cref="SettingsLoader.Load"/>.
    /// </param>
    public void SetHandlerWithLoader(Func<ProgramContext, Func<Action<string>, MonitorSettings>, Task<int>> handler) => Command.SetAction(
        arguments =>
            handler(_context, beforeRead => SettingsLoader.Load(_context.Environment, CreateSettingsLayer(arguments), beforeRead)));

    private void Bind(Option option, string key, string? @fixed, Func<string, string?> validate)
    {
        if (SettingsLoader.ReferenceConfig.Find(key) is null)
        {
            throw new ArgumentException($"option {option.Name} is bound to {key}, which is not defined in any reference.conf", nameof(key));
        }

        option.Validators.Add(OptionValidators.CreateValidator(option.Name, validate));
        Command.Add(option);
        _bindings.Add((option, key, @fixed));
    }

    private HoconObject CreateSettingsLayer(ParseResult arguments)
    {
        var layer = HoconObject.Empty;
        foreach (var (option, key, @fixed) in _bindings)
        {
            if (arguments.GetResult(option) is { Implicit: false } result)
            {
                var values = @fixed is null ? result.Tokens.Select(t => t.Value) : [@fixed];
                var value = SettingsLoader.CreateValue(key, values, new HoconOrigin($"option {option.Name}", 0, 0));
                layer = SettingsLoader.CreateTree(key, value).Over(layer);
            }
        }

        return layer;
    }
}
