using System.IO.Enumeration;

namespace ClusterMonitor.NodeAgent.Helper.Actions;

/// <summary>The actions that the machine's owner allows; none by default.</summary>
internal sealed record ActionRights
{
    public const string Key = "monitor.agent.deeds";

    /// <summary>A target that starts with this is a container, not a unit.</summary>
    public const string Container = "container:";

    public static readonly ActionRights None = new();

    private static readonly string[] Suffixes = [".service", ".socket", ".timer", ".target", ".mount", ".path", ".slice", ".scope"];

    /// <summary>Patterns of units, with their suffix, by verb.</summary>
    public ImmutableSortedDictionary<string, ImmutableArray<string>> Units { get; private init; } =
        ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty;

    /// <summary>Patterns of containers by verb.</summary>
    public ImmutableSortedDictionary<string, ImmutableArray<string>> Containers { get; private init; } =
        ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty;

    /// <summary>Whether processes may be ended.</summary>
    public bool EndsProcesses { get; private init; }

    public ImmutableSortedDictionary<string, AllowedCommand> Commands { get; private init; } =
        ImmutableSortedDictionary<string, AllowedCommand>.Empty;

    /// <exception cref="UserError">A key is unknown, or a value is none.</exception>
    public static ActionRights Of(MonitorSettings settings)
    {
        var block = new ConfigBlock(settings.Group(Key), Key);
        try
        {
            var targets = ActionVerbs.OfTargets.ToDictionary(v => v, v => block.Texts(v).ToLookup(IsContainer));
            var rights = new ActionRights
            {
                Units = targets.ToImmutableSortedDictionary(t => t.Key, t => t.Value[false].Select(UnitName).ToImmutableArray()),
                Containers = targets.ToImmutableSortedDictionary(
                    t => t.Key, t => t.Value[true].Select(c => c[Container.Length..]).ToImmutableArray()),
                EndsProcesses = block.Flag(ActionVerbs.End, ifAbsent: false),
                Commands = CommandsOf(block.Inner(ActionVerbs.Run)),
            };
            block.NoOthers();
            return rights;
        }
        catch (Hocon.HoconException e)
        {
            throw new UserError(e.Message, e);
        }
    }

    public static bool IsContainer(string target) => target.StartsWith(Container, StringComparison.Ordinal);

    /// <summary>Whether a pattern for this verb matches the unit or container.</summary>
    public bool Allows(string verb, string target) => IsContainer(target)
        ? Containers.GetValueOrDefault(verb, []).Any(p => Fits(p, target[Container.Length..]))
        : Units.GetValueOrDefault(verb, []).Any(p => Fits(p, UnitName(target)));

    public static bool HasWildcard(string pattern) => pattern.AsSpan().ContainsAny('*', '?');

    /// <summary>Whether a pattern with <c>*</c> and <c>?</c> fits a name. Backslashes are part of the names of units.</summary>
    public static bool Fits(string pattern, string name) =>
        FileSystemName.MatchesSimpleExpression(pattern.Replace("\\", "\\\\", StringComparison.Ordinal), name, ignoreCase: false);

    /// <summary>A name without a suffix is a service, as for systemctl.</summary>
    public static string UnitName(string name) =>
        Suffixes.Any(s => name.EndsWith(s, StringComparison.Ordinal)) ? name : name + Suffixes[0];

    private static ImmutableSortedDictionary<string, AllowedCommand> CommandsOf(ConfigBlock? block)
    {
        var commands = ImmutableSortedDictionary.CreateBuilder<string, AllowedCommand>(StringComparer.Ordinal);
        foreach (var name in block?.Keys ?? [])
        {
            var one = block!.Inner(name)!;
            commands.Add(AllowedCommand.Checked(name, block), new AllowedCommand(
                one.Text("command"),
                one.Text("user"),
                one.Duration("timeout", TimeSpan.FromHours(1), TimeSpan.FromSeconds(1), HelperCatalog.LongestAction)));
            one.NoOthers();
        }

        return commands.ToImmutable();
    }
}

/// <param name="Line">For sh.</param>
/// <param name="User">Name or number of the user that runs it.</param>
internal sealed record AllowedCommand(string Line, string User, TimeSpan Timeout)
{
    private const int LongestName = 60;

    /// <summary>The name is also part of that of a unit.</summary>
    public static string Checked(string name, ConfigBlock block) =>
        name.Length <= LongestName && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? name
            : throw block.Wrong(name, $"a name of letters, digits, - and _, of at most {LongestName}");
}
