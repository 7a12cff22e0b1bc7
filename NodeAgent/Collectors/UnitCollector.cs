namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>
/// Collects the number of failed units and the state of the units referenced by alert rules. Each unit that failed or crashed repeatedly in
/// the last hour also gets its own series. A host without units reports no series.
/// </summary>
/// <param name="name">The name of the service manager.</param>
internal sealed class UnitCollector(string name, IUnitSource source, WatchList watchedCommands) : ICollector
{
    private const int RefreshIntervalTicks = 10;
    private const int RetentionSeconds = 3600;
    private const int MaxUnits = 50;

    // Each new series creates a new schema, so a single crash is not reported.
    private const int CrashLoopThreshold = 2;

    private readonly RecentUnitTracker _failedUnits = new("failed");
    private readonly RecentUnitTracker _crashingUnits = new("crashing");
    private IReadOnlyList<ServiceUnit> _units = [];
    private ImmutableArray<string> _watchedUnits = [];
    private ImmutableArray<MetricDescriptor> _reasons = [];
    private long[] _values = [];
    private double _elapsedSeconds;
    private long _nextRefreshTick;

    public string Name => name;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public IReadOnlyList<CollectorError> Errors { get; private set; } = [];

    public void Read(in CollectorTick tick)
    {
        _elapsedSeconds += tick.Elapsed.TotalSeconds;
        var watchedUnits = watchedCommands.Units;
        if (tick.Number >= _nextRefreshTick || _watchedUnits != watchedUnits)
        {
            _nextRefreshTick = tick.Number + RefreshIntervalTicks;
            source.Watch(watchedUnits);
            source.Refresh();
        }

        if (source.LastError is { } error)
        {
            throw new IOException(error);
        }

        if (!ReferenceEquals(_units, source.Units) || _watchedUnits != watchedUnits)
        {
            Update(watchedUnits);
        }
    }

    public void Write(Span<long> values) => _values.CopyTo(values);

    public void Dispose() => source.Dispose();

    /// <param name="failed">The units that have failed.</param>
    /// <param name="watchedUnits">The units referenced by alert rules.</param>
    /// <param name="crashing">The units that were restarted after failures.</param>
    internal static ImmutableArray<MetricDescriptor> CreateDescriptors(
        IEnumerable<string> failed, IEnumerable<string> watchedUnits, params IEnumerable<string> crashing) =>
    [
        MetricDescriptor.Of("systemd.units.failed", "{unit}", MetricKind.Gauge, 0),
        .. failed.Select(n => MetricDescriptor.Of("systemd.unit.failed", "1", MetricKind.Gauge, 0, ("unit", n))),
        .. watchedUnits.Select(n => MetricDescriptor.Of("systemd.unit.active", "1", MetricKind.Gauge, 0, ("unit", n))),
        .. crashing.Select(n => MetricDescriptor.Of("systemd.unit.crashes", "{restart}", MetricKind.Gauge, 0, ("unit", n))),
    ];

    private void Update(ImmutableArray<string> watchedUnits)
    {
        _units = source.Units;
        var nowSeconds = (long)_elapsedSeconds;
        var crashes = source.CrashCounts;
        var failed = _units.Where(u => u.ActiveState == "failed").Select(u => u.Name).ToHashSet(StringComparer.Ordinal);
        var hasNamesChanged = _failedUnits.Update(failed, nowSeconds) | _crashingUnits.Update(
            [.. crashes.Keys.Where(unit => crashes[unit] >= CrashLoopThreshold)], nowSeconds);
        var reasonsByUnit = source.FailureReasons;
        ImmutableArray<MetricDescriptor> reasons =
        [
            .. _failedUnits.Names.Where(reasonsByUnit.ContainsKey)
                .Select(unit => ReasonMetrics.ForUnit(unit, ReasonMetrics.FailureFault, reasonsByUnit[unit])),
        ];
        if (hasNamesChanged || _watchedUnits != watchedUnits || !reasons.SequenceEqual(_reasons)
            || (Descriptors.IsEmpty && _units.Count > 0))
        {
            _reasons = reasons;
            _watchedUnits = watchedUnits;
            Descriptors = CreateDescriptors(_failedUnits.Names, _watchedUnits, _crashingUnits.Names).AddRange(reasons);
        }

        _values = Descriptors.IsEmpty ? [] :
        [
            failed.Count,
            .. _failedUnits.Names.Select(unit => failed.Contains(unit) ? 1L : 0),
            .. _watchedUnits.Select(unit => source.IsRunning(unit) is { } isRunning ? (isRunning ? 1 : 0) : MetricValue.Missing),
            .. _crashingUnits.Names.Select(unit => (long)crashes.GetValueOrDefault(unit)),
            .. _reasons.Select(_ => 1L),
        ];
        watchedCommands.SetAliasTargets(source.AliasTargets);
        CollectorError[] errors = [.. source.Errors, .. _failedUnits.Errors, .. _crashingUnits.Errors];
        if (!errors.SequenceEqual(Errors))
        {
            Errors = errors;
        }
    }

    /// <summary>
    /// Tracks the units that were in a given state during the last hour. Units that are still in that state take priority.
    /// </summary>
    private sealed class RecentUnitTracker(string state)
    {
        private readonly Dictionary<string, long> _lastSeenSecondsByUnit = new(StringComparer.Ordinal);

        public ImmutableArray<string> Names { get; private set; } = [];

        public CollectorError[] Errors { get; private set; } = [];

        /// <summary>Updates the tracked units and returns true if <see cref="Names"/> changed.</summary>
        public bool Update(HashSet<string> current, long nowSeconds)
        {
            foreach (var unit in current)
            {
                _lastSeenSecondsByUnit[unit] = nowSeconds;
            }

            var ranked = _lastSeenSecondsByUnit.OrderByDescending(u => u.Value).ThenBy(u => u.Key, StringComparer.Ordinal).ToList();
            foreach (var (unit, _) in ranked.Where((u, rank) => rank >= MaxUnits || nowSeconds - u.Value > RetentionSeconds))
            {
                _lastSeenSecondsByUnit.Remove(unit);
            }

            Errors = current.Count > MaxUnits ? [new($"{state} units", $"only the first {MaxUnits} are reported by name")] : [];
            var previous = Names;
            Names = [.. _lastSeenSecondsByUnit.Keys.Order(StringComparer.Ordinal)];
            return !Names.SequenceEqual(previous);
        }
    }
}
