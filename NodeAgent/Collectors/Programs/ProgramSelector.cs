namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>
/// Selects the main programs of a node. Each new name changes the node's schema, so a program must rank at the top for a while before it is
/// followed, and it keeps its place until another one needs it. Minor programs, which can change all the time, rarely displace others.
/// </summary>
internal sealed class ProgramSelector
{
    public const int MaxPrograms = 12;

    /// <summary>One minor program can displace another program in each period.</summary>
    public const int MinorPeriodSeconds = 1200;

    /// <summary>A program is not minor if it uses this much, grows, or is the largest or busiest.</summary>
    private const double MajorCores = 0.5;
    private const long MajorBytes = 1L << 30;

    private const int TopByMemory = 4;
    private const int TopByLongTermGrowth = 2;
    private const int TopByRecentGrowth = 2;
    private const int TopByCpu = 3;
    private const double MinCores = 0.02;
    private const long MinGrowthBytes = 10 << 20;
    private const int MinTopSeconds = 20;
    private const int ExitedRetentionSeconds = 3600;

    /// <summary>The time constant with which CPU usage is smoothed, so that a program that works in bursts stays at the top.</summary>
    private const double CpuSmoothingSeconds = 30;

    private readonly Dictionary<ProgramId, Candidate> _candidates = [];
    private readonly List<Candidate> _followed = [];
    private readonly List<Candidate> _running = [];
    private long? _lastUpdate;
    private long _nextMinorDisplacement;

    public IEnumerable<ProgramId> Programs => _followed.Select(program => program.Id);

    /// <param name="readings">The running programs.</param>
    /// <param name="now">The monotonic time in seconds.</param>
    /// <param name="mayDisplace">Whether a program may be added if there is no free place.</param>
    public void Update(IReadOnlyList<ProgramReading> readings, long now, bool mayDisplace)
    {
        var isFirstUpdate = _lastUpdate is null;
        var elapsed = now - (_lastUpdate ?? now);
        _lastUpdate = now;

        _running.Clear();
        foreach (var reading in readings)
        {
            _running.Add(Track(reading, now, elapsed));
        }

        RemoveExited(now);
        var top = FindTop(_running);
        foreach (var program in _candidates.Values)
        {
            program.SetTop(top.Contains(program), now);
        }

        foreach (var program in top)
        {
            var isEstablished = isFirstUpdate || now - program.TopSince >= MinTopSeconds;
            if (!isEstablished || _followed.Contains(program))
            {
                continue;
            }

            if (_followed.Count < MaxPrograms || (mayDisplace && IsMajor(program)))
            {
                Follow(program, now);
            }
            else if (mayDisplace && now >= _nextMinorDisplacement)
            {
                _nextMinorDisplacement = now + MinorPeriodSeconds;
                Follow(program, now);
            }
        }
    }

    private static List<Candidate> FindTop(List<Candidate> running)
    {
        List<Candidate> top = new(MaxPrograms);
        AddLargest(top, running, TopByMemory, minimum: 1, program => program.MemoryBytes);
        AddLargest(top, running, TopByLongTermGrowth, MinGrowthBytes, program => program.LongTermGrowth.Bytes);
        AddLargest(top, running, TopByRecentGrowth, MinGrowthBytes, program => program.RecentGrowth.Bytes);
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

    private bool IsMajor(Candidate program) =>
        program.Cores >= MajorCores || program.MemoryBytes >= MajorBytes
        || Math.Max(program.LongTermGrowth.Bytes, program.RecentGrowth.Bytes) >= MinGrowthBytes
        || program == _running.MaxBy(other => other.MemoryBytes) || program == _running.MaxBy(other => other.Cores);

    private Candidate Track(ProgramReading reading, long now, long elapsed)
    {
        if (!_candidates.TryGetValue(reading.Id, out var program))
        {
            program = new Candidate(reading.Id, now);
            _candidates.Add(reading.Id, program);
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
                _candidates.Remove(program.Id);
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
    }

    /// <summary>The memory that a program uses above a baseline, which follows the memory with a delay.</summary>
    /// <param name="startupSeconds">The memory that a program allocates in this time after it starts does not count.</param>
    /// <param name="baselineSeconds">The time constant of the baseline.</param>
    private sealed class Growth(int startupSeconds, double baselineSeconds)
    {
        private double _baselineBytes;

        public double Bytes { get; private set; }

        public void Add(long memoryBytes, long age, long elapsed)
        {
            if (age <= startupSeconds || memoryBytes < _baselineBytes)
            {
                _baselineBytes = memoryBytes;
            }

            Bytes = memoryBytes - _baselineBytes;
            _baselineBytes += Bytes * Math.Min(1, elapsed / baselineSeconds);
        }
    }

    private sealed class Candidate(ProgramId id, long firstSeen)
    {
        public ProgramId Id => id;

        public double Cores { get; private set; }

        public long MemoryBytes { get; private set; }

        /// <summary>Gets the growth of the last hours, in which a leak of 40 MiB a day still counts.</summary>
        public Growth LongTermGrowth { get; } = new(startupSeconds: 60, baselineSeconds: 6 * 3600);

        /// <summary>Gets the growth of the last minutes, so that earlier growth of other programs cannot hide a new leak.</summary>
        public Growth RecentGrowth { get; } = new(startupSeconds: 10, baselineSeconds: 120);

        public long LastSeen { get; private set; }

        public long LastTop { get; private set; }

        /// <summary>Gets the time since which the program has been at the top without interruption, or null if it is not.</summary>
        public long? TopSince { get; private set; }

        public void Add(ProgramReading reading, long now, long elapsed)
        {
            Cores += (reading.Cores - Cores) * Math.Min(1, elapsed / CpuSmoothingSeconds);
            MemoryBytes = reading.MemoryBytes ?? 0;
            LastSeen = now;
            LongTermGrowth.Add(MemoryBytes, now - firstSeen, elapsed);
            RecentGrowth.Add(MemoryBytes, now - firstSeen, elapsed);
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
