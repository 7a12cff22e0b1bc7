namespace ClusterMonitor.Seed.Startup;

/// <summary>Releases the memory that was only needed for startup, and keeps a lightly loaded seed from accumulating garbage.</summary>
internal sealed class IdleMemoryTrimmer : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly ITimer _timer;
    private int? _lastCollectionCount;

    public IdleMemoryTrimmer(TimeProvider time) => _timer = time.CreateTimer(_ => Trim(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Trim()
    {
        if (_lastCollectionCount is null)
        {
            MemoryTrimmer.TrimAll();
        }
        else
        {
            // The minimum gen0 budget follows the CPU cache size and can only be set by an environment variable. An idle seed would take
            // several minutes to fill it.
            if (_lastCollectionCount == GC.CollectionCount(0))
            {
                GC.Collect(0);
            }

            MemoryTrimmer.TrimNativeHeap();
        }

        _lastCollectionCount = GC.CollectionCount(0);
    }
}
