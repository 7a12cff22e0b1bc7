namespace ClusterMonitor.Seed.Boards;

/// <summary>
/// Tracks the queries that have timed out and retries them in the background, one at a time, so that they do not delay every refresh of
/// the other panels. Instances are thread-safe.
/// </summary>
internal sealed class SlowQueryTracker(TimeProvider time)
{
    /// <summary>Exceeds the refresh interval of every open board.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(2);

    private readonly Dictionary<object, Entry> _entries = [];
    private Task _lastRetry = Task.CompletedTask;

    public void Add(object key, PromQLResult error)
    {
        lock (_entries)
        {
            _entries[key] = new Entry(error, time.GetTimestamp(), IsRetrying: false);
        }
    }

    /// <summary>Returns the error of a query that has timed out and schedules its retry, or returns null.</summary>
    public PromQLResult? GetErrorAndRetry(object key, Func<Task<PromQLResult>> retry)
    {
        lock (_entries)
        {
            foreach (var expired in _entries.Where(e => !e.Value.IsRetrying && time.GetElapsedTime(e.Value.Timestamp) > Lifetime).ToList())
            {
                _entries.Remove(expired.Key);
            }

            if (_entries.TryGetValue(key, out var entry) && !entry.IsRetrying)
            {
                _entries[key] = entry with { IsRetrying = true };
                _lastRetry = RetryAsync(_lastRetry, key, retry);
            }

            return entry?.Error;
        }
    }

    private async Task RetryAsync(Task previous, object key, Func<Task<PromQLResult>> retry)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        PromQLResult? result = null;
        try
        {
            result = await retry().ConfigureAwait(false);
        }
        finally
        {
            // After any other outcome, the next refresh runs the query and gets its result or error.
            lock (_entries)
            {
                _entries.Remove(key);
                if (result?.Error?.Type == PromQLResults.Timeout)
                {
                    Add(key, result);
                }
            }
        }
    }

    private sealed record Entry(PromQLResult Error, long Timestamp, bool IsRetrying);
}
