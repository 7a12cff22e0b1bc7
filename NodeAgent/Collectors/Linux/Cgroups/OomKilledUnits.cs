namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <summary>Provides the series of the units in which a process was killed at a memory limit. Times are in seconds.</summary>
internal sealed class OomKilledUnits
{
    private const int FlagSeconds = 60;
    private const int RetentionSeconds = 60 * 60;
    private const int MaxUnits = 50;

    private readonly SortedDictionary<string, (string Reason, long Time)> _killsByUnit = new(StringComparer.Ordinal);
    private long _now;
    private long _reportedUntil = -1;

    public IEnumerable<string> Names => _killsByUnit.Keys;

    /// <summary>Gets the series. The same array is returned until they change.</summary>
    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public static MetricDescriptor CreateDescriptor(string unit) =>
        MetricDescriptor.Of("systemd.unit.oom_killed", "1", MetricKind.Gauge, 0, ("unit", unit));

    public void Add(string unit, string reason, long now)
    {
        var isNew = !_killsByUnit.TryGetValue(unit, out var previous) || previous.Reason != reason;
        _killsByUnit[unit] = (reason, now);
        if (_killsByUnit.Count > MaxUnits)
        {
            _killsByUnit.Remove(_killsByUnit.MinBy(kill => kill.Value.Time).Key);
        }

        if (isNew)
        {
            UpdateDescriptors();
        }
    }

    public void Expire(long now)
    {
        _now = now;
        if (_killsByUnit.Count > 0 && _killsByUnit.MinBy(kill => kill.Value.Time) is var oldest
            && now - oldest.Value.Time > RetentionSeconds)
        {
            _killsByUnit.Remove(oldest.Key);
            UpdateDescriptors();
        }
    }

    /// <param name="isDelayed">Whether new kills must not be reported yet.</param>
    public void Write(Span<long> values, bool isDelayed = false)
    {
        if (!isDelayed)
        {
            _reportedUntil = _now;
        }

        if (_killsByUnit.Count == 0)
        {
            return;
        }

        foreach (var (index, kill) in _killsByUnit.Values.Index())
        {
            values.Slice(2 * index, 2).Fill(kill.Time <= _reportedUntil && _now - kill.Time < FlagSeconds ? 1 : 0);
        }
    }

    private void UpdateDescriptors() => Descriptors =
    [
        .. _killsByUnit.SelectMany(kill =>
            new[] { CreateDescriptor(kill.Key), ReasonMetrics.ForUnit(kill.Key, ReasonMetrics.OomFault, kill.Value.Reason) }),
    ];
}
