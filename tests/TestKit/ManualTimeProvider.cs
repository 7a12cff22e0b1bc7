namespace ClusterMonitor.TestKit;

/// <summary>A time provider whose wall clock and monotonic clock are advanced manually. Timers still use the system clock.</summary>
/// <param name="now">The initial wall clock time.</param>
/// <param name="zone">The local time zone. Defaults to UTC so that results do not depend on the host.</param>
/// <param name="uptime">The initial value of the monotonic clock. Defaults to zero.</param>
public sealed class ManualTimeProvider(DateTimeOffset now, TimeZoneInfo? zone = null, TimeSpan uptime = default) : TimeProvider
{
    private long _wallTicks = now.UtcTicks;
    private long _monotonicTicks = uptime.Ticks;

    public override TimeZoneInfo LocalTimeZone => zone ?? TimeZoneInfo.Utc;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => new(Volatile.Read(ref _wallTicks), TimeSpan.Zero);

    public override long GetTimestamp() => Volatile.Read(ref _monotonicTicks);

    /// <summary>Advances both the wall clock and the monotonic clock.</summary>
    public void Advance(TimeSpan delta)
    {
        Interlocked.Add(ref _wallTicks, delta.Ticks);
        Interlocked.Add(ref _monotonicTicks, delta.Ticks);
    }

    /// <summary>Steps the wall clock without affecting the monotonic clock.</summary>
    public void AdjustWallClock(TimeSpan delta) => Interlocked.Add(ref _wallTicks, delta.Ticks);
}
