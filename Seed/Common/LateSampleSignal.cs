namespace ClusterMonitor.Seed.Common;

/// <summary>Tells caches of query results when this seed last stored samples of the past. Instances are thread-safe.</summary>
internal sealed class LateSampleSignal
{
    /// <summary>A block that arrives on time starts about 10 s before it is stored.</summary>
    private const long MinDelayMs = 30_000;

    private long _lastStoredMs;

    public long LastStoredMs => Volatile.Read(ref _lastStoredMs);

    public void OnBlockStored(long firstMs, long nowMs)
    {
        if (nowMs - firstMs >= MinDelayMs)
        {
            Volatile.Write(ref _lastStoredMs, nowMs);
        }
    }
}
