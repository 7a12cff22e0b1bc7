namespace ClusterMonitor.Seed.Common;

/// <summary>
/// A point in time read from both the wall clock and the monotonic clock. Timeouts use the monotonic clock so that clock adjustments do not
/// cause false failures. The availability history uses the wall clock.
/// </summary>
/// <param name="WallMs">The wall-clock time in Unix milliseconds.</param>
/// <param name="MonoMs">The monotonic time in milliseconds.</param>
internal readonly record struct ClockReading(long WallMs, long MonoMs)
{
    public static ClockReading From(TimeProvider clock) =>
        new(clock.GetUtcNow().ToUnixTimeMilliseconds(), clock.GetTimestamp() / (clock.TimestampFrequency / 1000));

    public long ToWallMs(long monoMs) => WallMs - (MonoMs - monoMs);
}
