namespace ClusterMonitor.Seed.Nodes;

/// <summary>The schemas that a node's blocks name. Pure.</summary>
internal sealed class SchemaRegistry
{
    /// <summary>
    /// A machine whose devices come and go has a few dozen a day. Of more than this the one that was not used for longest goes: what it was
    /// used for is archived.
    /// </summary>
    public const int Most = 512;

    private readonly Dictionary<ulong, Entry> _entries = [];

    /// <summary>All of them, by hash. The most recently used comes first.</summary>
    public IReadOnlyDictionary<ulong, MetricSchema> All => new OrderedDictionary<ulong, MetricSchema>(
        _entries.Reverse().OrderByDescending(e => e.Value.UsedMs).Select(e => KeyValuePair.Create(e.Key, e.Value.Schema)));

    public MetricSchema? Find(ulong hash) => _entries.GetValueOrDefault(hash)?.Schema;

    /// <summary>The summary's columns in the schema of this hash, or null.</summary>
    public VitalsReader? Vitals(ulong hash) => _entries.GetValueOrDefault(hash)?.Vitals;

    /// <summary>Takes a schema; false if it is known already.</summary>
    public bool Add(MetricSchema schema, long nowMs)
    {
        if (!_entries.TryAdd(schema.Hash, new Entry(schema) { UsedMs = nowMs }))
        {
            return false;
        }

        if (_entries.Count > Most)
        {
            _entries.Remove(_entries.Where(e => e.Key != schema.Hash).MinBy(e => e.Value.UsedMs).Key);
        }

        return true;
    }

    /// <summary>A block or sample of this schema came.</summary>
    public void Use(ulong hash, long nowMs)
    {
        if (_entries.TryGetValue(hash, out var entry))
        {
            entry.UsedMs = Math.Max(entry.UsedMs, nowMs);
        }
    }

    /// <summary>Drops those that nothing has used since: their blocks are deleted too.</summary>
    public void Forget(long usedBeforeMs)
    {
        foreach (var hash in _entries.Where(e => e.Value.UsedMs < usedBeforeMs).Select(e => e.Key).ToList())
        {
            _entries.Remove(hash);
        }
    }

    private sealed class Entry(MetricSchema schema)
    {
        private VitalsReader? _vitals;

        public MetricSchema Schema { get; } = schema;

        public VitalsReader Vitals => _vitals ??= VitalsReader.Of(Schema);

        public long UsedMs { get; set; }
    }
}
