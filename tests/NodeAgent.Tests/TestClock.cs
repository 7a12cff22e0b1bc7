namespace ClusterMonitor.NodeAgent.Tests;

/// <summary>A manually advanced time provider whose wall clock can be adjusted independently of its monotonic clock.</summary>
internal sealed class TestClock(DateTimeOffset start) : TimeProvider
{
    private readonly Lock _lock = new();
    private DateTimeOffset _utcNow = start;
    private TimeSpan _monotonic;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow()
    {
        lock (_lock)
        {
            return _utcNow;
        }
    }

    public override long GetTimestamp()
    {
        lock (_lock)
        {
            return _monotonic.Ticks;
        }
    }

    public void Advance(TimeSpan delta)
    {
        lock (_lock)
        {
            _utcNow += delta;
            _monotonic += delta;
        }
    }

    public void AdjustWallClock(TimeSpan delta)
    {
        lock (_lock)
        {
            _utcNow += delta;
        }
    }
}
