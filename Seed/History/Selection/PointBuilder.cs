using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Selection;

/// <summary>Aggregates the samples and rollups of one series into buckets. They can be added in any order.</summary>
internal sealed class PointBuilder(SeriesScan scan, MappedSeries source, LabelSet labels, QueryContext context)
{
    private const int InitialCapacity = 64;

    private ScanPoint[] _points = [];
    private int _count;
    private bool _isUnordered;

    public MappedSeries Source { get; set; } = source;

    public bool IsEmpty => _count == 0;

    /// <summary>Gets whether the series has a value that no end marker follows.</summary>
    public bool IsActive => _count > 0 && _points[_count - 1].Kind != PointKind.End;

    /// <summary>Starts with the points of an earlier scan.</summary>
    public void AddPrefix(ReadOnlySpan<ScanPoint> points)
    {
        Resize(points.Length + 2);
        points.CopyTo(_points);
        _count = points.Length;
    }

    /// <summary>Adds consecutive samples, none of which is NaN.</summary>
    public void Add(ReadOnlySpan<long> times, ReadOnlySpan<double> values, PointKind kind)
    {
        var aggregation = GetAggregation(kind);
        for (var i = 0; i < times.Length;)
        {
            var first = i;
            var nextBucketMs = scan.GetFirstSampleMs(scan.GetBucketEndMs(times[i]));

            // Merging two aggregates would lose part of the increase before a reset, so the samples are added to the bucket itself.
            Add(new ScanPoint { TimeMs = times[i], Value = values[i], Count = 1, Kind = kind });
            ref var point = ref _points[_count - 1];
            var firstMs = point.FirstMs;
            do
            {
                i++;
            }
            while (i < times.Length && times[i] < nextBucketMs);

            Aggregate(ref point, values[(first + 1)..i], aggregation);
            point.TimeMs = times[i - 1];
            point.FirstMs = firstMs;
            point.Count += i - first - 1;
        }
    }

    public void Add(in ScanPoint point)
    {
        // A series that returns within a bucket has a value at the end of that bucket.
        if (_count > 0 && _points[_count - 1].Kind == PointKind.End && IsLaterInBucket(_points[_count - 1], point))
        {
            _count--;
        }

        if (_count > 0)
        {
            ref var last = ref _points[_count - 1];
            if (point.Kind == last.Kind && point.Kind != PointKind.Reading && IsLaterInBucket(last, point))
            {
                Merge(ref last, point);
                return;
            }

            _isUnordered |= point.TimeMs < last.TimeMs;
        }

        if (_count == _points.Length)
        {
            Grow(point.TimeMs);
        }

        _points[_count++] = point;
    }

    /// <summary>
    /// Records a sample that lacks the series. After a pause in the samples, the agent may have restarted and not yet read the source
    /// again, so the series then ends only with a poll or after the lookback period.
    /// </summary>
    /// <param name="isPoll">Whether the sample delivers a poll of the source of the series.</param>
    public void AddMissing(long timeMs, bool isPoll)
    {
        if (IsActive && (isPoll || timeMs - _points[_count - 1].TimeMs is <= SeriesScan.SampleIntervalMs or >= SeriesScan.LookbackMs))
        {
            Add(new ScanPoint { TimeMs = timeMs, Kind = PointKind.End });
        }
    }

    /// <summary>Returns the value of the last point if it is in a range of time, or NaN otherwise.</summary>
    public double FindLastValue(long fromMs, long toMs) =>
        _count > 0 && _points[_count - 1] is { Kind: PointKind.Values } last && last.TimeMs >= fromMs && last.TimeMs < toMs
            ? last.Value
            : double.NaN;

    public void RemoveBefore(long timeMs)
    {
        Sort();
        var expired = ScannedSeries.CountBefore(_points.AsSpan(0, _count), timeMs);
        _points.AsSpan(expired.._count).CopyTo(_points);
        _count -= expired;
        if (_count == 0)
        {
            Resize(0);
        }
    }

    /// <summary>Returns the points without copying them. They are valid until the builder is modified.</summary>
    public ScannedSeries GetSeries()
    {
        Sort();
        return new ScannedSeries(Source, labels, _points.AsMemory(0, _count));
    }

    /// <summary>Returns all points. The builder cannot be used afterwards.</summary>
    public ScannedSeries Build()
    {
        Sort();
        if (_points.Length > _count + (_count / 16) + 2)
        {
            Resize(_count);
        }

        context.AddSamples(_count - _points.Length);
        return GetSeries();
    }

    private void Aggregate(ref ScanPoint point, ReadOnlySpan<double> values, SampleAggregation aggregation)
    {
        // A local copy stays in registers.
        var result = point;
        foreach (var value in values)
        {
            Aggregate(ref result, new ScanPoint { Value = value }, aggregation);
        }

        point = result;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Aggregate(ref ScanPoint point, in ScanPoint later, SampleAggregation aggregation)
    {
        switch (aggregation)
        {
            case SampleAggregation.Mean:
                point.Value += later.Value;
                break;
            case SampleAggregation.Min:
                point.Value = Math.Min(point.Value, later.Value);
                break;
            case SampleAggregation.Max:
                point.Value = Math.Max(point.Value, later.Value);
                break;
            case SampleAggregation.Rate or SampleAggregation.LastRate:
                point.Increase += later.GetIncreaseSince(point.Value, Source);
                point.Value = later.Value;
                break;
            default:
                point.Increase += later.Value - point.Value;
                point.Value = later.Value;
                break;
        }
    }

    private SampleAggregation GetAggregation(PointKind kind) => kind == PointKind.Rates ? SampleAggregation.Mean : scan.Aggregation;

    private bool IsLaterInBucket(in ScanPoint point, in ScanPoint later) =>
        later.TimeMs >= point.TimeMs && later.TimeMs < scan.GetFirstSampleMs(scan.GetBucketEndMs(point.TimeMs));

    private void Merge(ref ScanPoint point, in ScanPoint later)
    {
        // A bucket has one rollup per schema, in unknown order. A slightly lower total is therefore an earlier one rather than a reset.
        var isSameRollup = later.TimeMs == point.TimeMs;
        if (isSameRollup && scan.ReadsCounters && point.Kind == PointKind.Values
            && later.Value < point.Value && later.Value > point.Value / 2)
        {
            point.Increase += later.Increase;
        }
        else
        {
            Aggregate(ref point, later, GetAggregation(point.Kind));
        }

        var firstMs = Math.Min(point.FirstMs, later.FirstMs);
        point.MissingSeconds = isSameRollup ? point.MissingSeconds - later.Count : later.MissingSeconds;
        point.Count += later.Count;
        point.TimeMs = later.TimeMs;
        point.LastMs = later.LastMs;
        point.FirstMs = firstMs;
    }

    /// <summary>Rollup runs overlap if a node changes its schema and changes it back, and samples do if its clock is set back.</summary>
    private void Sort()
    {
        if (!_isUnordered)
        {
            return;
        }

        var sorted = _points.Take(_count).OrderBy(point => point.TimeMs).ToList();
        _count = 0;
        _isUnordered = false;
        foreach (var point in sorted)
        {
            Add(point);
        }
    }

    /// <summary>A scan without an end keeps its buffer, so it grows in small steps. Others grow quickly to their expected size.</summary>
    private void Grow(long timeMs)
    {
        var minCapacity = _count + (_count / 8) + 2;
        var remaining = scan.ToMs >= SeriesScan.NoEnd ? 0 : (scan.ToMs - timeMs) / Math.Max(scan.BucketMs, SeriesScan.SampleIntervalMs);
        Resize((int)Math.Clamp(_count + remaining + 2, minCapacity, Math.Max(InitialCapacity, 4L * _count)));
    }

    private void Resize(int capacity)
    {
        context.AddSamples(capacity - _points.Length);
        Array.Resize(ref _points, capacity);
    }
}
