using ClusterMonitor.Seed.Metrics;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>Tracks the schemas referenced by a node's blocks.</summary>
internal sealed class SchemaRegistry
{
    /// <summary>
    /// The maximum number of schemas. When the limit is exceeded, the least recently used schema is evicted. Even a host with frequent
    /// device changes produces only a few dozen schemas per day, so the blocks of an evicted schema have already been archived.
    /// </summary>
    public const int MaxSchemas = 512;

    private readonly Dictionary<ulong, Entry> _entries = [];

    /// <summary>All schemas keyed by hash, most recently used first.</summary>
    public IReadOnlyDictionary<ulong, MetricSchema> All => new OrderedDictionary<ulong, MetricSchema>(
        _entries.Reverse().OrderByDescending(e => e.Value.LastUsedMs).Select(e => KeyValuePair.Create(e.Key, e.Value.Schema)));

    public MetricSchema? Find(ulong hash) => _entries.GetValueOrDefault(hash)?.Schema;

    /// <summary>Returns the summary reader for a schema, or null if the hash is unknown.</summary>
    public NodeSummaryReader? GetSummaryReader(ulong hash) => _entries.GetValueOrDefault(hash)?.SummaryReader;

    /// <summary>Adds a schema. Returns false if the schema is already registered.</summary>
    public bool TryAdd(MetricSchema schema, long nowMs)
    {
        if (!_entries.TryAdd(schema.Hash, new Entry(schema) { LastUsedMs = nowMs }))
        {
            return false;
        }

        if (_entries.Count > MaxSchemas)
        {
            _entries.Remove(_entries.Where(e => e.Key != schema.Hash).MinBy(e => e.Value.LastUsedMs).Key);
        }

        return true;
    }

    public void MarkUsed(ulong hash, long nowMs)
    {
        if (_entries.TryGetValue(hash, out var entry))
        {
            entry.LastUsedMs = Math.Max(entry.LastUsedMs, nowMs);
        }
    }

    /// <summary>Removes the schemas that have not been used since the cutoff. Their blocks expire at the same time.</summary>
    public void RemoveUnused(long cutoffMs)
    {
        foreach (var hash in _entries.Where(e => e.Value.LastUsedMs < cutoffMs).Select(e => e.Key).ToList())
        {
            _entries.Remove(hash);
        }
    }

    private sealed class Entry(MetricSchema schema)
    {
        private NodeSummaryReader? _summaryReader;

        public MetricSchema Schema { get; } = schema;

        public NodeSummaryReader SummaryReader => _summaryReader ??= NodeSummaryReader.ForSchema(Schema);

        public long LastUsedMs { get; set; }
    }
}
