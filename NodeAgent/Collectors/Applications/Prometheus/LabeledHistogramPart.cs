using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>The buckets of a histogram, or its count and sum. A part keeps or loses its labels as a whole.</summary>
internal sealed class LabeledHistogramPart(string histogram, bool isBuckets)
{
    private Dictionary<string, Entry>? _seriesByKey = new(StringComparer.Ordinal);

    public string Histogram => histogram;

    public bool IsBuckets => isBuckets;

    /// <summary>Gets the size in the current scrape, which is also measured while the series are discarded.</summary>
    public SeriesSize Size { get; private set; }

    /// <summary>Gets whether the current scrape has a label other than <c>le</c>.</summary>
    public bool HasLabels { get; private set; }

    /// <summary>Gets whether all series of the current scrape are in memory.</summary>
    public bool HasSeries => _seriesByKey is not null;

    /// <summary>Gets or sets whether the part was within the limit in the last scrape.</summary>
    public bool IsAdmitted { get; set; }

    public void BeginScrape()
    {
        Size = default;
        HasLabels = false;
        if (_seriesByKey is null)
        {
            _seriesByKey = IsAdmitted ? new(StringComparer.Ordinal) : null;
            return;
        }

        foreach (var (key, series) in _seriesByKey)
        {
            if (series.Value is null)
            {
                _seriesByKey.Remove(key);
            }

            series.Value = null;
        }
    }

    public void Add(ReadOnlySpan<char> key, double value, SeriesSize size)
    {
        Size += size;
        HasLabels |= key.Count('=') > (isBuckets ? 1 : 0);
        if (_seriesByKey is null)
        {
            return;
        }

        var lookup = _seriesByKey.GetAlternateLookup<ReadOnlySpan<char>>();
        if (!lookup.TryGetValue(key, out var series))
        {
            lookup[key] = series = new Entry();
        }

        series.Value = (series.Value ?? 0) + value;
    }

    public void DiscardSeries() => _seriesByKey = null;

    /// <summary>Adds all series, or none if they were discarded or one has invalid labels.</summary>
    /// <param name="error">The reason why the labels are invalid, or null.</param>
    public bool TryWrite(ApplicationReading reading, ScrapeParser parser, out string? error)
    {
        error = null;
        if (_seriesByKey is null)
        {
            return false;
        }

        var current = _seriesByKey.Where(pair => pair.Value.Value is not null);
        foreach (var (key, series) in current.Where(pair => pair.Value.Metric is null))
        {
            if (parser.ParseDescriptor(key, out error) is not { } metric)
            {
                return false;
            }

            // By the end of a large response, the parser may have discarded the type of the family.
            series.Metric = HistogramColumns.ToLabeled(metric with { Kind = MetricKind.Counter });
        }

        foreach (var (_, series) in current)
        {
            reading.Add(series.Metric!, series.Value!.Value);
        }

        return true;
    }

    private sealed class Entry
    {
        public MetricDescriptor? Metric { get; set; }

        /// <summary>Gets or sets the value, or null if the current scrape does not contain the series.</summary>
        public double? Value { get; set; }
    }
}
