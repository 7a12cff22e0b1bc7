namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// The number of failed units, a column for each that failed or kept crashing in the last hour, and whether those run that rules name.
/// A machine without units has no columns.
/// </summary>
/// <param name="name">Name of what runs them.</param>
internal sealed class UnitCollector(string name, IUnits source, WatchedCommands watched) : ICollector
{
    private const int LookEvery = 10;
    private const int Hour = 3600;
    private const int MaxUnits = 50;

    // A new column is a new schema, which a single crash is not worth.
    private const int MinCrashes = 2;

    private readonly RecentUnits _failed = new("failed");
    private readonly RecentUnits _crashing = new("crashing");
    private IReadOnlyList<ServiceUnit> _units = [];
    private ImmutableArray<string> _wanted = [];
    private long[] _values = [];
    private double _seconds;
    private long _next;

    public string Name => name;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<string> Faults { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        _seconds += tick.Elapsed.TotalSeconds;
        var wanted = watched.Units;
        if (tick.Number >= _next || _wanted != wanted)
        {
            _next = tick.Number + LookEvery;
            source.Watch(wanted);
            source.Look();
        }

        if (source.Problem is { } problem)
        {
            throw new IOException(problem);
        }

        if (!ReferenceEquals(_units, source.Units) || _wanted != wanted)
        {
            Update(wanted);
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose() => source.Dispose();

    /// <param name="failed">Units that have failed.</param>
    /// <param name="wanted">Units that rules name.</param>
    /// <param name="crashing">Units that were restarted after failures.</param>
    internal static ImmutableArray<MetricDescriptor> DescriptorsOf(
        IEnumerable<string> failed, IEnumerable<string> wanted, params IEnumerable<string> crashing) =>
    [
        MetricDescriptor.Of("systemd.units.failed", "{unit}", MetricKind.Gauge, 0),
        .. failed.Select(n => MetricDescriptor.Of("systemd.unit.failed", "1", MetricKind.Gauge, 0, ("unit", n))),
        .. wanted.Select(n => MetricDescriptor.Of("systemd.unit.active", "1", MetricKind.Gauge, 0, ("unit", n))),
        .. crashing.Select(n => MetricDescriptor.Of("systemd.unit.crashes", "{restart}", MetricKind.Gauge, 0, ("unit", n))),
    ];

    private void Update(ImmutableArray<string> wanted)
    {
        _units = source.Units;
        var now = (long)_seconds;
        var crashes = source.Crashes;
        var failed = _units.Where(u => u.Active == "failed").Select(u => u.Name).ToHashSet(StringComparer.Ordinal);
        var isNew = _failed.Update(failed, now) | _crashing.Update([.. crashes.Keys.Where(unit => crashes[unit] >= MinCrashes)], now);
        if (isNew || _wanted != wanted || (Descriptors.IsEmpty && _units.Count > 0))
        {
            _wanted = wanted;
            Descriptors = DescriptorsOf(_failed.Names, _wanted, _crashing.Names);
        }

        _values = Descriptors.IsEmpty ? [] :
        [
            failed.Count,
            .. _failed.Names.Select(unit => failed.Contains(unit) ? 1L : 0),
            .. _wanted.Select(unit => source.IsRunning(unit) is { } isRunning ? (isRunning ? 1 : 0) : MetricValue.Missing),
            .. _crashing.Names.Select(unit => (long)crashes.GetValueOrDefault(unit)),
        ];
        watched.SetAliasTargets(source.AliasTargets);
        string[] faults = [.. source.Faults, .. _failed.Faults, .. _crashing.Faults];
        Faults = faults.SequenceEqual(Faults) ? Faults : faults;
    }

    /// <summary>The units that were in some state during the last hour. Those that still are get their columns first.</summary>
    private sealed class RecentUnits(string state)
    {
        // Up to this many units get a column, and so an alert, without the delay that limits changes of the schema.
        private const int MaxWithoutDelay = 10;

        private readonly Dictionary<string, long> _lastSeen = new(StringComparer.Ordinal);
        private ColumnSet _columns = new();

        public ImmutableArray<string> Names => _columns.Names;

        public string[] Faults { get; private set; } = [];

        /// <summary>Returns whether <see cref="Names"/> has changed.</summary>
        public bool Update(HashSet<string> current, long now)
        {
            foreach (var unit in current)
            {
                _lastSeen[unit] = now;
            }

            var ranked = _lastSeen.OrderByDescending(u => u.Value).ThenBy(u => u.Key, StringComparer.Ordinal).ToList();
            foreach (var (unit, _) in ranked.Where((u, rank) => rank >= MaxUnits || now - u.Value > Hour))
            {
                _lastSeen.Remove(unit);
            }

            Faults = current.Count > MaxUnits ? [$"{state} units (only the first {MaxUnits} are reported by name)"] : [];
            if (Names.Length < MaxWithoutDelay && !current.IsSubsetOf(Names))
            {
                _columns = new ColumnSet();
            }

            return _columns.Change([.. _lastSeen.Keys.Order(StringComparer.Ordinal)], now);
        }
    }
}
