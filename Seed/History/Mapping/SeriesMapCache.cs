using System.Runtime.CompilerServices;

namespace ClusterMonitor.Seed.History.Mapping;

/// <summary>
/// Keeps a <see cref="SeriesMap"/> for the lifetime of its schema, and limits the memory of the series that all maps have cached. Instances
/// are thread-safe.
/// </summary>
/// <param name="getMaxBytes">Returns the size limit, which can change at run time.</param>
internal sealed class SeriesMapCache(Func<long> getMaxBytes)
{
    private readonly ConditionalWeakTable<MetricSchema, SeriesMap> _maps = [];

    /// <summary>Includes the series of schemas that have been collected, so the limit may be reached early.</summary>
    private long _bytes;

    public SeriesMap Get(MetricSchema schema) => _maps.GetOrAdd(schema, static (key, cache) => new SeriesMap(key, cache), this);

    /// <summary>Accounts for series that a map is about to cache. At the limit, the series of all maps are evicted.</summary>
    public void Reserve(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) > getMaxBytes())
        {
            Interlocked.Exchange(ref _bytes, bytes);
            foreach (var (_, map) in _maps)
            {
                map.EvictSeries();
            }
        }
    }
}
