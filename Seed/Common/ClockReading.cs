namespace ClusterMonitor.Seed.Common;

/// <summary>
/// A point in time read from both the wall clock and the monotonic clock. Timeouts use the monotonic clock so that clock adjustments do not
/// cause false failures. The availability history uses the wall clock.
/// </summary>
/// <param name="WallMs">The wall-clock time in Unix milliseconds.</param>
/// <param name="MonotonicMs">The monotonic time in milliseconds.</param>
internal readonly record struct ClockReading(long WallMs, long MonotonicMs)
{
    public static ClockReading From(TimeProvider clock) =>
        new(clock.GetUtcNow().ToUnixTimeMilliseconds(), clock.GetTimestamp() / (clock.TimestampFrequency / 1000));

    public long ToWallMs(long monotonicMs) => WallMs - (MonotonicMs - monotonicMs);
}
