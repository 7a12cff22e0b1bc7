using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>The series of one metric family. A family is kept or omitted as a whole, so that sums over its labels are correct.</summary>
internal sealed class ScrapedFamily(string name, OpenMetricsParser.MetricFamily metadata)
{
    private Dictionary<string, ScrapedSeries>? _seriesByKey;

    public string Name => name;

    public OpenMetricsParser.MetricFamily Metadata => metadata;

    public bool IsHistogram { get; } = metadata.Type == "histogram";

    public bool IsGauge { get; } = metadata.Type is not ("counter" or "histogram" or "summary");

    public FoldedHistogram? Histogram { get; set; }

    /// <summary>Gets or sets the size in the current scrape, which is also measured while the family is omitted.</summary>
    public SeriesSize Size { get; set; }

    public bool IsOmitted { get; set; }

    /// <summary>Gets or sets whether the previous scrape may have contained series of this family that were not kept.</summary>
    public bool WasOmitted { get; set; }

    /// <summary>Gets or sets the time of the last scrape without this family, or null if it is unknown. Used for histograms.</summary>
    public long? StartTimestampMs { get; init; }

    public IEnumerable<ScrapedSeries> Series => _seriesByKey?.Values ?? Enumerable.Empty<ScrapedSeries>();

    public ScrapedSeries? FindSeries(ReadOnlySpan<char> key) =>
        _seriesByKey is not null && _seriesByKey.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(key, out var series) ? series : null;

    public void AddSeries(string key, ScrapedSeries series) => (_seriesByKey ??= new(StringComparer.Ordinal)).Add(key, series);

    /// <summary>Removes the series that the previous scrape did not contain and clears the values of the others.</summary>
    public void BeginScrape()
    {
        Size = default;
        Histogram?.BeginScrape();
        if (_seriesByKey is null)
        {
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

    public void Omit()
    {
        IsOmitted = true;
        _seriesByKey = null;
        Histogram = null;
    }
}

/// <summary>A series whose name and labels have been parsed.</summary>
/// <param name="metric">The descriptor, or null if the name or labels are invalid.</param>
/// <param name="error">The reason why <paramref name="metric"/> is null.</param>
internal sealed class ScrapedSeries(MetricDescriptor? metric, string? error)
{
    public MetricDescriptor? Metric => metric;

    public string? Error => error;

    /// <summary>Gets or sets the value, or null if the current scrape does not contain the series.</summary>
    public double? Value { get; set; }

    /// <summary>Gets or sets the timestamp of the value, or null if the endpoint does not provide one.</summary>
    public long? TimestampMs { get; set; }

    /// <summary>Gets the time of the last scrape without this series on the clock of its values, or null if it is unknown.</summary>
    public long? StartTimestampMs { get; init; }
}
