using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Collects the <see cref="HistogramColumns"/> of one endpoint.</summary>
internal sealed class LabeledHistograms(string application)
{
    private readonly Dictionary<(string Histogram, bool IsBuckets), LabeledHistogramPart> _parts = [];
    private readonly int _applicationBytes = ApplicationReading.ApplicationAttribute.Length + Encoding.UTF8.GetByteCount(application);

    // Bounded separately, so that buckets early in a response cannot displace the counts that follow.
    private SeriesSize _bufferedBuckets;
    private SeriesSize _bufferedTotals;

    public SeriesSize Demand => SeriesSize.Sum(LabeledParts.Select(part => part.Size));

    private IEnumerable<LabeledHistogramPart> LabeledParts => _parts.Values.Where(part => part.HasLabels);

    public void BeginScrape()
    {
        _bufferedBuckets = _bufferedTotals = default;
        foreach (var (key, part) in _parts)
        {
            if (part.Size.SeriesCount == 0)
            {
                _parts.Remove(key);
            }

            part.BeginScrape();
        }
    }

    public void Add(string histogram, bool isBucket, ReadOnlySpan<char> key, double value)
    {
        if (!_parts.TryGetValue((histogram, isBucket), out var part))
        {
            _parts[(histogram, isBucket)] = part = new LabeledHistogramPart(histogram, isBucket);
        }

        var size = new SeriesSize(1, Encoding.UTF8.GetByteCount(key) + _applicationBytes);
        part.Add(key, value, size);
        if (!part.HasSeries)
        {
            return;
        }

        ref var buffered = ref isBucket ? ref _bufferedBuckets : ref _bufferedTotals;
        buffered += size;
        if (!buffered.FitsIn(ScrapeBudget.MaxWithHistogramLabels))
        {
            buffered -= part.Size;
            part.DiscardSeries();
        }
    }

    /// <summary>Chooses the parts that keep their labels, and returns their size.</summary>
    public SeriesSize Admit(SeriesSize limit)
    {
        // Error ratios need only the counts. Parts that are already admitted come next, to keep the schema stable.
        var size = default(SeriesSize);
        foreach (var part in LabeledParts.OrderBy(part => (part.IsBuckets, !part.IsAdmitted, part.Size.SeriesCount)))
        {
            part.IsAdmitted = (size + part.Size).FitsIn(limit);
            if (part.IsAdmitted)
            {
                size += part.Size;
            }
            else
            {
                part.DiscardSeries();
            }
        }

        return size;
    }

    /// <summary>Adds the labeled columns and the <see cref="HistogramColumns.SummedMetric"/> to a reading.</summary>
    /// <returns>The histograms or buckets that lost their labels, with the error if the cause is not the series limit.</returns>
    public Dictionary<string, string?> Write(ApplicationReading reading, ScrapeResult result, ScrapeParser parser)
    {
        var summed = new Dictionary<string, string?>(StringComparer.Ordinal);
        if (_parts.Count == 0)
        {
            return summed;
        }

        // The percentiles have the name of their histogram, and are absent if it was omitted.
        var collected = result.Values.Select(value => value.Metric.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var part in LabeledParts.Where(part => collected.Contains(part.Histogram)).OrderBy(part => part.IsBuckets))
        {
            if (!part.TryWrite(reading, parser, out var error) && !summed.ContainsKey(part.Histogram))
            {
                var name = part.IsBuckets ? part.Histogram + FoldedHistogram.BucketSuffix : part.Histogram;
                summed[name] = error;
                reading.AddGauge(HistogramColumns.SummedMetric, "", 1, (HistogramColumns.HistogramAttribute, name));
            }
        }

        return summed;
    }
}
