namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>Selects the programs that alert rules name. The watch list limits the names, and this type limits their matches.</summary>
internal sealed class NamedProgramSelector
{
    public const int MaxWildcardMatches = 16;

    /// <summary>An exact name matches one program for each person who runs it.</summary>
    public const int MaxProgramsOfPeople = 64;

    /// <summary>An exited program keeps its place for this long, which also limits how often wildcard matches change the schema.</summary>
    public const int ExitedRetentionSeconds = 600;

    private readonly Dictionary<ProgramId, long> _lastSeen = [];

    public IEnumerable<ProgramId> Programs => _lastSeen.Keys;

    /// <summary>Gets the running programs that match but exceed a limit.</summary>
    public IReadOnlyList<ProgramId> Omitted { get; private set; } = [];

    /// <param name="now">The monotonic time in seconds.</param>
    public void Update(IReadOnlyList<ProgramReading> running, ImmutableArray<string> patterns, long now)
    {
        if (patterns.IsEmpty)
        {
            _lastSeen.Clear();
            Omitted = [];
            return;
        }

        foreach (var (id, lastSeen) in _lastSeen)
        {
            if (now - lastSeen >= ExitedRetentionSeconds || !IsNamed(id))
            {
                _lastSeen.Remove(id);
            }
        }

        List<ProgramId> omitted = [];
        foreach (var (id, _, _) in running.Where(reading => IsNamed(reading.Id)).OrderByDescending(reading => reading.MemoryBytes))
        {
            if (_lastSeen.ContainsKey(id) || HasRoom(id))
            {
                _lastSeen[id] = now;
            }
            else
            {
                omitted.Add(id);
            }
        }

        Omitted = omitted;

        bool IsNamed(ProgramId id) => patterns.Any(pattern => NamePattern.Matches(pattern, id.Name));

        bool HasRoom(ProgramId id) => patterns.Contains(id.Name)
            ? id.User.Length == 0 || Programs.Count(other => other.User.Length > 0 && patterns.Contains(other.Name)) < MaxProgramsOfPeople
            : Programs.Count(other => !patterns.Contains(other.Name)) < MaxWildcardMatches;
    }
}
