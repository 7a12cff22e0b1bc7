using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Holds the commands, systemd units and programs referenced by a seed's alert rules. The seed sends the names, so adding a rule requires
/// no agent configuration. The agent reports only a process count for each command. The uplink writes this state and the sampler reads it.
/// </summary>
internal sealed class WatchList
{
    public const int MaxNames = 64;

    private const int MaxNameLength = 255;

    /// <summary>Lies above the number of programs and users that can have series at one time.</summary>
    private const int MaxAlerting = 256;

    private readonly Dictionary<string, List<ProgramId>> _alertingBySeed = new(StringComparer.Ordinal);

    private volatile IReadOnlyList<ProgramId> _alerting = [];

    private volatile object _commands = ImmutableArray<string>.Empty;

    private volatile object _units = ImmutableArray<string>.Empty;

    private volatile object _programs = ImmutableArray<string>.Empty;

    private volatile object _measuredUnits = ImmutableArray<string>.Empty;

    private volatile IReadOnlyList<string> _aliasTargets = [];

    private volatile IReadOnlyList<CollectorError> _errors = [];

    /// <summary>
    /// Gets <see cref="Units"/> and the canonical names of any aliases among them. A cgroup uses the canonical name of its unit.
    /// </summary>
    public ImmutableArray<string> MeasuredUnits => (ImmutableArray<string>)_measuredUnits;

    /// <summary>Gets the systemd units referenced by alert rules, in column order.</summary>
    public ImmutableArray<string> Units => (ImmutableArray<string>)_units;

    /// <summary>Gets the commands referenced by alert rules, in column order.</summary>
    public ImmutableArray<string> Commands => (ImmutableArray<string>)_commands;

    /// <summary>Gets the names and wildcard patterns of the programs that alert rules select.</summary>
    public ImmutableArray<string> Programs => (ImmutableArray<string>)_programs;

    /// <summary>Gets the programs that have an open alert, and the users, whose entries have no name.</summary>
    public IReadOnlyList<ProgramId> Alerting => _alerting;

    /// <summary>Gets the collector errors for the names that are not monitored. The instance changes only with its contents.</summary>
    public IReadOnlyList<CollectorError> Errors => _errors;

    public static bool IsValidName(string text) => text.Length is > 0 and <= MaxNameLength;

    public void Update(IEnumerable<string> commands, IEnumerable<string> units, params IEnumerable<string> programs)
    {
        List<CollectorError> errors = [];
        _commands = GetUpdatedNames(Commands, SelectNames(commands, "process", errors));
        _units = GetUpdatedNames(Units, SelectNames(units, "unit", errors));
        _programs = GetUpdatedNames(Programs, SelectNames(programs, "program", errors));
        if (!errors.SequenceEqual(_errors))
        {
            _errors = errors;
        }

        SetAliasTargets(_aliasTargets);
    }

    /// <param name="seedKey">Identifies the seed, because independent seeds have their own alerts.</param>
    public void SetAlerting(IEnumerable<AlertingProgram> programs, string seedKey = "")
    {
        lock (_alertingBySeed)
        {
            _alertingBySeed[seedKey] =
                [.. programs.Select(entry => new ProgramId(entry.Program, entry.User)).Where(id => IsValidName(id.Name + id.User))];
            _alerting = [.. _alertingBySeed.Values.SelectMany(list => list).Distinct().Take(MaxAlerting)];
        }
    }

    public void SetAliasTargets(IReadOnlyList<string> names)
    {
        _aliasTargets = names;
        _measuredUnits = GetUpdatedNames(MeasuredUnits, Units.Concat(names));
    }

    private static List<string> SelectNames(IEnumerable<string> names, string kind, List<CollectorError> errors)
    {
        var requested = names.Distinct(StringComparer.Ordinal).ToList();
        var selected = requested.Where(IsValidName).Take(MaxNames).ToList();
        if (requested.Except(selected).ToList() is [var first, ..] omitted)
        {
            var reason = $"{omitted.Count} not monitored, such as {NameSanitizer.Sanitize(first, 60)}: "
                + $"the limit is {MaxNames} names of up to {MaxNameLength} characters";
            errors.Add(new($"{kind} rules", reason));
        }

        return selected;
    }

    /// <summary>Returns the existing array instance if the names are unchanged.</summary>
    private static ImmutableArray<string> GetUpdatedNames(ImmutableArray<string> current, IEnumerable<string> names)
    {
        ImmutableArray<string> updated = [.. names.Where(IsValidName).Distinct(StringComparer.Ordinal)];
        return current.AsSpan().SequenceEqual(updated.AsSpan()) ? current : updated;
    }
}
