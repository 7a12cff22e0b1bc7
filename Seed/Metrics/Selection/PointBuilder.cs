using System.Buffers;
using ClusterMonitor.Seed.Metrics.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Metrics.Selection;

/// <param name="Source">The series in one of the node's schemas.</param>
internal sealed record ScannedSeries(MappedSeries Source, Series Points)
{
    /// <summary>Returns the points with a time in (<paramref name="fromMs"/>, <paramref name="toMs"/>] without copying them.</summary>
    public ScannedSeries Slice(long fromMs, long toMs)
    {
        var times = Points.TimesMs.Span;
        var range = CountUpTo(times, fromMs)..CountUpTo(times, toMs);
        return range.End.Value - range.Start.Value == times.Length ? this : this with
        {
            Points = Points with
            {
                TimesMs = Points.TimesMs[range],
                Values = Points.Values[range],
                Counts = Points.Counts.IsEmpty ? default : Points.Counts[range],
            },
        };
    }

    private static int CountUpTo(ReadOnlySpan<long> times, long timeMs) => times.BinarySearch(timeMs) is var i && i < 0 ? ~i : i + 1;
}

/// <summary>Aggregates the samples and rollups of one series into buckets. They can be added in any order.</summary>
/// <param name="prefix">The labels, and any cached points that precede the added ones.</param>
internal sealed class PointBuilder(SeriesScan scan, ScannedSeries prefix, QueryContext context)
{
    private const int InitialCapacity = 64;

    private readonly SampleAggregation _aggregation = scan is { Aggregation: SampleAggregation.Rate }
        ? prefix.Points.IsRate ? SampleAggregation.Mean : SampleAggregation.Last
        : scan.Aggregation;

    private Point[] _points = [];
    private int _count;
    private long _nextBucketMs = long.MinValue;
    private bool _isUnordered;

    /// <summary>Gets how the values of the formula are aggregated. Rates are averaged.</summary>
    public SampleAggregation Aggregation => _aggregation;

    /// <summary>Returns the formula to evaluate. A scraped metric can change from a counter to a gauge within the range.</summary>
    public ColumnFormula GetFormula(MappedSeries series) => !prefix.Points.IsRate ? series.Value
        : series.Rate ?? series.Value with { Terms = [.. series.Value.Terms.Select(term => term with { IsRate = true })] };

    /// <param name="timeMs">The time of a sample, or any time within a rollup bucket.</param>
    /// <param name="value">The aggregate of <paramref name="count"/> samples. NaN is ignored.</param>
    public void Add(long timeMs, double value, int count)
    {
        if (double.IsNaN(value))
        {
            return;
        }

        var point = new Point(timeMs, _aggregation == SampleAggregation.Mean ? value * count : value, count);
        if (timeMs < _nextBucketMs && timeMs >= _points[_count - 1].TimeMs)
        {
            Merge(ref _points[_count - 1], point);
            return;
        }

        if (_count == _points.Length)
        {
            Grow();
        }

        _isUnordered |= timeMs < _nextBucketMs;
        _nextBucketMs = scan.BucketMs == SeriesScan.Raw ? timeMs + 1 : scan.GetFirstSampleMs(scan.GetBucketEndMs(timeMs));
        _points[_count++] = point;
    }

    /// <summary>Returns all points and releases the buffer.</summary>
    public ScannedSeries Build()
    {
        if (_isUnordered)
        {
            SortAndMerge();
        }

        var offset = prefix.Points.Values.Length;
        var hasCounts = scan.BucketMs != SeriesScan.Raw;
        context.AddSamples(offset + _count - _points.Length);
        var times = Extend(prefix.Points.TimesMs, _count);
        var values = Extend(prefix.Points.Values, _count);
        var counts = Extend(prefix.Points.Counts, hasCounts ? _count : 0);
        for (var i = 0; i < _count; i++)
        {
            var (timeMs, value, count) = _points[i];
            times[offset + i] = hasCounts ? Math.Min(scan.GetBucketEndMs(timeMs), scan.ToMs) : timeMs;
            values[offset + i] = _aggregation == SampleAggregation.Mean ? value / count : value;
            if (hasCounts)
            {
                counts[offset + i] = count;
            }
        }

        ArrayPool<Point>.Shared.Return(_points);
        _points = [];
        return prefix with { Points = prefix.Points with { TimesMs = times, Values = values, Counts = counts } };
    }

    private static T[] Extend<T>(ReadOnlyMemory<T> items, int count)
    {
        var array = new T[items.Length + count];
        items.CopyTo(array);
        return array;
    }

    private void Merge(ref Point point, in Point later) => point = new Point(
        later.TimeMs,
        _aggregation switch
        {
            SampleAggregation.Mean => point.Value + later.Value,
            SampleAggregation.Min => Math.Min(point.Value, later.Value),
            SampleAggregation.Max => Math.Max(point.Value, later.Value),
            _ => later.Value,
        },
        point.Count + later.Count);

    /// <summary>Rollup runs overlap if a node changes its schema and changes it back, and samples do if its clock is set back.</summary>
    private void SortAndMerge()
    {
        var sorted = _points.Take(_count).OrderBy(point => point.TimeMs).ToList();
        _count = 0;
        foreach (var point in sorted)
        {
            if (_count > 0 && scan.GetBucketEndMs(point.TimeMs) == scan.GetBucketEndMs(_points[_count - 1].TimeMs))
            {
                Merge(ref _points[_count - 1], point);
            }
            else
            {
                _points[_count++] = point;
            }
        }
    }

    private void Grow()
    {
        var capacity = Math.Max(InitialCapacity, 2 * _points.Length);
        context.AddSamples(capacity - _points.Length);
        var points = ArrayPool<Point>.Shared.Rent(capacity);
        _points.CopyTo(points, 0);
        ArrayPool<Point>.Shared.Return(_points);
        _points = points;
    }

    /// <param name="TimeMs">The time of the latest sample in the bucket.</param>
    /// <param name="Value">The sum if the aggregation is the mean.</param>
    private readonly record struct Point(long TimeMs, double Value, int Count);
}
