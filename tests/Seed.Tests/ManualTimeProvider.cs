namespace ClusterMonitor.Seed.Tests;

/// <summary>A time provider whose wall clock and monotonic clock are advanced manually. Timers still use the system clock.</summary>
internal sealed class ManualTimeProvider(DateTimeOffset now) : TimeProvider
{
    private long _wallTicks = now.UtcTicks;
    private long _monotonicTicks = TimeSpan.TicksPerHour;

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
