using ClusterMonitor.NodeAgent.Helper.Logs;
using LogSource = ClusterMonitor.NodeAgent.Helper.Logs.LogSource;

namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>The actions that are allowed on this node. By default, no actions are allowed.</summary>
internal sealed record ActionPermissions
{
    public const string ConfigKey = "monitor.agent.actions";
    public const string LogConfigKey = $"{ConfigKey}.{ActionNames.Log}";

    /// <summary>The prefix that identifies a target as a container rather than a unit.</summary>
    public const string ContainerPrefix = "container:";

    public static readonly ActionPermissions None = new();

    private static readonly string[] UnitSuffixes = [".service", ".socket", ".timer", ".target", ".mount", ".path", ".slice", ".scope"];

    /// <summary>Gets the allowed unit name patterns, including the unit suffix, keyed by action.</summary>
    public ImmutableSortedDictionary<string, ImmutableArray<string>> UnitPatterns { get; private init; } =
        ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty;

    /// <summary>Gets the allowed container name patterns, keyed by action.</summary>
    public ImmutableSortedDictionary<string, ImmutableArray<string>> ContainerPatterns { get; private init; } =
        ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty;

    /// <summary>Gets the patterns of the readable logs. A unit pattern such as <c>*</c> never matches another kind of log.</summary>
    public ImmutableArray<LogSource> LogSources { get; private init; } = [];

    public bool CanKillProcesses { get; private init; }

    public ImmutableSortedDictionary<string, AllowedCommand> Commands { get; private init; } =
        ImmutableSortedDictionary<string, AllowedCommand>.Empty;

    /// <exception cref="UserError">The configuration contains an unknown key or an invalid value.</exception>
    public static ActionPermissions FromSettings(MonitorSettings settings)
    {
        var block = new ConfigBlock(settings.GetObject(ConfigKey), ConfigKey);
        try
        {
            var targets = ActionNames.WorkloadActions.ToDictionary(v => v, v => block.GetStrings(v)
                .Where(target => v != ActionNames.Log || LogSource.Parse(target).Kind is LogSourceKind.Unit or LogSourceKind.Container)
                .ToLookup(IsContainer));
            var permissions = new ActionPermissions
            {
                UnitPatterns = targets.ToImmutableSortedDictionary(
                    t => t.Key, t => t.Value[false].Select(NormalizeUnitName).ToImmutableArray()),
                ContainerPatterns = targets.ToImmutableSortedDictionary(
                    t => t.Key, t => t.Value[true].Select(c => c[ContainerPrefix.Length..]).ToImmutableArray()),
                LogSources = [.. block.GetStrings(ActionNames.Log).Select(LogSource.Parse)],
                CanKillProcesses = block.GetBoolean(ActionVerbs.KillDisplayName, defaultValue: false),
                Commands = ParseCommands(block.GetSection(ActionNames.Run)),
            };
            block.RejectUnknownKeys();
            return permissions;
        }
        catch (Hocon.HoconException e)
        {
            throw new UserError(e.Message, e);
        }
        catch (FormatException e)
        {
            throw new UserError($"{LogConfigKey}: {e.Message}", e);
        }
    }

    /// <summary>Returns the permissions for the rotated copies of the allowed log files.</summary>
    public ActionPermissions WithLogFileSuffix(string suffix) => new()
    {
        LogSources = [.. LogSources.Where(s => s.Kind == LogSourceKind.File).Select(s => s with { Name = s.Name + suffix })],
    };

    public static bool IsContainer(string target) => target.StartsWith(ContainerPrefix, StringComparison.Ordinal);

    /// <summary>Returns true if the unit or container matches a pattern that is configured for the action.</summary>
    public bool IsAllowed(string action, string target) => IsContainer(target)
        ? ContainerPatterns.GetValueOrDefault(action, []).Any(p => NamePattern.Matches(p, target[ContainerPrefix.Length..]))
        : UnitPatterns.GetValueOrDefault(action, []).Any(p => NamePattern.Matches(p, NormalizeUnitName(target)));

    /// <summary>Returns true if the log may be read. Wildcards in its name are treated as literal characters.</summary>
    public bool IsLogAllowed(LogSource log) => LogSources.Any(pattern => pattern.Matches(log));

    /// <exception cref="NotAllowedException">The log may not be read.</exception>
    public void EnsureLogAllowed(LogSource log)
    {
        if (!IsLogAllowed(log))
        {
            throw new NotAllowedException($"reading the log {log}", LogConfigKey);
        }
    }

    public static bool HasWildcard(string pattern) => pattern.AsSpan().ContainsAny('*', '?');

    /// <summary>Appends ".service" if the name has no unit suffix, as systemctl does.</summary>
    public static string NormalizeUnitName(string name) =>
        UnitSuffixes.Any(s => name.EndsWith(s, StringComparison.Ordinal)) ? name : name + UnitSuffixes[0];

    private static ImmutableSortedDictionary<string, AllowedCommand> ParseCommands(ConfigBlock? block)
    {
        var commands = ImmutableSortedDictionary.CreateBuilder<string, AllowedCommand>(StringComparer.Ordinal);
        foreach (var name in block?.Keys ?? [])
        {
            var commandBlock = block!.GetSection(name)!;
            commands.Add(AllowedCommand.ValidateName(name, block), new AllowedCommand(
                commandBlock.GetString("command"),
                commandBlock.GetString("user"),
                commandBlock.GetDuration("timeout", TimeSpan.FromHours(1), TimeSpan.FromSeconds(1), HelperCatalog.MaxActionDuration)));
            commandBlock.RejectUnknownKeys();
        }

        return commands.ToImmutable();
    }
}

/// <param name="CommandLine">The command line, which is run with /bin/sh.</param>
/// <param name="User">The name or UID of the user to run the command as.</param>
internal sealed record AllowedCommand(string CommandLine, string User, TimeSpan Timeout)
{
    private const int MaxNameLength = 60;

    /// <summary>Validates a command name. The character set is restricted because the name becomes part of a systemd unit name.</summary>
    public static string ValidateName(string name, ConfigBlock block) =>
        name.Length <= MaxNameLength && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? name
            : throw block.CreateInvalidValueError(name, $"a name of at most {MaxNameLength} letters, digits, hyphens or underscores");
}
