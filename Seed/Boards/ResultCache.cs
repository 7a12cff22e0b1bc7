namespace ClusterMonitor.Seed.Boards;

/// <summary>Shares running and recent results between the viewers of a board. Instances are thread-safe.</summary>
internal sealed class ResultCache(TimeProvider time)
{
    private const int MaxEntries = 256;

    private readonly OrderedDictionary<object, (Task Result, long Timestamp, TimeSpan Lifetime)> _entries = [];

    /// <param name="load">Starts loading a missing result. It is called under a lock.</param>
    public Task<T> GetAsync<T>(object key, TimeSpan lifetime, Func<Task<T>> load)
    {
        lock (_entries)
        {
            for (var i = _entries.Count - 1; i >= 0; i--)
            {
                var (result, timestamp, entryLifetime) = _entries.GetAt(i).Value;
                if (result.IsCompleted && (!result.IsCompletedSuccessfully || time.GetElapsedTime(timestamp) > entryLifetime))
                {
                    _entries.RemoveAt(i);
                }
            }

            if (!_entries.TryGetValue(key, out var entry))
            {
                if (_entries.Count == MaxEntries)
                {
                    _entries.RemoveAt(0);
                }

                _entries.Add(key, entry = (load(), time.GetTimestamp(), lifetime));
            }

            return (Task<T>)entry.Result;
        }
    }

    public void Remove(object key)
    {
        lock (_entries)
        {
            _entries.Remove(key);
        }
    }
}
