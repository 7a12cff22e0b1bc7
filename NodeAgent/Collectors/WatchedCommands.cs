namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// The command lines and units of systemd that a seed's rules name. The seed sends them, because the rules are there: one file, and no
/// agent to configure when a rule is written. The agent returns only the number of processes of each. Written by the uplink, read by the
/// sampler.
/// </summary>
internal sealed class WatchedCommands
{
    public const int Most = 64;

    private volatile object _commands = ImmutableArray<string>.Empty;

    private volatile object _units = ImmutableArray<string>.Empty;

    private volatile object _measuredUnits = ImmutableArray<string>.Empty;

    private volatile IReadOnlyList<string> _aliasTargets = [];

    /// <summary><see cref="Units"/> and the main names of those that are aliases. A cgroup has its unit's main name.</summary>
    public ImmutableArray<string> MeasuredUnits => (ImmutableArray<string>)_measuredUnits;

    /// <summary>Units of systemd that rules name, in the order of their columns.</summary>
    public ImmutableArray<string> Units => (ImmutableArray<string>)_units;

    /// <summary>In the order of their columns.</summary>
    public ImmutableArray<string> All => (ImmutableArray<string>)_commands;

    /// <summary>Whether a text can be the name of a program or unit.</summary>
    public static bool IsName(string text) => text.Length is > 0 and <= 255;

    public void Use(IEnumerable<string> commands, IEnumerable<string> units)
    {
        _commands = Next(All, commands);
        _units = Next(Units, units);
        SetAliasTargets(_aliasTargets);
    }

    public void SetAliasTargets(IReadOnlyList<string> names)
    {
        _aliasTargets = names;
        _measuredUnits = Next(MeasuredUnits, Units.Concat(names));
    }

    /// <summary>The same array as before unless they have changed.</summary>
    private static ImmutableArray<string> Next(ImmutableArray<string> before, IEnumerable<string> wanted)
    {
        ImmutableArray<string> next = [.. wanted.Where(IsName).Distinct(StringComparer.Ordinal).Take(Most)];
        return before.AsSpan().SequenceEqual(next.AsSpan()) ? before : next;
    }
}
