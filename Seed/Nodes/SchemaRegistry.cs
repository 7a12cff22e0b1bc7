using ClusterMonitor.Seed.Metrics;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>Tracks the schemas of a node's live samples and journal blocks until the blocks are archived.</summary>
internal sealed class SchemaRegistry(SchemaPool pool)
{
    /// <summary>Covers the live samples, the block that ends at a schema change, and a backlog.</summary>
    private const int MaxRecentSchemas = 3;

    /// <summary>The last journal event that may use each schema.</summary>
    private readonly Dictionary<ulong, long> _lastSequenceNrs = [];

    /// <summary>Materialized schemas, most recently used last.</summary>
    private readonly List<MetricSchema> _recent = [];

    public SchemaLog Log { get; private set; } = new(pool);

    public MetricSchema? Find(ulong hash)
    {
        if (_recent is [.., var last] && last.Hash == hash)
        {
            return last;
        }

        return Load(hash);
    }

    /// <summary>Adds a schema if necessary, and marks it as used.</summary>
    public void Add(MetricSchema schema, long sequenceNr)
    {
        Log = Log.Add(schema);
        _lastSequenceNrs.TryAdd(schema.Hash, sequenceNr);
        MarkUsed(schema.Hash, sequenceNr);
    }

    /// <summary>Keeps a known schema until the specified journal event is archived.</summary>
    public void MarkUsed(ulong hash, long sequenceNr)
    {
        if (_lastSequenceNrs.TryGetValue(hash, out var previous) && previous < sequenceNr)
        {
            _lastSequenceNrs[hash] = sequenceNr;
        }
    }

    /// <summary>Removes the schemas that no later event uses, except for the most recently used ones.</summary>
    public void RemoveUnused(long toSequenceNr)
    {
        var newest = _lastSequenceNrs.Values.DefaultIfEmpty().Max();
        Retain(hash => _lastSequenceNrs[hash] > toSequenceNr || _lastSequenceNrs[hash] == newest);
    }

    /// <summary>Removes the less recently used half of the schemas, although their blocks may not be archived.</summary>
    public void Evict() =>
        Retain(Log.Hashes.OrderBy(hash => _lastSequenceNrs[hash]).Skip(_lastSequenceNrs.Count / 2).ToHashSet().Contains);

    private MetricSchema? Load(ulong hash)
    {
        if ((_recent.Find(s => s.Hash == hash) ?? Log.Find(hash)) is not { } schema)
        {
            return null;
        }

        if (!_recent.Remove(schema) && _recent.Count == MaxRecentSchemas)
        {
            _recent.RemoveAt(0);
        }

        _recent.Add(pool.GetOrAdd(schema));
        return _recent[^1];
    }

    private void Retain(Func<ulong, bool> predicate)
    {
        Log = Log.Retain(predicate);
        _recent.RemoveAll(schema => !Log.Contains(schema.Hash));
        foreach (var hash in _lastSequenceNrs.Keys.Where(hash => !Log.Contains(hash)))
        {
            _lastSequenceNrs.Remove(hash);
        }
    }
}
