namespace ClusterMonitor.NodeAgent.Collectors.Linux.Cgroups;

/// <param name="Kind">Either <c>unit</c> or <c>container</c>.</param>
internal sealed record DiskWriter(string Kind, string Name, string Device);

/// <summary>
/// Sums writes over a sliding window and selects the writers that get a series. A counter would omit the writes that caused its series to
/// be added.
/// </summary>
internal sealed class RecentWrites
{
    public const int MaxSeries = 24;

    private const int TopWritersPerDevice = 3;

    /// <summary>Long enough to retain the series of a daily job, because every change to the series list is stored.</summary>
    private static readonly TimeSpan SeriesRetention = TimeSpan.FromHours(25);

    private readonly Queue<WriteEntry> _entries = new();
    private readonly Dictionary<DiskWriter, long> _totals = [];
    private readonly List<Series> _series = [];

    public ImmutableArray<MetricDescriptor> Descriptors { get; private set; } = [];

    public static MetricDescriptor Describe(DiskWriter writer) =>
        MetricDescriptor.Of(RecentWritesMetric.Name, "By", MetricKind.Gauge, 0, (writer.Kind, writer.Name), ("device", writer.Device));

    public void Add(DiskWriter writer, long bytes, TimeSpan now)
    {
        _entries.Enqueue(new WriteEntry(writer, bytes, now));
        _totals[writer] = _totals.GetValueOrDefault(writer) + bytes;
    }

    public void Update(TimeSpan now)
    {
        while (_entries.TryPeek(out var oldest) && (now - oldest.Time).TotalMinutes >= RecentWritesMetric.WindowMinutes)
        {
            _entries.Dequeue();
            _totals[oldest.Writer] -= oldest.Bytes;
            if (_totals[oldest.Writer] == 0)
            {
                _totals.Remove(oldest.Writer);
            }
        }

        var hasChanged = false;
        foreach (var writer in SelectTop())
        {
            var series = _series.Find(s => s.Writer == writer);
            if (series is null)
            {
                series = new Series(writer);
                _series.Add(series);
                hasChanged = true;
            }

            series.SelectedAt = now;
        }

        while (_series.Count > MaxSeries)
        {
            _series.Remove(_series.MinBy(s => s.SelectedAt.Ticks)!);
        }

        hasChanged |= _series.RemoveAll(s => now - s.SelectedAt > SeriesRetention) > 0;
        if (hasChanged)
        {
            Descriptors = [.. _series.Select(s => Describe(s.Writer))];
        }
    }

    public void Write(Span<long> values)
    {
        for (var i = 0; i < _series.Count; i++)
        {
            values[i] = _totals.GetValueOrDefault(_series[i].Writer);
        }
    }

    private IEnumerable<DiskWriter> SelectTop() => _totals.Keys
        .GroupBy(writer => writer.Device)
        .SelectMany(device => device.OrderByDescending(writer => _totals[writer]).Take(TopWritersPerDevice))
        .OrderByDescending(writer => _totals[writer])
        .Take(MaxSeries);

    private sealed record WriteEntry(DiskWriter Writer, long Bytes, TimeSpan Time);

    private sealed class Series(DiskWriter writer)
    {
        public DiskWriter Writer => writer;

        public TimeSpan SelectedAt { get; set; }
    }
}
