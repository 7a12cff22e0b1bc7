namespace ClusterMonitor.NodeAgent.Collectors;

/// <summary>Computes the rate between the last two readings of a slow counter, and holds it until the next reading.</summary>
internal sealed class SlowCounter(MetricDescriptor counter)
{
    // Two pushed updates can arrive almost together, one on each side of a tick. Readings from a steady source are always at least half a
    // tick apart.
    private const long MinIntervalMs = 500;

    // A pushed counter without updates is assumed to have stopped increasing. Files are polled every 5 seconds, so an update can be
    // detected that much later.
    private const long PollDelayMs = 5_000;
    private const long MaxStaleRateTimeoutMs = 2 * 3_600_000;
    private const long InitialRateTimeoutMs = 600_000;

    private long _lastTotal = MetricValue.Missing;
    private long _readAtMs;
    private int _generation;
    private long _observedAtMs;
    private long _intervalMs;
    private long _rate = MetricValue.Missing;

    public MetricDescriptor Counter => counter;

    public MetricDescriptor Rate { get; } = RateColumns.Describe(counter);

    /// <summary>
    /// Returns the value of the rate column. The value is missing until the second reading, and after a counter reset until the next
    /// reading, unless the start time of the counter is known.
    /// </summary>
    /// <param name="total">The counter value in this sample, which must not be missing.</param>
    /// <param name="nowMs">The agent's monotonic time.</param>
    public long Update(long total, ReadingTime readAt, long nowMs)
    {
        // A counter that was only absent from some readings continues from its last total.
        if (readAt.StartTimestampMs is { } startMs && (_lastTotal == MetricValue.Missing
            || (startMs > _readAtMs && (total < _lastTotal || readAt.Generation != _generation))))
        {
            _lastTotal = 0;
            _readAtMs = startMs;
            _generation = readAt.Generation;
        }

        if (total != _lastTotal || readAt.TimestampMs != _readAtMs)
        {
            // A file's modification time can stay the same or move backward.
            _intervalMs = Math.Max(MinIntervalMs, readAt.TimestampMs > _readAtMs ? readAt.TimestampMs - _readAtMs : nowMs - _observedAtMs);
            _rate = _lastTotal == MetricValue.Missing || total < _lastTotal || readAt.Generation != _generation
                ? MetricValue.Missing
                : ToRatePerSecond((double)((Int128)total - _lastTotal));
            _lastTotal = total;
            _readAtMs = readAt.TimestampMs;
            _generation = readAt.Generation;
            _observedAtMs = nowMs;
            return _rate;
        }

        return readAt.IsPushed && nowMs - _observedAtMs > StaleRateTimeoutMs ? 0 : _rate;
    }

    private long StaleRateTimeoutMs =>
        _rate == MetricValue.Missing ? InitialRateTimeoutMs : Math.Min(MaxStaleRateTimeoutMs, (2 * _intervalMs) + PollDelayMs);

    // Any increase must produce a nonzero rate, because rules with `above = 0` depend on it. The conversion saturates on overflow.
    private long ToRatePerSecond(double increase) =>
        increase == 0 ? 0 : Math.Max(1, (long)Math.Round(increase * Math.Pow(10, counter.Scale - Rate.Scale) * 1000 / _intervalMs));
}
