namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Computes the rate between the last two readings of a slow counter, and holds it until the next reading.</summary>
internal sealed class SlowCounter(MetricDescriptor counter)
{
    // Two pushes can arrive just before and after a tick. A steady source never has readings closer than half a tick.
    private const long MinIntervalMs = 500;

    // A pushed counter that isn't updated has stopped growing. Files are polled every 5 s, so an update can be noticed that much later.
    private const long PollDelayMs = 5_000;
    private const long MaxPushedHoldMs = 2 * 3_600_000;
    private const long SecondPushTimeoutMs = 600_000;

    private long _total = MetricValue.Missing;
    private long _readAtMs;
    private long _seenAtMs;
    private long _intervalMs;
    private long _rate = MetricValue.Missing;

    public MetricDescriptor Counter => counter;

    public MetricDescriptor Rate { get; } = RateColumns.Describe(counter);

    /// <summary>Returns the value of the rate column. It is missing until the second reading, and after a reset until the next.</summary>
    /// <param name="total">The counter's value in this sample. Must not be missing.</param>
    /// <param name="nowMs">The agent's monotonic clock.</param>
    public long Update(long total, ReadingTime readAt, long nowMs)
    {
        if (total != _total || readAt.Ms != _readAtMs)
        {
            // A file's modification time can stand still or go backwards.
            _intervalMs = Math.Max(MinIntervalMs, readAt.Ms > _readAtMs ? readAt.Ms - _readAtMs : nowMs - _seenAtMs);
            _rate = _total == MetricValue.Missing || total < _total ? MetricValue.Missing : PerSecond((double)((Int128)total - _total));
            _total = total;
            _readAtMs = readAt.Ms;
            _seenAtMs = nowMs;
            return _rate;
        }

        return readAt.IsPushed && nowMs - _seenAtMs > PushedHoldMs ? 0 : _rate;
    }

    private long PushedHoldMs =>
        _rate == MetricValue.Missing ? SecondPushTimeoutMs : Math.Min(MaxPushedHoldMs, (2 * _intervalMs) + PollDelayMs);

    // Any increase gives a rate above zero, which rules with `above = 0` rely on. The conversion saturates.
    private long PerSecond(double increase) =>
        increase == 0 ? 0 : Math.Max(1, (long)Math.Round(increase * Math.Pow(10, counter.Scale - Rate.Scale) * 1000 / _intervalMs));
}
