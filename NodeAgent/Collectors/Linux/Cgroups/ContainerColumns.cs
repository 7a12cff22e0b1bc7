namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="Since">When it was first seen. All times are in seconds.</param>
/// <param name="Ended">Null: it runs.</param>
/// <param name="Cpu">What it used lately, to compare.</param>
internal readonly record struct ColumnCandidate(string Name, long Since, long? Ended, long Cpu)
{
    /// <summary>It was restarted or unhealthy within the last hour.</summary>
    public bool HasProblem { get; init; }
}

/// <summary>
/// Decides which containers have columns. A machine that builds software starts a container every few seconds, so one gets columns when it
/// has lived for a minute, and keeps them for an hour after its end. Containers with a problem get columns in addition, whatever their age
/// and rank, as no rule could alert without them.
/// </summary>
internal sealed class ContainerColumns
{
    public const int Most = 50;

    private const int Minute = 60;
    private const int Hour = 3600;

    // Two sets, so that the backoff of a machine that starts many containers doesn't delay an alert.
    private readonly ColumnSet _problems = new();
    private ColumnSet _set = new();
    private bool _wasIncomplete;
    private long _ranked;

    public ImmutableArray<string> Names { get; private set; } = [];

    /// <summary>Whether the set has changed.</summary>
    /// <param name="now">Seconds since the agent's start. Containers that it finds then are taken at once.</param>
    /// <param name="isIncomplete">Some of those still wait for their names, so the next choice is not delayed.</param>
    public bool Choose(IEnumerable<ColumnCandidate> all, long now, bool isIncomplete = false)
    {
        _set = _wasIncomplete ? new ColumnSet() : _set;
        _wasIncomplete = isIncomplete;
        var candidates = all.ToList();
        if (_set.IsDue(now))
        {
            var worthy = candidates.FindAll(c => IsWorthy(c, now));
            _set.Change(Sorted((worthy.Count > Most ? Rank(worthy, now) : worthy).Select(c => c.Name)), now);
        }

        var problems = candidates
            .Where(c => c.HasProblem && (_problems.Names.Contains(c.Name) || !_set.Names.Contains(c.Name)))
            .OrderByDescending(c => _problems.Names.Contains(c.Name));
        _problems.Change(Sorted(problems.Take(Most).Select(c => c.Name)), now);

        var previous = Names;
        Names = Sorted(_set.Names.Union(_problems.Names));
        return !Names.SequenceEqual(previous);
    }

    private static ImmutableArray<string> Sorted(IEnumerable<string> names) => [.. names.Order(StringComparer.Ordinal)];

    private bool IsWorthy(ColumnCandidate candidate, long now) => candidate.Ended is { } ended
        ? _set.Names.Contains(candidate.Name) && now - ended < Hour
        : _set.Names.Contains(candidate.Name) || candidate.Since == 0 || now - candidate.Since >= Minute;

    /// <summary>Those that have columns keep them for an hour; then the busiest get them.</summary>
    private List<ColumnCandidate> Rank(List<ColumnCandidate> all, long now)
    {
        var isDue = now - _ranked >= Hour;
        _ranked = isDue ? now : _ranked;
        return [.. all
            .OrderByDescending(c => c.Ended is null)
            .ThenByDescending(c => !isDue && _set.Names.Contains(c.Name))
            .ThenByDescending(c => c.Cpu)
            .Take(Most)];
    }
}
