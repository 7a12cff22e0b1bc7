namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <param name="Cores">The mean CPU usage since the previous reading.</param>
internal readonly record struct ProgramReading(string Name, double Cores, long MemoryBytes);

/// <summary>
/// Selects the main programs of a node. Each new name changes the node's schema, so a program must rank at the top for a while before it is
/// followed, the rate of new names is limited, and a program keeps its place until another one needs it.
/// </summary>
internal sealed class ProgramSelector
{
    public const int MaxPrograms = 12;

    /// <summary>After a burst of <see cref="MaxPrograms"/>, one program is added in each period.</summary>
    public const int AdmissionPeriodSeconds = 600;

    private const int TopByMemory = 5;
    private const int TopByCpu = 3;
    private const int TopByGrowth = 2;
    private const double MinCores = 0.02;
    private const long MinGrowthBytes = 10 << 20;
    private const int MinTopSeconds = 20;
    private const int ExitedRetentionSeconds = 3600;

    /// <summary>The memory that a program allocates while it starts does not count as growth.</summary>
    private const int StartupSeconds = 60;

    /// <summary>The time constant with which the baseline follows the memory, so that a leak of 40 MiB a day still counts.</summary>
    private const double BaselineSeconds = 6 * 3600;

    private readonly Dictionary<string, Candidate> _candidates = new(StringComparer.Ordinal);
    private readonly List<Candidate> _followed = [];
    private double _admissionBudget = MaxPrograms;
    private long? _lastUpdate;

    public IEnumerable<string> Names => _followed.Select(program => program.Name);

    /// <param name="readings">The running programs, with distinct names.</param>
    /// <param name="now">The monotonic time in seconds.</param>
    public void Update(IReadOnlyList<ProgramReading> readings, long now)
    {
        var isFirstUpdate = _lastUpdate is null;
        var elapsed = now - (_lastUpdate ?? now);
        _lastUpdate = now;
        _admissionBudget = Math.Min(MaxPrograms, _admissionBudget + ((double)elapsed / AdmissionPeriodSeconds));

        var running = readings.Select(reading => Track(reading, now, elapsed)).ToList();
        RemoveExited(now);
        var top = FindTop(running);
        foreach (var program in _candidates.Values)
        {
            program.SetTop(top.Contains(program), now);
        }

        if (top.TrueForAll(_followed.Contains))
        {
            return;
        }

        var waiting = top.Except(_followed).Where(program => isFirstUpdate || now - program.TopSince >= MinTopSeconds);
        foreach (var program in waiting.OrderBy(program => program.TopSince).Take((int)_admissionBudget))
        {
            Follow(program, now);
        }
    }

    private static List<Candidate> FindTop(List<Candidate> running)
    {
        List<Candidate> top = new(TopByMemory + TopByGrowth + TopByCpu);
        AddLargest(top, running, TopByMemory, minimum: 1, program => program.MemoryBytes);
        AddLargest(top, running, TopByGrowth, MinGrowthBytes, program => program.GrowthBytes);
        AddLargest(top, running, TopByCpu, MinCores, program => program.Cores);
        return top;
    }

    /// <summary>Searches once for each place, because sorting would allocate for all programs in every reading.</summary>
    private static void AddLargest(List<Candidate> top, List<Candidate> running, int count, double minimum, Func<Candidate, double> measure)
    {
        for (var place = 0; place < count; place++)
        {
            Candidate? largest = null;
            foreach (var program in running)
            {
                if (measure(program) >= minimum && (largest is null || measure(program) > measure(largest)) && !top.Contains(program))
                {
                    largest = program;
                }
            }

            if (largest is null)
            {
                return;
            }

            top.Add(largest);
        }
    }

    private Candidate Track(ProgramReading reading, long now, long elapsed)
    {
        if (!_candidates.TryGetValue(reading.Name, out var program))
        {
            program = new Candidate(reading.Name, now);
            _candidates.Add(reading.Name, program);
        }

        program.Add(reading, now, elapsed);
        return program;
    }

    private void RemoveExited(long now)
    {
        _followed.RemoveAll(program => now - program.LastSeen >= ExitedRetentionSeconds);
        foreach (var program in _candidates.Values)
        {
            if (program.LastSeen != now && !_followed.Contains(program))
            {
                _candidates.Remove(program.Name);
            }
        }
    }

    /// <summary>The top has fewer places than the limit, so the program that is replaced is never one of the top.</summary>
    private void Follow(Candidate program, long now)
    {
        if (_followed.Count == MaxPrograms)
        {
            _followed.Remove(_followed.MinBy(followed => (IsRunning: followed.LastSeen == now, followed.LastTop))!);
        }

        _followed.Add(program);
        _admissionBudget--;
    }

    private sealed class Candidate(string name, long firstSeen)
    {
        private double _baselineBytes;

        public string Name => name;

        public double Cores { get; private set; }

        public long MemoryBytes { get; private set; }

        public double GrowthBytes => MemoryBytes - _baselineBytes;

        public long LastSeen { get; private set; }

        public long LastTop { get; private set; }

        /// <summary>Gets the time since which the program has been at the top without interruption, or null if it is not.</summary>
        public long? TopSince { get; private set; }

        public void Add(ProgramReading reading, long now, long elapsed)
        {
            Cores = reading.Cores;
            MemoryBytes = reading.MemoryBytes;
            LastSeen = now;
            if (now - firstSeen <= StartupSeconds || MemoryBytes < _baselineBytes)
            {
                _baselineBytes = MemoryBytes;
            }
            else
            {
                _baselineBytes += GrowthBytes * Math.Min(1, elapsed / BaselineSeconds);
            }
        }

        public void SetTop(bool isTop, long now)
        {
            if (isTop)
            {
                TopSince ??= now;
                LastTop = now;
            }
            else
            {
                TopSince = null;
            }
        }
    }
}
