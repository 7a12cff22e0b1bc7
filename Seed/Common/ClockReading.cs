namespace ClusterMonitor.Seed.Common;

/// <summary>
/// One instant by both clocks of the seed. Silence and deadlines are measured on the steady one, so that a clock that is
/// stepped makes nobody look dead; the ledger is written in the other.
/// </summary>
/// <param name="WallMs">The clock that people read, Unix milliseconds.</param>
/// <param name="MonoMs">Milliseconds of a clock that never steps.</param>
internal readonly record struct ClockReading(long WallMs, long MonoMs)
{
    public static ClockReading Of(TimeProvider clock) =>
        new(clock.GetUtcNow().ToUnixTimeMilliseconds(), clock.GetTimestamp() / (clock.TimestampFrequency / 1000));

    public long WallOf(long monoMs) => WallMs - (MonoMs - monoMs);
}
