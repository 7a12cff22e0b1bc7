namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Tracks the recent firing times of each alert key to detect flapping.</summary>
internal sealed class FlapDetector
{
    private const int MaxTimestampsPerKey = 32;
    private const int MaxKeys = 20_000;

    private readonly Dictionary<AlertKey, List<long>> _fireTimes = [];

    public void Add(AlertKey key, long wallMs)
    {
        if (!_fireTimes.TryGetValue(key, out var times))
        {
            if (_fireTimes.Count >= MaxKeys)
            {
                // Evict the 25% of keys that fired least recently.
                foreach (var evictedKey in _fireTimes.OrderBy(t => t.Value[^1]).Take(MaxKeys / 4).Select(t => t.Key).ToList())
                {
                    _fireTimes.Remove(evictedKey);
                }
            }

            _fireTimes.Add(key, times = []);
        }

        times.Add(wallMs);
        if (times.Count > MaxTimestampsPerKey)
        {
            times.RemoveAt(0);
        }
    }

    public void Remove(AlertKey key, long wallMs)
    {
        if (_fireTimes.TryGetValue(key, out var times) && times.Remove(wallMs) && times.Count == 0)
        {
            _fireTimes.Remove(key);
        }
    }

    public void Correct(ClockCorrection correction)
    {
        foreach (var times in _fireTimes.Values)
        {
            for (var i = 0; i < times.Count; i++)
            {
                times[i] = correction.Apply(times[i]);
            }
        }
    }

    public int CountSince(AlertKey key, long wallMs) => _fireTimes.TryGetValue(key, out var times) ? times.Count(t => t >= wallMs) : 0;
}
