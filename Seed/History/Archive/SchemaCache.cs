namespace ClusterMonitor.Seed.History.Archive;

/// <summary>A thread-safe cache of archived schemas that evicts the least recently used ones.</summary>
/// <param name="getMaxBytes">Returns the size limit, which can change at run time. The most recent schema is always kept.</param>
internal sealed class SchemaCache(Func<long> getMaxBytes)
{
    private readonly Dictionary<ulong, LinkedListNode<(MetricSchema Schema, long Bytes)>> _entries = [];
    private readonly LinkedList<(MetricSchema Schema, long Bytes)> _byLastUse = [];
    private readonly Lock _lock = new();
    private long _bytes;

    public MetricSchema? Find(ulong hash)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(hash, out var entry))
            {
                return null;
            }

            _byLastUse.Remove(entry);
            _byLastUse.AddLast(entry);
            return entry.Value.Schema;
        }
    }

    public void Add(MetricSchema schema)
    {
        // A cached schema keeps its SeriesMap alive, which can take twice as much memory as the schema itself.
        var bytes = 3 * schema.EstimateBytes();
        lock (_lock)
        {
            if (_entries.ContainsKey(schema.Hash))
            {
                return;
            }

            _bytes += bytes;
            while (_bytes > getMaxBytes() && _byLastUse.First is { } oldest)
            {
                _bytes -= oldest.Value.Bytes;
                _entries.Remove(oldest.Value.Schema.Hash);
                _byLastUse.RemoveFirst();
            }

            _entries.Add(schema.Hash, _byLastUse.AddLast((schema, bytes)));
        }
    }
}
