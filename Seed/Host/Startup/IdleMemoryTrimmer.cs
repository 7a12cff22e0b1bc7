namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>Releases the memory that was only needed for startup, and keeps a lightly loaded seed from accumulating garbage.</summary>
internal sealed class IdleMemoryTrimmer : IDisposable
{
    /// <summary>The growth of the committed heap after which an idle seed compacts it.</summary>
    private const long MaxGrowthBytes = 3 << 20;

    /// <summary>A larger heap is left to the garbage collector, because compaction pauses all threads.</summary>
    private const long MaxCompactedBytes = 32 << 20;

    /// <summary>A larger heap is not compacted after startup, because the pause would delay reconnecting agents.</summary>
    private const long MaxStartupHeapBytes = 128 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly ITimer _timer;
    private int? _lastCollectionCount;
    private long? _baselineBytes;

    public IdleMemoryTrimmer(TimeProvider time) => _timer = time.CreateTimer(_ => Trim(), null, Interval, Interval);

    public void Dispose() => _timer.Dispose();

    private void Trim()
    {
        if (_lastCollectionCount is null && GC.GetGCMemoryInfo().HeapSizeBytes < MaxStartupHeapBytes)
        {
            MemoryTrimmer.TrimAll();
        }
        else
        {
            if (_lastCollectionCount == GC.CollectionCount(0))
            {
                CollectWhileIdle();
            }

            MemoryTrimmer.TrimNativeHeap();
        }

        _lastCollectionCount = GC.CollectionCount(0);
    }

    /// <summary>
    /// The minimum gen0 budget follows the CPU cache size and can only be set by an environment variable. An idle seed would take several
    /// minutes to fill it, and much longer to fill the budgets of the older generations.
    /// </summary>
    private void CollectWhileIdle()
    {
        GC.Collect(1);
        var committedBytes = GC.GetGCMemoryInfo().TotalCommittedBytes;
        _baselineBytes ??= committedBytes;
        if (committedBytes - _baselineBytes > MaxGrowthBytes && committedBytes < MaxCompactedBytes)
        {
            MemoryTrimmer.TrimAll();
            _baselineBytes = null;
        }
    }
}
