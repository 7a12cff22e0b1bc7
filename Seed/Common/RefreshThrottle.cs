namespace ClusterMonitor.Seed.Common;

/// <summary>Limits periodic work to about 10% of wall-clock time. All times are monotonic.</summary>
internal sealed class RefreshThrottle
{
    private const int IdleFactor = 8;

    /// <summary>Prevents a long delay after the host was suspended during a refresh.</summary>
    private const long MaxDelayMs = 3_000;

    private long _nextRunMs;

    public long GetDelayMs(long nowMs) => Math.Max(0, _nextRunMs - nowMs);

    public void Record(long startMs, long endMs) => _nextRunMs = endMs + Math.Min(IdleFactor * (endMs - startMs), MaxDelayMs);

    public void Reset() => _nextRunMs = 0;
}
