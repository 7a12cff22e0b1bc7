namespace ClusterMonitor.NodeAgent.Collectors.Custom;

/// <summary>
/// Maintains the set of custom metric series. Churn is limited because each distinct set is persisted. A series is retained for an hour
/// after its last value, and changes are rate-limited per source and globally.
/// </summary>
internal sealed class CustomSeriesSet
{
    // One tick is one second.
    public const int RetentionTicks = 3600;

    // Changes within the batch interval are coalesced, for example when several programs start together.
    private const int BatchIntervalTicks = 5;
    private const int CleanupIntervalTicks = 600;

    private static readonly RateLimit PerSourceLimit = new(Burst: 6, Interval: 600);
    private static readonly RateLimit GlobalLimit = new(Burst: 12, Interval: 300);

    private readonly Dictionary<MetricDescriptor, SeriesState> _seriesByMetric = new(SeriesIdentityComparer.Instance);
    private readonly Dictionary<string, long> _refillTickBySource = new(StringComparer.Ordinal);
    private List<SeriesState> _orderedSeries = [];
    private long _globalRefillTick;
    private long _lastChangeTick = -BatchIntervalTicks;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Gets or sets the series count above which series without a current value are removed early.</summary>
    public int Capacity { get; set; } = SeriesBudget.Max.SeriesCount;

    /// <summary>
    /// Gets or sets how long a gauge is retained after its last value. A counter is retained for at least <see cref="RetentionTicks"/>, so
    /// that it is not mistaken for a new counter if it returns.
    /// </summary>
    public int GaugeRetentionTicks { get; set; } = RetentionTicks;

    /// <summary>Gets a value indicating whether series are waiting to be created by a later call to <see cref="ApplyValues"/>.</summary>
    public bool HasPendingSeries { get; private set; }

    /// <summary>Applies the latest values and returns any errors. Series that are not included have no value.</summary>
    /// <param name="sources">The sources, which the caller has limited. If a series is duplicated, the first occurrence is used.</param>
    public List<string> ApplyValues(long tick, IReadOnlyList<CustomMetricSource> sources)
    {
        _orderedSeries.ForEach(series => series.Value = double.NaN);
        var errors = new List<string>();
        var owners = new Dictionary<MetricDescriptor, CustomMetricSource>(_orderedSeries.Count, SeriesIdentityComparer.Instance);
        var pending = new List<SeriesState>();
        var waitingSources = new List<CustomMetricSource>();
        var incompleteSources = new List<CustomMetricSource>();
        foreach (var source in sources)
        {
            var pendingCountBefore = pending.Count;
            var isIncomplete = false;
            string? error = null;
            foreach (var value in source.Values)
            {
                if (!owners.TryAdd(value.Metric, source))
                {
                    error ??= $"duplicate series: {value.Metric.Name} with the same labels is also reported by {owners[value.Metric].Name}";
                    continue;
                }

                var isInRange = ValueScaler.IsInRange(value.Value);
                error ??= isInRange ? null : $"{value.Metric.Name} is out of range: the absolute value must be less than 1e30";
                if (UpdateSeries(isInRange ? value : value with { Value = double.NaN }, tick) is { } newSeries)
                {
                    pending.Add(newSeries);
                    isIncomplete |= !FitsExistingSeries(newSeries);
                }
            }

            errors.AddRange(error is null ? [] : [source.FormatError(error)]);
            waitingSources.AddRange(pending.Count == pendingCountBefore ? [] : [source]);
            incompleteSources.AddRange(isIncomplete ? [source] : []);
        }

        HasPendingSeries = pending.Count > 0;
        if (waitingSources.Count > 0 && !IsChangeAllowed(tick, waitingSources))
        {
            errors.AddRange(incompleteSources.Select(
                s => s.FormatError("metric names or labels change too often; new series are delayed by up to 10 minutes")));
        }
        else if (waitingSources.Count > 0 ? tick - _lastChangeTick >= BatchIntervalTicks : IsCleanupDue(tick))
        {
            ConsumeTokens(tick, waitingSources);
            ApplyChanges(tick, pending);
        }

        return errors;
    }

    public void Write(Span<long> values)
    {
        for (var c = 0; c < _orderedSeries.Count; c++)
        {
            values[c] = ValueScaler.ToStoredValue(_orderedSeries[c].Value, _orderedSeries[c].Scale);
        }
    }

    public ReadingTime GetReadingTime(int column) => _orderedSeries[column].ReadAt;

    /// <summary>Stores the value in its series. Returns a new series if none exists or if the type, unit or scale must change.</summary>
    private SeriesState? UpdateSeries(CustomMetricValue value, long tick)
    {
        if (_seriesByMetric.TryGetValue(value.Metric, out var series))
        {
            series.Value = value.Value;
            series.ReadAt = value.ReadAt;
            series.LastSeenTick = tick;
            if (series.Metric.Kind == value.Metric.Kind && series.Metric.Unit == value.Metric.Unit
                && ValueScaler.CanRepresent(value.Value, series.Scale))
            {
                return null;
            }
        }

        var preferredScale = value.Metric.Scale;
        var scale = preferredScale != 0 && ValueScaler.CanRepresent(value.Value, preferredScale)
            ? preferredScale
            : ValueScaler.ChooseScale(value.Value);
        return new SeriesState(value.Metric, scale) { Value = value.Value, ReadAt = value.ReadAt, LastSeenTick = tick };
    }

    /// <summary>Returns true if the existing series can hold the value. Rounding while a scale change is pending is not an error.</summary>
    private bool FitsExistingSeries(SeriesState pending) => _seriesByMetric.TryGetValue(pending.Metric, out var current)
        && current.Metric.Kind == pending.Metric.Kind
        && (double.IsNaN(pending.Value) || ValueScaler.ToStoredValue(pending.Value, current.Scale) != MetricValue.Missing);

    private bool IsChangeAllowed(long tick, List<CustomMetricSource> waitingSources) =>
        GlobalLimit.HasToken(_globalRefillTick, tick)
            && waitingSources.Exists(s => PerSourceLimit.HasToken(_refillTickBySource.GetValueOrDefault(s.Name), tick));

    private bool IsCleanupDue(long tick) =>
        tick - _lastChangeTick >= CleanupIntervalTicks && _orderedSeries.Exists(series => HasExpired(series, tick));

    private bool HasExpired(SeriesState series, long tick) => tick - series.LastSeenTick
        > (series.Metric.Kind == MetricKind.Counter ? Math.Max(RetentionTicks, GaugeRetentionTicks) : GaugeRetentionTicks);

    /// <summary>
    /// Consumes a token from every waiting source. Sources that change frequently then share one update instead of triggering updates in
    /// turn.
    /// </summary>
    private void ConsumeTokens(long tick, List<CustomMetricSource> waitingSources)
    {
        _globalRefillTick = GlobalLimit.Consume(_globalRefillTick, tick);
        foreach (var (name, _) in _refillTickBySource.Where(s => s.Value <= tick).ToList())
        {
            _refillTickBySource.Remove(name);
        }

        foreach (var source in waitingSources)
        {
            _refillTickBySource[source.Name] = PerSourceLimit.Consume(_refillTickBySource.GetValueOrDefault(source.Name), tick);
        }
    }

    private void ApplyChanges(long tick, List<SeriesState> pending)
    {
        _lastChangeTick = tick;
        HasPendingSeries = false;
        foreach (var series in pending)
        {
            _seriesByMetric.Remove(series.Metric);
            _seriesByMetric.Add(series.Metric, series);
        }

        // Evict series without a current value, oldest first, to make room for active series.
        var size = SeriesSize.Sum(_seriesByMetric.Keys.Select(SeriesSize.Measure));
        foreach (var series in _seriesByMetric.Values.Where(c => c.LastSeenTick < tick).OrderBy(c => c.LastSeenTick).ToList())
        {
            if (HasExpired(series, tick) || size.SeriesCount > Capacity || !size.FitsIn(SeriesBudget.Max))
            {
                _seriesByMetric.Remove(series.Metric);
                size -= SeriesSize.Measure(series.Metric);
            }
        }

        _orderedSeries = [.. _seriesByMetric.Values.OrderBy(c => c.Metric.ToString(), StringComparer.Ordinal)];
        Descriptors = [.. _orderedSeries.Select(c => c.Metric with { Scale = c.Scale })];
    }

    /// <summary>A token bucket whose state is represented by the tick at which the bucket is full again.</summary>
    private readonly record struct RateLimit(int Burst, int Interval)
    {
        public bool HasToken(long refillTick, long tick) => refillTick <= tick + ((Burst - 1) * Interval);

        public long Consume(long refillTick, long tick) => Math.Min(Math.Max(refillTick, tick) + Interval, tick + (Burst * Interval));
    }

    private sealed class SeriesState(MetricDescriptor metric, int scale)
    {
        public MetricDescriptor Metric => metric;

        public int Scale => scale;

        public double Value { get; set; }

        public ReadingTime ReadAt { get; set; }

        public long LastSeenTick { get; set; }
    }
}
