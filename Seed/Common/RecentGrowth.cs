namespace ClusterMonitor.Seed.Common;

/// <summary>Measures the slope of a value in three consecutive intervals that end with its latest sample.</summary>
internal struct RecentGrowth
{
    /// <summary>The minimum interval length. It must be long enough to include a new file system reading.</summary>
    public const long IntervalMs = 10_000;

    private const int RequiredPoints = 4;

    private (long TimeMs, double Value) _first;
    private (long TimeMs, double Value) _second;
    private (long TimeMs, double Value) _third;
    private (long TimeMs, double Value) _next;
    private (long TimeMs, double Value) _latest;
    private int _count;

    public readonly bool HasStopped => _count == RequiredPoints && _latest.Value <= _third.Value;

    /// <summary>
    /// Returns the lowest of the three rates in units per second, or 0 with too few samples. A step that is shorter than an interval
    /// affects at most two of them.
    /// </summary>
    /// <param name="direction">1 for the rate of increase, or -1 for the rate of decrease.</param>
    public readonly double GetSustainedRate(int direction)
    {
        if (_count < RequiredPoints)
        {
            return 0;
        }

        var earlierRate = Math.Min(direction * GetSlope(_first, _second), direction * GetSlope(_second, _third));
        return Math.Min(earlierRate, direction * GetSlope(_third, _latest));
    }

    public void Add(long timeMs, double value)
    {
        _latest = (timeMs, value);
        if (_count == 0 || timeMs - _next.TimeMs >= IntervalMs)
        {
            _first = _second;
            _second = _third;
            _third = _next;
            _next = _latest;
            _count = Math.Min(_count + 1, RequiredPoints);
        }
    }

    private static double GetSlope((long TimeMs, double Value) from, (long TimeMs, double Value) to) =>
        (to.Value - from.Value) * 1000 / (to.TimeMs - from.TimeMs);
}
