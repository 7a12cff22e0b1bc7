namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>
/// Selects the programs that have an open alert. An alert from before version 0.8.0 can refer to a program that now has another name or
/// belongs to a person. Its series then continues as the sum of these successors, so that the alert ends only with a recovery.
/// </summary>
internal sealed class AlertingProgramSelector(IProgramSource source)
{
    private readonly HashSet<ProgramId> _programs = [];
    private readonly HashSet<ProgramId> _seen = [];
    private readonly Dictionary<ProgramId, List<ProgramId>> _successors = [];

    /// <summary>Gets the programs, including those that have exited. Their series have no values.</summary>
    public IReadOnlySet<ProgramId> Programs => _programs;

    /// <summary>Returns the programs that a series sums, or null if it has not been renamed.</summary>
    public IReadOnlyList<ProgramId>? FindSuccessors(ProgramId program) => _successors.GetValueOrDefault(program);

    /// <param name="followed">The programs that had series after the previous reading.</param>
    public void Update(IReadOnlyList<ProgramId> alerting, IReadOnlyList<ProgramReading> running, IReadOnlyList<ProgramId> followed)
    {
        _programs.Clear();
        _successors.Clear();
        _seen.IntersectWith(followed);
        _seen.UnionWith(running.Select(program => program.Id));
        if (alerting.Count == 0)
        {
            return;
        }

        var runningByName = running.Select(program => program.Id).ToLookup(id => id.Name, StringComparer.Ordinal);
        ILookup<string, string>? currentNames = null;
        foreach (var (name, user) in alerting.Where(program => program.Name.Length > 0))
        {
            var isSum = user == UserMetrics.AllUsers;
            var program = new ProgramId(name, isSum ? "" : user);
            _programs.Add(program);
            if (isSum)
            {
                _programs.UnionWith(runningByName[name].Take(NamedProgramSelector.MaxProgramsOfPeople));
            }

            // A program that has run under this identity is not from an earlier version.
            if (program.User.Length == 0 && !_seen.Contains(program))
            {
                currentNames ??= source.RenamedPrograms.ToLookup(names => names.Former, names => names.Current, StringComparer.Ordinal);

                // A sum already includes the per-user series that have the same name, so adding them would count them twice.
                var names = isSum ? currentNames[name] : currentNames[name].Append(name);
                _successors[program] = [.. names.Distinct().SelectMany(current => runningByName[current])];
            }
        }
    }
}
