namespace ClusterMonitor.Seed.Checks.Mesh;

/// <summary>
/// A round trip that is measured again and again, and the time since when it is about as long as now. It has changed when two measurements
/// in a row agree: one alone may have met a busy machine. Pure.
/// </summary>
internal sealed class RoundTripStats
{
    /// <summary>Twice as far, or half, is another distance; but not within this, where a busy processor makes as much.</summary>
    private const long NoiseUs = 1_000;

    private long? _levelUs;
    private (long Us, long TimeMs)? _doubted;

    /// <summary>Microseconds; 0 = no answer, or nothing was measured.</summary>
    public long RoundTripUs { get; private set; }

    /// <summary>Since when it is about so far, Unix milliseconds.</summary>
    public long SinceMs { get; private set; }

    /// <summary>How far it was before that; 0 = there was no answer, or nothing is known.</summary>
    public long BeforeUs { get; private set; }

    /// <summary>Whether there ever was an answer.</summary>
    public bool WasReached => RoundTripUs > 0 || BeforeUs > 0;

    /// <summary>Takes a measurement; 0 = no answer.</summary>
    public void Take(long us, long nowMs)
    {
        if (_levelUs is { } level && IsLike(us, level))
        {
            _doubted = null;
            RoundTripUs = us;
        }
        else if (_levelUs is null || (_doubted is { } doubted && IsLike(us, doubted.Us)))
        {
            BeforeUs = _levelUs ?? 0;
            RoundTripUs = us;
            SinceMs = _doubted?.TimeMs ?? nowMs;
            _levelUs = us;
            _doubted = null;
        }
        else
        {
            _doubted = (us, nowMs);
        }
    }

    private static bool IsLike(long us, long level) => us > 0 == level > 0 && Math.Max(us, level) <= (2 * Math.Min(us, level)) + NoiseUs;
}
