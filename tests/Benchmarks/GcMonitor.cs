using System.Text.Json;

namespace ClusterMonitor.Benchmarks;

/// <summary>Records the longest garbage collection pause of this process. It sees the last collection of each kind in every poll.</summary>
internal sealed class GcMonitor : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private TimeSpan _longestPause;
    private long _lastIndex;

    /// <param name="onCollection">Receives a JSON report after each collection.</param>
    public GcMonitor(Action<string> onCollection) =>
        _timer = TimeProvider.System.CreateTimer(_ => Poll(onCollection), null, PollInterval, PollInterval);

    public void Dispose() => _timer.Dispose();

    private void Poll(Action<string> onCollection)
    {
        lock (_lock)
        {
            var last = GC.GetGCMemoryInfo(GCKind.Any);
            if (last.Index == _lastIndex)
            {
                return;
            }

            _lastIndex = last.Index;
            var full = GC.GetGCMemoryInfo(GCKind.FullBlocking);
            var background = GC.GetGCMemoryInfo(GCKind.Background);
            TimeSpan[] pauses = [_longestPause, .. last.PauseDurations, .. full.PauseDurations, .. background.PauseDurations];
            _longestPause = pauses.Max();
            onCollection(JsonSerializer.Serialize(new Dictionary<string, long>
            {
                ["longest_pause_ms"] = (long)_longestPause.TotalMilliseconds,
                ["total_pause_ms"] = (long)GC.GetTotalPauseDuration().TotalMilliseconds,
                ["collections"] = last.Index,
                ["full_collections"] = GC.CollectionCount(2),
                ["allocated_mib"] = GC.GetTotalAllocatedBytes() >> 20,
                ["committed_mib"] = last.TotalCommittedBytes >> 20,
                ["heap_mib"] = last.HeapSizeBytes >> 20,
                ["fragmented_mib"] = last.FragmentedBytes >> 20,
                ["live_after_full_collection_mib"] = full.PromotedBytes >> 20,
            }));
        }
    }
}
