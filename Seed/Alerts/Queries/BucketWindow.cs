using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerts.Queries;

/// <summary>Aggregates the recent samples of a series into a ring of buckets, so that its size does not depend on the range.</summary>
/// <param name="aggregation">How the samples of a bucket are combined. Rates are averaged.</param>
internal sealed class BucketWindow(long rangeMs, SampleAggregation aggregation)
{
    public const int MaxBuckets = 30;

    private const long SampleIntervalMs = 1000;

    private readonly long _bucketMs = GetBucketMs(rangeMs);
    private readonly double[] _values = new double[GetBucketCount(rangeMs)];
    private readonly int[] _counts = new int[GetBucketCount(rangeMs)];

    /// <summary>The number of the newest bucket, counted from the Unix epoch.</summary>
    private long _head;

    private int _headSlot;
    private long _lastMs;

    private bool IsSum => aggregation is SampleAggregation.Mean or SampleAggregation.Rate;

    /// <param name="value">The aggregate of <paramref name="count"/> samples.</param>
    public void Add(long timeMs, double value, int count = 1)
    {
        var bucket = (ulong)(timeMs - (_head * _bucketMs)) < (ulong)_bucketMs ? _head : timeMs / _bucketMs;
        MoveTo(bucket);
        if (bucket <= _head - _values.Length || bucket < 0)
        {
            return;
        }

        var slot = GetSlot(bucket);
        var previous = _values[slot];
        _values[slot] = IsSum ? (_counts[slot] > 0 ? previous : 0) + (value * count)
            : _counts[slot] == 0 ? value
            : aggregation == SampleAggregation.Min ? Math.Min(previous, value)
            : aggregation == SampleAggregation.Max ? Math.Max(previous, value)
            : value;
        _counts[slot] += count;
        _lastMs = Math.Max(_lastMs, timeMs);
    }

    /// <summary>Replaces each bucket for which the history has more samples than were received.</summary>
    public void Fill(Series history)
    {
        var stored = new BucketWindow(rangeMs, aggregation);
        for (var i = 0; i < history.Values.Length; i++)
        {
            // An aggregate has the time of its end, which is already part of the next bucket.
            var timeMs = history.TimesMs.Span[i] - (history.Counts.IsEmpty ? 0 : 1);
            stored.Add(timeMs, history.Values.Span[i], history.Counts.IsEmpty ? 1 : history.Counts.Span[i]);
        }

        stored.MoveTo(_head);
        MoveTo(stored._head);
        _lastMs = Math.Max(_lastMs, stored._lastMs);
        for (var slot = 0; slot < _values.Length; slot++)
        {
            if (stored._counts[slot] > _counts[slot])
            {
                _values[slot] = stored._values[slot];
                _counts[slot] = stored._counts[slot];
            }
        }
    }

    /// <summary>Appends the points that the engine needs, which is a single one unless the aggregation keeps the last values.</summary>
    public void Read(long nowMs, PointBuffer points)
    {
        var newest = Math.Max(_head, nowMs / _bucketMs);

        // The newest bucket is incomplete. If it is still empty, the window would be a whole bucket too short.
        newest -= newest > _head ? 1 : 0;
        var oldest = Math.Max(0, newest - _values.Length + 1);
        var (total, count, first) = (double.NaN, 0, -1L);
        for (var bucket = oldest; bucket <= _head; bucket++)
        {
            var slot = GetSlot(bucket);
            if (_counts[slot] == 0)
            {
                continue;
            }

            var value = _values[slot];
            if (aggregation is SampleAggregation.Last or SampleAggregation.Change)
            {
                points.Add(Math.Min(((bucket + 1) * _bucketMs) - 1, Math.Min(_lastMs, nowMs)), value, 1);
                continue;
            }

            total = count == 0 || aggregation == SampleAggregation.LastRate ? value
                : IsSum ? total + value
                : aggregation == SampleAggregation.Min ? Math.Min(total, value)
                : Math.Max(total, value);
            count += _counts[slot];
            first = first < 0 ? bucket : first;
        }

        if (count > 0)
        {
            // For a rate, the count tells the engine how much of the range the series covers.
            var lastMs = Math.Min(_lastMs, nowMs);
            var coveredMs = lastMs - (first == oldest ? nowMs - rangeMs : first * _bucketMs);
            var coveredSamples = (int)Math.Clamp(coveredMs / SampleIntervalMs, 1, int.MaxValue);
            points.Add(lastMs, IsSum ? total / count : total, aggregation == SampleAggregation.Rate ? coveredSamples : count);
        }
    }

    private static long GetBucketMs(long rangeMs) => Math.Max(SampleIntervalMs, (rangeMs + MaxBuckets - 1) / MaxBuckets);

    private static int GetBucketCount(long rangeMs) => (int)((rangeMs + GetBucketMs(rangeMs) - 1) / GetBucketMs(rangeMs));

    /// <summary>Returns the index of a bucket in the ring, without the cost of a 64-bit division.</summary>
    private int GetSlot(long bucket) => _headSlot - (int)(_head - bucket) is var slot && slot < 0 ? slot + _values.Length : slot;

    private void MoveTo(long bucket)
    {
        if (bucket - _head >= _values.Length)
        {
            Array.Clear(_counts);
            _head = bucket;
            _headSlot = (int)(bucket % _values.Length);
        }

        for (; _head < bucket; _head++)
        {
            _headSlot = _headSlot + 1 < _values.Length ? _headSlot + 1 : 0;
            _counts[_headSlot] = 0;
        }
    }
}

/// <summary>Holds the points of many short series in shared arrays.</summary>
internal sealed class PointBuffer
{
    /// <summary>Keeps the arrays off the large object heap.</summary>
    private const int Capacity = 2048;

    private long[] _times = [];
    private double[] _values = [];
    private int[] _counts = [];
    private int _start;
    private int _end;

    public void Add(long timeMs, double value, int count)
    {
        if (_start == _end && _end + BucketWindow.MaxBuckets > _times.Length)
        {
            _times = new long[Capacity];
            _values = new double[Capacity];
            _counts = new int[Capacity];
            _start = _end = 0;
        }

        _times[_end] = timeMs;
        _values[_end] = value;
        _counts[_end++] = count;
    }

    /// <summary>Returns the points that were added since the previous call as a series, or null if there are none.</summary>
    public Series? TakeSeries(LabelSet labels, bool isRate)
    {
        var range = _start.._end;
        _start = _end;
        return range.Start.Value == _end
            ? null
            : new Series(labels, _times.AsMemory(range), _values.AsMemory(range)) { Counts = _counts.AsMemory(range), IsRate = isRate };
    }
}
