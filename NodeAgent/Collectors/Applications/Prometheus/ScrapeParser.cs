using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>
/// Converts the responses of one endpoint to series, one line at a time. Memory use depends on the series limit and not on the response
/// size. Descriptors are cached between scrapes, so a known series costs a dictionary lookup and no allocation.
/// </summary>
/// <param name="application">The value of the <c>application</c> attribute.</param>
internal sealed class ScrapeParser(string application, FamilyFilter filter) : IExpositionHandler
{
    public const int MaxFamilies = 5_000;

    /// <summary>The Unix time at which the process started, which most client libraries expose.</summary>
    public const string StartTimeMetric = "process_start_time_seconds";

    private const string ApplicationLabel = ApplicationReading.ApplicationAttribute;

    // Metadata directly precedes the samples of its family, so older entries can be discarded.
    private const int MaxMetadataEntries = 1_000;
    private const int MaxMetadataLineLength = 2 * OpenMetricsParser.MaxTextLength;

    private static readonly OpenMetricsParser.MetricFamily NoMetadata = new();

    // With their labels, the buckets, count and sum of a histogram are three families, so that the limit can omit only the buckets.
    private static readonly OpenMetricsParser.MetricFamily HistogramSeriesMetadata = new("histogram series");

    private readonly Dictionary<string, OpenMetricsParser.MetricFamily> _metadata = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ScrapedFamily> _families = new(StringComparer.Ordinal);
    private readonly List<ScrapedFamily> _keptFamilies = [];
    private readonly HashSet<string> _infiniteFamilies = new(StringComparer.Ordinal);
    private readonly int _applicationLabelBytes = ApplicationLabel.Length + Encoding.UTF8.GetByteCount(application);
    private readonly LabelFilter _labelFilter = new(filter.KeepLabels);
    private string _lastExcludedFamily = "";
    private SeriesSize _limit;
    private SeriesSize _keptSize;
    private int _untrackedSeriesCount;
    private int _skippedSeriesCount;
    private long _timestampMs;
    private long? _baselineTimestampMs;
    private int _invalidCount;
    private string? _firstError;
    private double? _startTime;
    private double? _previousStartTime;

    public LabeledHistograms LabeledHistograms { get; } = new(application);

    /// <summary>Gets the size of the current scrape without summed buckets and histogram labels.</summary>
    public SeriesSize KeptSize => _keptSize;

    private bool IsFullMode => filter.Histograms == HistogramMode.Full;

    /// <summary>Starts a scrape. The previous scrape does not need to be complete.</summary>
    /// <param name="timestampMs">The monotonic time of this scrape.</param>
    /// <param name="hasBaseline">True if the previous scrape contained every counter that existed, so that new ones started at 0.</param>
    public void Begin(SeriesSize limit, long timestampMs = 0, bool hasBaseline = false)
    {
        _baselineTimestampMs = hasBaseline && _untrackedSeriesCount == 0 ? _timestampMs : null;
        _timestampMs = timestampMs;
        _limit = limit;
        _keptSize = default;
        _untrackedSeriesCount = _skippedSeriesCount = _invalidCount = 0;
        _firstError = null;
        _startTime = null;
        _metadata.Clear();
        _keptFamilies.Clear();
        _infiniteFamilies.Clear();
        LabeledHistograms.BeginScrape();

        foreach (var family in _families.Values)
        {
            family.WasOmitted = family.IsOmitted;
        }

        // Prefer families that are already included, to keep the schema stable.
        var size = SeriesSize.Sum(_families.Values.Where(f => !f.IsOmitted).Select(f => f.Size));
        foreach (var family in _families.Values.Where(f => f.IsOmitted).OrderBy(f => f.Size.SeriesCount))
        {
            family.IsOmitted = !(size + family.Size).FitsIn(limit);
            size += family.IsOmitted ? default : family.Size;
        }

        foreach (var (name, family) in _families)
        {
            if (family.Size.SeriesCount == 0)
            {
                _families.Remove(name);
            }

            family.BeginScrape();
        }
    }

    public void ReadComment(ReadOnlySpan<char> line)
    {
        if (line.Length > MaxMetadataLineLength || line.StartsWith("# HELP"))
        {
            return;
        }

        if (_metadata.Count >= MaxMetadataEntries)
        {
            _metadata.Clear();
        }

        OpenMetricsParser.ReadComment(line.ToString(), _metadata);
    }

    public void ReadSample(in SampleLine sample)
    {
        var name = sample.Name;
        if (name.IsEmpty)
        {
            if (ParseDescriptor(_labelFilter.Apply(sample.Key), out var error) is not { } metric)
            {
                AddError(error);
                return;
            }

            name = metric.Name;
        }

        if (name is StartTimeMetric && !double.IsNaN(sample.Value))
        {
            _startTime = Math.Max(_startTime ?? 0, sample.Value);
        }

        if (FindFamily(name) is not { } family)
        {
            return;
        }

        if (sample.InfiniteValue is not null && !family.IsGauge)
        {
            _infiniteFamilies.Add(family.Name);
        }

        AddSample(family, name, sample);
        if (family.IsHistogram && IsFullMode && name.Length > family.Name.Length
            && GetOrAddFamily(name, HistogramSeriesMetadata) is { } labeled)
        {
            AddSample(labeled, name, sample);
        }
    }

    public void SkipInvalidLine(int lineNumber) => AddError($"syntax error on line {lineNumber}");

    /// <param name="followsFailure">True if the previous scrape failed, in which case the endpoint may have restarted.</param>
    /// <param name="bucketLimit">The limit for the summed buckets. The default is what the other series leave unused.</param>
    public ScrapeResult Complete(bool followsFailure, SeriesSize? bucketLimit = null)
    {
        var hasRestarted = followsFailure || !Nullable.Equals(_startTime, _previousStartTime);
        _previousStartTime = _startTime;
        var values = ImmutableArray.CreateBuilder<CustomMetricValue>(_keptSize.SeriesCount);
        var withoutBuckets = ImmutableArray.CreateBuilder<string>();
        var withTooManyBuckets = ImmutableArray.CreateBuilder<string>();
        var bucketSize = default(SeriesSize);
        var omittedBucketCount = 0;
        foreach (var family in _keptFamilies)
        {
            var firstIndex = values.Count;
            family.Histogram?.CompleteScrape(values, hasRestarted);
            for (var i = firstIndex; i < values.Count; i++)
            {
                values[i] = values[i] with { ReadAt = new ReadingTime(_timestampMs, StartTimestampMs: family.StartTimestampMs) };
            }

            if (family.Histogram is { } histogram && bucketSize + histogram.BucketSize is var size)
            {
                if (histogram.HasTooManyBuckets && !IsFullMode)
                {
                    omittedBucketCount += FoldedHistogram.MaxBuckets;
                    withTooManyBuckets.Add(family.Name);
                }
                else if (size.FitsIn(bucketLimit ?? _limit - _keptSize))
                {
                    bucketSize = size;
                    histogram.WriteBuckets(values);
                }
                else
                {
                    omittedBucketCount += histogram.BucketSize.SeriesCount;
                    withoutBuckets.Add(family.Name);
                }
            }

            foreach (var series in family.Series)
            {
                if (series is { Metric: { } metric, Value: { } value })
                {
                    // An endpoint that serves cached values may stop updating them.
                    var isCached = series.TimestampMs is not null;
                    var readAt = new ReadingTime(series.TimestampMs ?? _timestampMs, isCached, StartTimestampMs: series.StartTimestampMs);
                    values.Add(new CustomMetricValue(metric, value, readAt));
                }
            }
        }

        var omitted = _families.Values.Where(f => f.IsOmitted && f.Size.SeriesCount > 0).Select(f => (f.Name, f.Size.SeriesCount));
        return new ScrapeResult(
            values.DrainToImmutable(),
            _startTime ?? double.NaN,
            SeriesSize.Sum(_families.Values.Select(f => f.Size)),
            [
                .. omitted.OrderByDescending(f => f.SeriesCount),
                .. _untrackedSeriesCount == 0 ? [] : new[] { ("other families", _untrackedSeriesCount) },
            ],
            omitted.Sum(f => f.SeriesCount) + _untrackedSeriesCount + _skippedSeriesCount + omittedBucketCount,
            _invalidCount == 0 ? null : $"{Quantity.FormatCount(_invalidCount, "invalid line")} skipped: {_firstError}")
        {
            BucketDemand = SeriesSize.Sum(_keptFamilies.Select(f => f.Histogram?.BucketSize ?? default)),
            HistogramsWithoutBuckets = withoutBuckets.DrainToImmutable(),
            HistogramsWithTooManyBuckets = withTooManyBuckets.DrainToImmutable(),
            InfiniteFamilies = [.. _infiniteFamilies],
        };
    }

    // Durations and ratios often start at zero, and deriving their scale from that value would cause a schema change later.
    private static int ChooseScale(MetricDescriptor metric) => metric.Unit is "s" or "1" ? ApplicationReading.FractionScale : 0;

    private void AddError(string? error)
    {
        _invalidCount++;
        _firstError ??= error;
    }

    private void AddSample(ScrapedFamily family, ReadOnlySpan<char> name, in SampleLine sample)
    {
        var sizeBefore = family.Size;
        if (family.IsHistogram)
        {
            AddToHistogram(family, name[family.Name.Length..], sample);
        }
        else
        {
            AddSeries(family, sample);
        }

        if (!family.IsOmitted && family.Size != sizeBefore)
        {
            if (sizeBefore.SeriesCount == 0)
            {
                _keptFamilies.Add(family);
            }

            _keptSize += family.Size - sizeBefore;
            EnforceLimit();
        }
    }

    /// <summary>Returns the family of a sample, or null if the sample is not collected.</summary>
    private ScrapedFamily? FindFamily(ReadOnlySpan<char> name)
    {
        var metadataByName = _metadata.GetAlternateLookup<ReadOnlySpan<char>>();
        if (!metadataByName.TryGetValue(name, out var metadata) && name.LastIndexOf('_') is > 0 and var suffixStart
            && metadataByName.TryGetValue(name[..suffixStart], out var baseMetadata))
        {
            switch (name[suffixStart..])
            {
                case "_created" when baseMetadata.Type is "counter" or "histogram" or "summary":
                    return null;
                case "_bucket" or "_count" or "_sum" when baseMetadata.Type is "histogram" or "summary":
                    metadata = baseMetadata;
                    name = name[..suffixStart];
                    break;
                case "_total":
                    metadata = baseMetadata;
                    break;
            }
        }
        else if (metadata?.Type != "counter" && IsCreationTime(name))
        {
            return null;
        }

        return GetOrAddFamily(name, metadata ?? NoMetadata);
    }

    private ScrapedFamily? GetOrAddFamily(ReadOnlySpan<char> name, OpenMetricsParser.MetricFamily metadata)
    {
        if (_families.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var family)
            && (family.Size.SeriesCount > 0 || family.Metadata == metadata))
        {
            return family;
        }

        if (name.SequenceEqual(_lastExcludedFamily))
        {
            return null;
        }

        var familyName = name.ToString();
        if (metadata != HistogramSeriesMetadata && !filter.Includes(familyName))
        {
            _lastExcludedFamily = familyName;
            return null;
        }

        if (family is null && _families.Count >= MaxFamilies)
        {
            _untrackedSeriesCount++;
            return null;
        }

        return _families[familyName] = new ScrapedFamily(familyName, metadata)
        {
            WasOmitted = family is not null,
            StartTimestampMs = family is null ? _baselineTimestampMs : null,
        };
    }

    /// <summary>In the Prometheus text format, the Python client exposes the creation time of each series as a separate gauge.</summary>
    private bool IsCreationTime(ReadOnlySpan<char> name)
    {
        const string Suffix = "_created";
        if (!name.EndsWith(Suffix))
        {
            return false;
        }

        var baseName = name[..^Suffix.Length].ToString();
        return _metadata.GetValueOrDefault(baseName)?.Type is "histogram" or "summary"
            || _metadata.GetValueOrDefault(baseName + "_total")?.Type == "counter";
    }

    private void AddSeries(ScrapedFamily family, in SampleLine sample)
    {
        var key = _labelFilter.Apply(sample.Key);
        var series = family.FindSeries(key);
        var value = family.IsGauge ? sample.InfiniteValue ?? sample.Value : sample.Value;
        if (series?.Value is not null)
        {
            // OpenMetrics allows several points of one series if they have timestamps.
            if (sample.TimestampMs is null || series.TimestampMs is null)
            {
                AddError($"duplicate series in {family.Name}");
            }
            else if (sample.TimestampMs >= series.TimestampMs)
            {
                series.Value = value;
                series.TimestampMs = sample.TimestampMs;
            }

            return;
        }

        // The key includes punctuation, so its size is an upper bound for the size of the descriptor without its unit.
        family.Size += new SeriesSize(1, Encoding.UTF8.GetByteCount(key) + _applicationLabelBytes);
        if (family.IsOmitted)
        {
            return;
        }

        if (series is null)
        {
            series = new ScrapedSeries(ParseDescriptor(key, out var error), error is null ? null : $"{family.Name}: {error}")
            {
                StartTimestampMs = family.WasOmitted ? null : (sample.TimestampMs ?? _timestampMs) - (_timestampMs - _baselineTimestampMs),
            };
            family.AddSeries(key.ToString(), series);
        }

        series.Value = value;
        series.TimestampMs = sample.TimestampMs;
        if (series.Error is not null)
        {
            _skippedSeriesCount++;
            AddError(series.Error);
        }
    }

    private void AddToHistogram(ScrapedFamily family, ReadOnlySpan<char> suffix, in SampleLine sample)
    {
        if (family.IsOmitted && family.Size.SeriesCount > 0)
        {
            return;
        }

        var histogram = family.Histogram ?? CreateHistogram(family);
        family.Size = histogram.Size;
        family.Histogram = family.IsOmitted ? null : histogram;
        if (suffix is "_count")
        {
            histogram.AddCount(sample.Value);
        }
        else if (suffix is "_sum")
        {
            histogram.AddSum(sample.Value);
        }
        else if (OpenMetricsParser.ParseNumber(sample.UpperBound) is { } bound
            && (!double.IsNaN(bound) || OpenMetricsParser.IsInfinity(sample.UpperBound)))
        {
            histogram.AddBucket(double.IsNaN(bound) ? double.PositiveInfinity : bound, sample.UpperBound, sample.Value);
        }
        else
        {
            AddError($"{family.Name}: histogram bucket without a valid le label");
            return;
        }

        if (!IsFullMode && !family.IsOmitted && !suffix.IsEmpty)
        {
            LabeledHistograms.Add(family.Name, suffix is FoldedHistogram.BucketSuffix, _labelFilter.Apply(sample.Key), sample.Value);
        }
    }

    private FoldedHistogram CreateHistogram(ScrapedFamily family)
    {
        (string, string) owner = (ApplicationLabel, application);
        var sum = OpenMetricsParser.CreateDescriptor(family.Name + "_sum", [owner], _metadata);
        return new FoldedHistogram(
            IsFullMode ? null : OpenMetricsParser.CreateDescriptor(family.Name + "_count", [owner], _metadata),
            IsFullMode ? null : sum with { Scale = ChooseScale(sum) },
            [
                .. FoldedHistogram.Quantiles.Select(quantile => MetricDescriptor.Of(
                    family.Name, sum.Unit, MetricKind.Gauge, ApplicationReading.FractionScale,
                    owner, ("quantile", quantile.ToString(CultureInfo.InvariantCulture)))),
            ]);
    }

    /// <summary>Parses the name and labels of a series and adds the <c>application</c> attribute.</summary>
    public MetricDescriptor? ParseDescriptor(ReadOnlySpan<char> key, out string? error)
    {
        error = OpenMetricsParser.ReadSample($"{key} 0", _metadata, out var value);
        if (error is not null)
        {
            return null;
        }

        var metric = value.Metric;
        if (metric.Attributes.Length >= OpenMetricsParser.MaxLabels)
        {
            error = $"too many labels; the maximum is {OpenMetricsParser.MaxLabels - 1}";
            return null;
        }

        // Matches the Prometheus behavior for label conflicts when honor_labels is false.
        var exportedName = "exported_" + ApplicationLabel;
        while (metric.Attribute(exportedName) is not null)
        {
            exportedName = "exported_" + exportedName;
        }

        var labels = metric.Attributes.Select(label => (label.Key == ApplicationLabel ? exportedName : label.Key, label.Value));
        return MetricDescriptor.Of(
            metric.Name, metric.Unit, metric.Kind, ChooseScale(metric), [.. labels, (ApplicationLabel, application)]);
    }

    /// <summary>Drops buckets and then the largest families until the total is within the limit. Ties drop the later family.</summary>
    private void EnforceLimit()
    {
        while (!_keptSize.FitsIn(_limit))
        {
            var hasTooManySeries = _keptSize.SeriesCount > _limit.SeriesCount;
            var largest = Enumerable.Reverse(_keptFamilies).MaxBy(f => (
                f.Metadata == HistogramSeriesMetadata && f.Name.EndsWith(FoldedHistogram.BucketSuffix, StringComparison.Ordinal),
                hasTooManySeries ? f.Size.SeriesCount : f.Size.Bytes))!;
            _keptFamilies.Remove(largest);
            _keptSize -= largest.Size;
            largest.Omit();
        }
    }
}
