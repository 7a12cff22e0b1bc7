using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>
/// Sums the count, sum and buckets of a histogram over all labels, and estimates the percentiles of the observations between two scrapes.
/// </summary>
/// <param name="count">The series for the number of observations, or null to report only the percentiles.</param>
/// <param name="sum">The series for the sum of observations, or null to report only the percentiles.</param>
/// <param name="percentiles">One series for each of <see cref="Quantiles"/>.</param>
internal sealed class FoldedHistogram(MetricDescriptor? count, MetricDescriptor? sum, MetricDescriptor[] percentiles)
{
    public const string BucketSuffix = "_bucket";
    public const int MaxBuckets = 256;

    public static readonly ImmutableArray<double> Quantiles = [0.5, 0.95, 0.99];

    // Sorted by upper bound. Counts are cumulative, as in the exposition format.
    private readonly List<Bucket> _buckets = [];
    private int _nextBucket;
    private double? _count;
    private double? _sum;

    /// <summary>Gets the size without the buckets.</summary>
    public SeriesSize Size { get; } =
        SeriesSize.Sum(percentiles.Append(count).Append(sum).OfType<MetricDescriptor>().Select(SeriesSize.Measure));

    /// <summary>Gets the size of the buckets in the last completed scrape.</summary>
    public SeriesSize BucketSize { get; private set; }

    public bool HasTooManyBuckets { get; private set; }

    public static bool IsBucket(MetricDescriptor metric) =>
        metric.Name.EndsWith(BucketSuffix, StringComparison.Ordinal) && metric.Attribute("le") is not null;

    public void BeginScrape()
    {
        _count = _sum = null;
        HasTooManyBuckets = false;
        _buckets.RemoveAll(bucket => bucket.Previous is null);
        foreach (ref var bucket in CollectionsMarshal.AsSpan(_buckets))
        {
            bucket.Current = null;
            bucket.LabelSetCount = 0;
        }
    }

    public void AddCount(double value) => _count = (_count ?? 0) + value;

    public void AddSum(double value) => _sum = (_sum ?? 0) + value;

    /// <param name="label">The upper bound as written, because queries select buckets by this text.</param>
    public void AddBucket(double upperBound, ReadOnlySpan<char> label, double value)
    {
        // Each label set normally repeats the same bounds in ascending order.
        var index = _nextBucket < _buckets.Count && _buckets[_nextBucket].UpperBound <= upperBound ? _nextBucket : 0;
        while (index < _buckets.Count && _buckets[index].UpperBound < upperBound)
        {
            index++;
        }

        if (index == _buckets.Count || _buckets[index].UpperBound > upperBound)
        {
            if (_buckets.Count == MaxBuckets)
            {
                HasTooManyBuckets = true;
                return;
            }

            _buckets.Insert(index, new Bucket(upperBound, NameSanitizer.Sanitize(label.ToString())));
        }

        ref var bucket = ref CollectionsMarshal.AsSpan(_buckets)[index];
        bucket.Current = (bucket.Current ?? 0) + value;
        bucket.LabelSetCount++;
        _nextBucket = index + 1;
    }

    /// <summary>Adds the folded series to <paramref name="values"/> and makes this scrape the baseline for the next one.</summary>
    /// <param name="hasRestarted">True if the counts of the previous scrape may belong to another process.</param>
    public void CompleteScrape(ImmutableArray<CustomMetricValue>.Builder values, bool hasRestarted)
    {
        // A sum is cumulative only at the bounds that all label sets have.
        var labelSetCount = _buckets.Count == 0 ? 0 : _buckets.Max(bucket => bucket.LabelSetCount);
        _buckets.RemoveAll(bucket => bucket.Current is null || bucket.LabelSetCount < labelSetCount);
        var infiniteBucket = _buckets is [.., { UpperBound: double.PositiveInfinity } last] ? last : (Bucket?)null;
        if (count is not null && sum is not null)
        {
            values.Add(new CustomMetricValue(count, _count ?? infiniteBucket?.Current ?? double.NaN));
            values.Add(new CustomMetricValue(sum, _sum ?? double.NaN));
        }

        // Scrapes are not comparable if a bucket is new or its count decreased.
        var canEstimate = !hasRestarted && !HasTooManyBuckets && infiniteBucket?.Increase > 0 && _buckets.Count > 1
            && _buckets.TrueForAll(bucket => bucket.Increase >= 0);
        for (var i = 0; i < percentiles.Length; i++)
        {
            values.Add(new CustomMetricValue(percentiles[i], canEstimate ? Estimate(Quantiles[i]) : double.NaN));
        }

        foreach (ref var bucket in CollectionsMarshal.AsSpan(_buckets))
        {
            bucket.Previous = bucket.Current;
        }

        var baseBytes = count is null ? 0 : SeriesSize.Measure(count).Bytes + "le".Length + BucketSuffix.Length - "_count".Length;
        BucketSize = count is null || HasTooManyBuckets
            ? default
            : new SeriesSize(_buckets.Count, _buckets.Sum(bucket => baseBytes + bucket.Label.Length));
    }

    /// <summary>Adds the buckets of the last completed scrape to <paramref name="values"/>.</summary>
    public void WriteBuckets(ImmutableArray<CustomMetricValue>.Builder values)
    {
        foreach (ref var bucket in CollectionsMarshal.AsSpan(_buckets)[..BucketSize.SeriesCount])
        {
            bucket.Metric ??= MetricDescriptor.Of(
                percentiles[0].Name + BucketSuffix, "", MetricKind.Counter, 0,
                [.. count!.Attributes.Select(label => (label.Key, label.Value)), ("le", bucket.Label)]);
            values.Add(new CustomMetricValue(bucket.Metric, bucket.Current ?? double.NaN));
        }
    }

    /// <summary>Interpolates linearly within the bucket that contains the quantile, as PromQL's <c>histogram_quantile</c> does.</summary>
    private double Estimate(double quantile)
    {
        var rank = quantile * _buckets[^1].Increase;
        var lowerBound = Math.Min(0, _buckets[0].UpperBound);
        var countBelow = 0.0;
        foreach (var bucket in CollectionsMarshal.AsSpan(_buckets)[..^1])
        {
            if (bucket.Increase >= rank)
            {
                return lowerBound + ((bucket.UpperBound - lowerBound) * (rank - countBelow) / (bucket.Increase - countBelow));
            }

            lowerBound = bucket.UpperBound;
            countBelow = Math.Max(countBelow, bucket.Increase);
        }

        return lowerBound;
    }

    private record struct Bucket(double UpperBound, string Label)
    {
        public MetricDescriptor? Metric { get; set; }

        /// <summary>Gets or sets the number of label sets that have this bound in the current scrape.</summary>
        public int LabelSetCount { get; set; }

        public double? Current { get; set; }

        public double? Previous { get; set; }

        public readonly double Increase => (Current - Previous) ?? double.NaN;
    }
}
