namespace ClusterMonitor.Seed.Common;

/// <summary>
/// Estimates a slope by least-squares regression over up to <see cref="MaxBuckets"/> bucket averages. Buckets are merged in pairs until
/// they cover the window, so a trend is available within a minute and memory use is constant. The result is the smaller of the overall
/// slope and the slope of the last third of the data, so that growth that has ended is not extrapolated. One-time steps are ignored.
/// </summary>
internal sealed class TrendEstimator(long windowMs)
{
    public const int MaxBuckets = 48;

    /// <summary>A later time is too uncertain to be shown.</summary>
    public const double HorizonSeconds = 30 * 86_400;

    /// <summary>ZFS and btrfs reject writes slightly below 100%.</summary>
    public const double EffectivelyFullRatio = 0.998;

    private const long InitialBucketWidthMs = 5_000;

    // An increase within this fraction of the window counts as a step, such as a copy that takes 45 minutes in a window of 6 hours.
    private const int StepsPerWindow = 8;

    // The minimum slope, in units per second. Smaller slopes are treated as flat. At this rate, the value takes more than three years to
    // change by one unit.
    private const double MinSlope = 1e-8;

    // Five times the resolution of a stored ratio.
    private const double MinVisibleGrowth = 0.0005;

    private readonly float[] _bucketMeans = new float[MaxBuckets];
    private readonly long[] _bucketTimesMs = new long[MaxBuckets];
    private int _bucketCount;
    private long _bucketWidthMs = InitialBucketWidthMs;
    private long _bucketStartMs;
    private double _sum;
    private int _sampleCount;
    private int _firstIndex;
    private long _lastTimestampMs;
    private RecentGrowth _recent;

    /// <summary>The time between the first and last bucket, in milliseconds.</summary>
    public long SpanMs => _bucketCount < 2 ? 0 : _bucketTimesMs[_bucketCount - 1] - _bucketTimesMs[_firstIndex];

    /// <summary>The slope in units per second, or NaN if there are too few buckets.</summary>
    public double Slope { get; private set; } = double.NaN;

    /// <summary>Prepends historical values, which must be in time order.</summary>
    public void Backfill(IEnumerable<(long TimeMs, double Value)> history)
    {
        var existing = _bucketTimesMs.Zip(_bucketMeans, (time, mean) => (TimeMs: time, Value: (double)mean)).Take(_bucketCount).ToList();
        var firstMs = existing.Count > 0 ? existing[0].TimeMs : _sampleCount > 0 ? _bucketStartMs : long.MaxValue;
        Reset();
        foreach (var (timeMs, value) in history.Where(p => p.TimeMs < firstMs).Concat(existing))
        {
            Add(timeMs, value);
        }
    }

    /// <summary>Adds a value. Returns true if the slope was recomputed.</summary>
    public bool Add(long timeMs, double value)
    {
        if (double.IsNaN(value))
        {
            return false;
        }

        if (timeMs < _lastTimestampMs || timeMs - _lastTimestampMs > windowMs / 4)
        {
            // Discard the old values after a backward clock jump or a long gap.
            Reset();
        }

        _lastTimestampMs = timeMs;
        _recent.Add(timeMs, value);

        if (_sampleCount == 0)
        {
            _bucketStartMs = timeMs;
        }

        _sum += value;
        _sampleCount++;
        if (timeMs - _bucketStartMs < _bucketWidthMs - 500)
        {
            return false;
        }

        AddBucket((_bucketStartMs + timeMs) / 2, (float)(_sum / _sampleCount));
        _sum = 0;
        _sampleCount = 0;
        UpdateSlope();
        return true;
    }

    /// <summary>
    /// Returns the seconds until the target is reached, infinity if the value is not approaching the target, or NaN if there is no trend.
    /// </summary>
    public double EstimateSecondsTo(double target, double value) =>
        double.IsNaN(Slope) ? double.NaN
        : Math.Abs(Slope) < MinSlope || (target - value) * Slope < 0 ? double.PositiveInfinity
        : (target - value) / Slope;

    /// <summary>Returns the seconds until a ratio reaches 1 as <see cref="Format"/> states them, infinity for never, or NaN.</summary>
    public double EstimateSecondsToFull(double ratio)
    {
        var seconds = EstimateSecondsTo(1, ratio);
        if (IsFull(ratio))
        {
            return 0;
        }

        return EstimateShortTerm(ratio, seconds) ?? (HasStoppedGrowing(seconds) || IsFlat(target: 1) ? double.PositiveInfinity : seconds);
    }

    /// <summary>Formats the trend for alert text, for example <c>full in 3h 12m</c>, <c>not growing</c> or <c>falling</c>.</summary>
    public string Format(double value, double target, string unit = "1")
    {
        var seconds = EstimateSecondsTo(target, value);
        if (target == 1 && unit == "1" && FormatShortTerm(value, seconds) is { } shortTerm)
        {
            return shortTerm;
        }

        if (double.IsNaN(seconds))
        {
            return "trend not available yet";
        }

        if (IsFlat(target))
        {
            return "not growing";
        }

        // A target of 1 means full capacity and is the default for rules without a forecast. It does not apply to a decreasing value.
        if (seconds < HorizonSeconds && (Slope > 0 || target != 1))
        {
            if (seconds == 0)
            {
                return target == 1 ? "no capacity left" : $"reached {Quantity.Format(target, unit)}";
            }

            var outcome = target == 1 ? "full" : $"{(Slope > 0 ? "rising" : "falling")} to {Quantity.Format(target, unit)}";
            return $"{outcome} in {Durations.Format((long)(seconds * 1000))}";
        }

        return Slope < 0 ? "falling" : value > target ? "rising" : "rising slowly";
    }

    private string? FormatShortTerm(double ratio, double regressionSeconds)
    {
        if (IsFull(ratio))
        {
            return Slope < 0 ? null : "no capacity left";
        }

        if (EstimateShortTerm(ratio, regressionSeconds) is { } seconds)
        {
            return $"full in {Durations.Format((long)(seconds * 1000))} at the current rate";
        }

        return HasStoppedGrowing(regressionSeconds) ? "not currently growing" : null;
    }

    /// <summary>
    /// Returns a one-hour forecast if the latest samples diverge from the regression, which averages a burst over its whole window.
    /// </summary>
    private double? EstimateShortTerm(double ratio, double regressionSeconds)
    {
        var seconds = (1 - ratio) / _recent.GetSustainedRate(direction: 1);
        return seconds is > 0 and < TimeSpan.SecondsPerHour && (double.IsNaN(regressionSeconds) || seconds < regressionSeconds / 2)
            ? seconds
            : null;
    }

    private bool IsFull(double ratio) => ratio >= 1 || (ratio >= EffectivelyFullRatio && _recent.GetSustainedRate(direction: 1) <= 0);

    private bool IsFlat(double target) => Math.Abs(Slope) * 86_400 < 0.001 * Math.Max(1, Math.Abs(target));

    private bool HasStoppedGrowing(double regressionSeconds) =>
        regressionSeconds < TimeSpan.SecondsPerHour && Slope * RecentGrowth.IntervalMs / 1000 > MinVisibleGrowth && _recent.HasStopped;

    private void Reset()
    {
        _bucketCount = 0;
        _firstIndex = 0;
        _sampleCount = 0;
        _sum = 0;
        _bucketWidthMs = InitialBucketWidthMs;
        Slope = double.NaN;
        _lastTimestampMs = 0;
        _recent = default;
    }

    private void AddBucket(long timeMs, float mean)
    {
        if (_bucketCount == MaxBuckets)
        {
            if (_bucketWidthMs * MaxBuckets < windowMs)
            {
                MergeBuckets();
            }
            else
            {
                Array.Copy(_bucketMeans, 1, _bucketMeans, 0, MaxBuckets - 1);
                Array.Copy(_bucketTimesMs, 1, _bucketTimesMs, 0, MaxBuckets - 1);
                _bucketCount--;
            }
        }

        _bucketMeans[_bucketCount] = mean;
        _bucketTimesMs[_bucketCount++] = timeMs;
    }

    private void MergeBuckets()
    {
        _bucketCount = MaxBuckets / 2;
        for (var i = 0; i < _bucketCount; i++)
        {
            _bucketMeans[i] = (_bucketMeans[2 * i] + _bucketMeans[(2 * i) + 1]) / 2;
            _bucketTimesMs[i] = (_bucketTimesMs[2 * i] + _bucketTimesMs[(2 * i) + 1]) / 2;
        }

        _bucketWidthMs *= 2;
    }

    private void UpdateSlope()
    {
        _firstIndex = 0;
        while (_bucketCount > 0 && _bucketTimesMs[_firstIndex] < _bucketTimesMs[_bucketCount - 1] - windowMs)
        {
            _firstIndex++;
        }

        var used = _bucketCount - _firstIndex;
        if (used < 3)
        {
            Slope = double.NaN;
            return;
        }

        var timesMs = _bucketTimesMs.AsSpan(_firstIndex, used);
        Span<double> values = stackalloc double[used];
        for (var i = 0; i < used; i++)
        {
            values[i] = _bucketMeans[_firstIndex + i];
        }

        // Mirror a falling series, because the filter and the comparison below assume an increase.
        var direction = ComputeSlope(timesMs, values) < 0 ? -1 : 1;
        foreach (ref var value in values)
        {
            value *= direction;
        }

        // A step affects the means of the buckets that it overlaps, and therefore the intervals before and after them.
        var stepMs = Math.Max(RecentGrowth.IntervalMs, Math.Min(windowMs / StepsPerWindow, SpanMs / 3));
        var stepWidth = 2 + (int)Math.Ceiling((double)stepMs / _bucketWidthMs);
        StepFilter.Apply(timesMs, values, Math.Min(stepWidth, used - 1), _recent.GetSustainedRate(direction));

        var recentCount = Math.Max(3, used / 3);
        var rate = Math.Min(ComputeSlope(timesMs, values), ComputeSlope(timesMs[^recentCount..], values[^recentCount..]));
        Slope = rate <= 0 ? 0 : direction * rate;
    }

    private static double ComputeSlope(ReadOnlySpan<long> timesMs, ReadOnlySpan<double> values)
    {
        double meanTime = 0, mean = 0, products = 0, squares = 0;
        for (var i = 0; i < values.Length; i++)
        {
            meanTime += (timesMs[i] - timesMs[0]) / 1000.0;
            mean += values[i];
        }

        meanTime /= values.Length;
        mean /= values.Length;
        for (var i = 0; i < values.Length; i++)
        {
            var time = ((timesMs[i] - timesMs[0]) / 1000.0) - meanTime;
            products += time * (values[i] - mean);
            squares += time * time;
        }

        return squares > 0 ? products / squares : 0;
    }
}
