namespace ClusterMonitor.NodeAgent.Collectors.Own;

/// <summary>
/// The columns of metrics that people add themselves. Each new set of columns is stored, so the set changes seldom, whatever programs
/// print: a column stays for an hour without a value, and changes are rate-limited for each source and for all of them together.
/// </summary>
internal sealed class CustomMetricColumns
{
    // In ticks, which are seconds. Changes within BatchInterval are merged, such as those of programs that start together.
    private const int KeepFor = 3600;
    private const int BatchInterval = 5;
    private const int CleanupInterval = 600;

    private static readonly RateLimit PerSource = new(Burst: 6, Interval: 600);
    private static readonly RateLimit Overall = new(Burst: 12, Interval: 300);

    private readonly Dictionary<MetricDescriptor, Column> _columns = new(SeriesIdentity.Comparer);
    private readonly Dictionary<string, long> _sourceRefilledAt = new(StringComparer.Ordinal);
    private List<Column> _order = [];
    private long _refilledAt;
    private long _changedAt = -BatchInterval;

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    /// <summary>Takes the newest values; a column that is not among them has none. Returns the errors.</summary>
    /// <param name="sources">Together they must fit into <see cref="SeriesBudget.Max"/>. Of duplicate series the first is used.</param>
    public List<string> Take(long tick, IReadOnlyList<CustomMetricSource> sources)
    {
        _order.ForEach(column => column.Value = double.NaN);
        var errors = new List<string>();
        var owners = new Dictionary<MetricDescriptor, CustomMetricSource>(SeriesIdentity.Comparer);
        var pending = new List<Column>();
        var waiting = new List<CustomMetricSource>();
        var incomplete = new List<CustomMetricSource>();
        foreach (var source in sources)
        {
            var before = pending.Count;
            var isIncomplete = false;
            string? error = null;
            foreach (var value in source.Values)
            {
                if (!owners.TryAdd(value.Metric, source))
                {
                    error ??= $"{value.Metric.Name} with the same labels is also in {owners[value.Metric].Name}";
                    continue;
                }

                var isInRange = ValueScale.IsInRange(value.Value);
                error ??= isInRange ? null : $"{value.Metric.Name} is out of range: the magnitude of a value must be below 1e30";
                if (Update(isInRange ? value : value with { Value = double.NaN }, tick) is { } needed)
                {
                    pending.Add(needed);
                    isIncomplete |= !IsStored(needed);
                }
            }

            errors.AddRange(error is null ? [] : [source.Describe(error)]);
            waiting.AddRange(pending.Count == before ? [] : [source]);
            incomplete.AddRange(isIncomplete ? [source] : []);
        }

        if (waiting.Count > 0 && !MayChange(tick, waiting))
        {
            errors.AddRange(incomplete.Select(s => s.Describe("new series wait up to 10 minutes, as names or labels change too often")));
        }
        else if (waiting.Count > 0 ? tick - _changedAt >= BatchInterval : IsCleanupDue(tick))
        {
            Charge(tick, waiting);
            Change(tick, pending);
        }

        return errors;
    }

    public void Write(Span<long> into)
    {
        for (var c = 0; c < _order.Count; c++)
        {
            into[c] = ValueScale.ToStored(_order[c].Value, _order[c].Scale);
        }
    }

    public ReadingTime ReadAt(int column) => _order[column].ReadAt;

    /// <summary>Stores the value in its column. Returns a new column if it has none, or needs another type, unit or scale.</summary>
    private Column? Update(CustomMetricValue value, long tick)
    {
        if (_columns.TryGetValue(value.Metric, out var column))
        {
            column.Value = value.Value;
            column.ReadAt = value.ReadAt;
            column.SeenAt = tick;
            if (column.Metric.Kind == value.Metric.Kind && column.Metric.Unit == value.Metric.Unit
                && ValueScale.Fits(value.Value, column.Scale))
            {
                return null;
            }
        }

        return new Column(value.Metric, ValueScale.For(value.Value)) { Value = value.Value, ReadAt = value.ReadAt, SeenAt = tick };
    }

    /// <summary>A value that only waits for more decimals is stored rounded in the meantime, which is no error.</summary>
    private bool IsStored(Column pending) => _columns.TryGetValue(pending.Metric, out var current)
        && current.Metric.Kind == pending.Metric.Kind
        && (double.IsNaN(pending.Value) || ValueScale.ToStored(pending.Value, current.Scale) != MetricValue.Missing);

    private bool MayChange(long tick, List<CustomMetricSource> waiting) =>
        Overall.Allows(_refilledAt, tick) && waiting.Exists(s => PerSource.Allows(_sourceRefilledAt.GetValueOrDefault(s.Name), tick));

    private bool IsCleanupDue(long tick) => tick - _changedAt >= CleanupInterval && _order.Exists(c => tick - c.SeenAt > KeepFor);

    /// <summary>Every waiting source is charged, so sources that change constantly share one change instead of taking turns.</summary>
    private void Charge(long tick, List<CustomMetricSource> waiting)
    {
        _refilledAt = Overall.Charge(_refilledAt, tick);
        foreach (var (name, _) in _sourceRefilledAt.Where(s => s.Value <= tick).ToList())
        {
            _sourceRefilledAt.Remove(name);
        }

        foreach (var source in waiting)
        {
            _sourceRefilledAt[source.Name] = PerSource.Charge(_sourceRefilledAt.GetValueOrDefault(source.Name), tick);
        }
    }

    private void Change(long tick, List<Column> pending)
    {
        _changedAt = tick;
        foreach (var column in pending)
        {
            _columns.Remove(column.Metric);
            _columns.Add(column.Metric, column);
        }

        // Columns without a value make room for those that have one, the oldest first.
        var size = SeriesSize.Sum(_columns.Keys.Select(SeriesSize.Of));
        foreach (var column in _columns.Values.Where(c => c.SeenAt < tick).OrderBy(c => c.SeenAt).ToList())
        {
            if (tick - column.SeenAt > KeepFor || !size.FitsIn(SeriesBudget.Max))
            {
                _columns.Remove(column.Metric);
                size -= SeriesSize.Of(column.Metric);
            }
        }

        _order = [.. _columns.Values.OrderBy(c => c.Metric.ToString(), StringComparer.Ordinal)];
        Descriptors = [.. _order.Select(c => c.Metric with { Scale = c.Scale })];
    }

    /// <summary>A token bucket. Its state is the tick at which it is full again.</summary>
    private readonly record struct RateLimit(int Burst, int Interval)
    {
        public bool Allows(long refilledAt, long tick) => refilledAt <= tick + ((Burst - 1) * Interval);

        public long Charge(long refilledAt, long tick) => Math.Min(Math.Max(refilledAt, tick) + Interval, tick + (Burst * Interval));
    }

    private sealed class Column(MetricDescriptor metric, int scale)
    {
        public MetricDescriptor Metric => metric;

        public int Scale => scale;

        public double Value { get; set; }

        public ReadingTime ReadAt { get; set; }

        public long SeenAt { get; set; }
    }
}
