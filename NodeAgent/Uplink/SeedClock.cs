namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>Keeps the last time that a seed reported, which lets the seed distinguish clock skew from a delayed sample.</summary>
internal sealed class SeedClock(TimeProvider time)
{
    /// <summary>Acknowledgments normally arrive every 10 s. An old reading could hide that a clock has stopped or drifted.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private long _clockMs;
    private long _timestamp;

    /// <param name="clockMs">The seed's time in Unix milliseconds, or 0 if the seed did not report it.</param>
    public void Update(long clockMs)
    {
        _clockMs = clockMs;
        _timestamp = time.GetTimestamp();
    }

    public LiveSample AddSkewBound(LiveSample live)
    {
        var age = time.GetElapsedTime(_timestamp);
        if (_clockMs != 0 && age <= MaxAge)
        {
            live.MaxSkewMs = live.SentMs - _clockMs - (long)age.TotalMilliseconds;
        }

        return live;
    }
}
