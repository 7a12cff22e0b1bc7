namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>
/// Runs slow queries in the background, one at a time, and keeps their last results, so that they do not delay the other panels.
/// Instances are thread-safe.
/// </summary>
internal sealed class SlowQueryTracker(TimeProvider time)
{
    /// <summary>The duration above which a query is moved to the background.</summary>
    public static readonly TimeSpan Threshold = TimeSpan.FromSeconds(2);

    /// <summary>A sentinel for the result of a query that has not completed yet.</summary>
    public static readonly PromQLResult Pending = new();

    /// <summary>Limits all slow queries together to about a quarter of the time, so that an open board cannot starve compaction.</summary>
    private const int PauseFactor = 4;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    /// <summary>Exceeds the refresh interval of every open board.</summary>
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(2);

    private readonly Dictionary<object, Entry> _entries = [];
    private Task _lastRun = Task.CompletedTask;

    /// <summary>Returns the last result of a slow query and schedules its next run if due, or returns null if it is not slow.</summary>
    /// <param name="isSlow">Whether the caller has found the query to be slow.</param>
    public PromQLResult? GetAndRefresh(object key, bool isSlow, Func<Task<PromQLResult>> run)
    {
        lock (_entries)
        {
            foreach (var expired in _entries.Where(pair => IsExpired(pair.Value)).ToList())
            {
                _entries.Remove(expired.Key);
            }

            if (!_entries.TryGetValue(key, out var entry))
            {
                if (!isSlow)
                {
                    return null;
                }

                _entries[key] = entry = new Entry();
            }

            entry.UsedTimestamp = time.GetTimestamp();
            if (!entry.IsRunning && IsDue(entry))
            {
                entry.IsRunning = true;
                _lastRun = RunAsync(_lastRun, key, entry, run);
            }

            return entry.Result;
        }
    }

    private bool IsExpired(Entry entry) => !entry.IsRunning && time.GetElapsedTime(entry.UsedTimestamp) > MaxIdleTime;

    private bool IsDue(Entry entry)
    {
        var pause = entry.Duration * PauseFactor * _entries.Count;
        return ReferenceEquals(entry.Result, Pending)
            || time.GetElapsedTime(entry.CompletedTimestamp) >= (pause < MaxPause ? pause : MaxPause);
    }

    private async Task RunAsync(Task previous, object key, Entry entry, Func<Task<PromQLResult>> run)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var start = time.GetTimestamp();
        PromQLResult? result = null;
        try
        {
            result = await run().ConfigureAwait(false);
        }
        finally
        {
            lock (_entries)
            {
                _entries.Remove(key);
                var duration = time.GetElapsedTime(start);

                // The first result is always kept, because the query may be too slow for a batch even if it is below the threshold.
                if (result is not null && (ReferenceEquals(entry.Result, Pending) || duration > Threshold / 4))
                {
                    _entries[key] = CreateEntry(result, duration);
                }
            }
        }
    }

    private Entry CreateEntry(PromQLResult result, TimeSpan duration)
    {
        var bytes = result.CalculateSize();
        var maxBytes = PanelQueryRunner.MaxBytes;
        var fits = bytes + _entries.Values.Sum(other => other.Bytes) <= maxBytes;
        return new Entry
        {
            Result = fits ? result : PanelQueryRunner.CreateMemoryError(maxBytes),
            Bytes = fits ? bytes : 0,
            Duration = duration,
            CompletedTimestamp = time.GetTimestamp(),
            UsedTimestamp = time.GetTimestamp(),
        };
    }

    private sealed class Entry
    {
        public PromQLResult Result { get; init; } = Pending;

        public long Bytes { get; init; }

        public TimeSpan Duration { get; init; }

        public long CompletedTimestamp { get; init; }

        public long UsedTimestamp { get; set; }

        public bool IsRunning { get; set; }
    }
}
