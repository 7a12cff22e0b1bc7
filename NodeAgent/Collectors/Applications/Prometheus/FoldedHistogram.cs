using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>
/// Sums a histogram over all of its labels and reduces it to a count, a sum and the percentiles of the observations between two scrapes.
/// </summary>
/// <param name="count">The series for the number of observations.</param>
/// <param name="sum">The series for the sum of observations.</param>
/// <param name="percentiles">One series for each of <see cref="Quantiles"/>.</param>
internal sealed class FoldedHistogram(MetricDescriptor count, MetricDescriptor sum, MetricDescriptor[] percentiles)
{
    public static readonly ImmutableArray<double> Quantiles = [0.5, 0.95, 0.99];

    private const int MaxBuckets = 256;

    // Sorted by upper bound. Counts are cumulative, as in the exposition format.
    private readonly List<Bucket> _buckets = [];
    private int _nextBucket;
    private bool _hasTooManyBuckets;
    private double? _count;
    private double? _sum;

    public SeriesSize Size { get; } = SeriesSize.Sum(percentiles.Append(count).Append(sum).Select(SeriesSize.Measure));

    public void BeginScrape()
    {
        _count = _sum = null;
        _hasTooManyBuckets = false;
        _buckets.RemoveAll(bucket => bucket.Previous is null);
        foreach (ref var bucket in CollectionsMarshal.AsSpan(_buckets))
        {
            bucket.Current = null;
        }
    }

    public void AddCount(double value) => _count = (_count ?? 0) + value;

    public void AddSum(double value) => _sum = (_sum ?? 0) + value;

    public void AddBucket(double upperBound, double value)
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
                _hasTooManyBuckets = true;
                return;
            }

            _buckets.Insert(index, new Bucket(upperBound));
        }

        ref var bucket = ref CollectionsMarshal.AsSpan(_buckets)[index];
        bucket.Current = (bucket.Current ?? 0) + value;
        _nextBucket = index + 1;
    }

    /// <summary>Adds the folded series to <paramref name="values"/> and makes this scrape the baseline for the next one.</summary>
    /// <param name="hasRestarted">True if the counts of the previous scrape may belong to another process.</param>
    public void CompleteScrape(ImmutableArray<CustomMetricValue>.Builder values, bool hasRestarted)
    {
        _buckets.RemoveAll(bucket => bucket.Current is null);
        var infiniteBucket = _buckets is [.., { UpperBound: double.PositiveInfinity } last] ? last : (Bucket?)null;
        values.Add(new CustomMetricValue(count, _count ?? infiniteBucket?.Current ?? double.NaN));
        values.Add(new CustomMetricValue(sum, _sum ?? double.NaN));

        // Scrapes are not comparable if a bucket is new or its count decreased.
        var canEstimate = !hasRestarted && !_hasTooManyBuckets && infiniteBucket?.Increase > 0 && _buckets.Count > 1
            && _buckets.TrueForAll(bucket => bucket.Increase >= 0);
        for (var i = 0; i < percentiles.Length; i++)
        {
            values.Add(new CustomMetricValue(percentiles[i], canEstimate ? Estimate(Quantiles[i]) : double.NaN));
        }

        foreach (ref var bucket in CollectionsMarshal.AsSpan(_buckets))
        {
            bucket.Previous = bucket.Current;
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

    private record struct Bucket(double UpperBound)
    {
        public double? Current { get; set; }

        public double? Previous { get; set; }

        public readonly double Increase => (Current - Previous) ?? double.NaN;
    }
}
