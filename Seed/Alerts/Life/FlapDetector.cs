using ClusterMonitor.Seed.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Alerts.Life;

/// <summary>When each thing last fired, as often as it takes to see that it flaps. Pure.</summary>
internal sealed class FlapDetector
{
    private const int Kept = 32;
    private const int MostKeys = 20_000;

    private readonly Dictionary<AlertKey, List<long>> _times = [];

    public void Add(AlertKey key, long wallMs)
    {
        if (!_times.TryGetValue(key, out var times))
        {
            if (_times.Count >= MostKeys)
            {
                // Those that fired longest ago.
                foreach (var old in _times.OrderBy(t => t.Value[^1]).Take(MostKeys / 4).Select(t => t.Key).ToList())
                {
                    _times.Remove(old);
                }
            }

            _times.Add(key, times = []);
        }

        times.Add(wallMs);
        if (times.Count > Kept)
        {
            times.RemoveAt(0);
        }
    }

    public int Since(AlertKey key, long wallMs) => _times.TryGetValue(key, out var times) ? times.Count(t => t >= wallMs) : 0;
}
