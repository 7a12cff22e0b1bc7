namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>Selects the programs that alert rules name. The watch list limits the names, and this type limits wildcard matches.</summary>
internal sealed class NamedProgramSelector
{
    public const int MaxWildcardMatches = 16;

    /// <summary>An exited program keeps its place for this long, which also limits how often wildcard matches change the schema.</summary>
    public const int ExitedRetentionSeconds = 600;

    private readonly Dictionary<string, long> _lastSeenByName = new(StringComparer.Ordinal);

    public IEnumerable<string> Names => _lastSeenByName.Keys;

    /// <summary>Gets the running programs that match a wildcard pattern but exceed the limit.</summary>
    public IReadOnlyList<string> Omitted { get; private set; } = [];

    /// <param name="now">The monotonic time in seconds.</param>
    public void Update(IReadOnlyList<ProgramReading> readings, ImmutableArray<string> patterns, long now)
    {
        if (patterns.IsEmpty)
        {
            _lastSeenByName.Clear();
            Omitted = [];
            return;
        }

        foreach (var (name, lastSeen) in _lastSeenByName)
        {
            if (now - lastSeen >= ExitedRetentionSeconds || !IsNamed(name))
            {
                _lastSeenByName.Remove(name);
            }
        }

        List<string> omitted = [];
        foreach (var (name, _, _) in readings.Where(reading => IsNamed(reading.Name)).OrderByDescending(reading => reading.MemoryBytes))
        {
            if (_lastSeenByName.ContainsKey(name) || patterns.Contains(name)
                || Names.Count(followed => !patterns.Contains(followed)) < MaxWildcardMatches)
            {
                _lastSeenByName[name] = now;
            }
            else
            {
                omitted.Add(name);
            }
        }

        Omitted = omitted;

        bool IsNamed(string name) => patterns.Any(pattern => NamePattern.Matches(pattern, name));
    }
}
