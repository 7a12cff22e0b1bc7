namespace ClusterMonitor.Seed.History;

/// <summary>
/// The schemas of a node's unarchived samples. Each is held as a delta from its predecessor, and readers see only their unions. The log is
/// immutable, so queries can use it on any thread.
/// </summary>
internal sealed class SchemaLog
{
    private readonly SchemaPool _pool;
    private readonly ImmutableArray<SchemaChain> _chains;
    private readonly ImmutableDictionary<ulong, (int Chain, int Position)> _locations;

    public SchemaLog(SchemaPool pool)
        : this(pool, [], ImmutableDictionary<ulong, (int Chain, int Position)>.Empty)
    {
    }

    private SchemaLog(SchemaPool pool, ImmutableArray<SchemaChain> chains, ImmutableDictionary<ulong, (int Chain, int Position)> locations)
    {
        _pool = pool;
        _chains = chains;
        _locations = locations;
    }

    /// <summary>Gets the hashes of all schemas, oldest first.</summary>
    public IEnumerable<ulong> Hashes => _chains.SelectMany(chain => chain.Deltas.Select(delta => delta.Hash).Prepend(chain.First.Hash));

    /// <summary>Gets the unions, newest first.</summary>
    public IEnumerable<MetricSchema> Unions => Enumerable.Reverse(_chains).Select(chain => chain.Union);

    public long EstimatedBytes => _chains.Sum(chain => chain.EstimatedBytes);

    public static SchemaLog Create(IEnumerable<MetricSchema> schemas) =>
        schemas.Aggregate(new SchemaLog(new SchemaPool()), (log, schema) => log.Add(schema));

    public bool Contains(ulong hash) => _locations.ContainsKey(hash);

    public (SchemaChain Chain, int Position)? Locate(ulong hash) =>
        _locations.TryGetValue(hash, out var location) ? (_chains[location.Chain], location.Position) : null;

    /// <summary>Returns the schema with a hash, or null if it is unknown. Most schemas are rebuilt on each call.</summary>
    public MetricSchema? Find(ulong hash) => Locate(hash) is var (chain, position) ? chain.GetSchema(position) : null;

    /// <summary>Returns the union that has the hash itself. Without churn, the archive uses the same schema as the journal.</summary>
    public MetricSchema? FindUnion(ulong hash)
    {
        foreach (var chain in _chains)
        {
            if (chain.Union.Hash == hash)
            {
                return chain.Union;
            }
        }

        return null;
    }

    public SchemaLog Add(MetricSchema schema)
    {
        if (Contains(schema.Hash))
        {
            return this;
        }

        schema = _pool.GetOrAdd(schema);
        var delta = _chains.IsEmpty ? null : SchemaDelta.Create(_chains[^1].Last, schema);
        var chains = delta is not null && _chains[^1].TryAppend(schema, delta, _pool) is { } extended
            ? _chains.SetItem(_chains.Length - 1, extended)
            : _chains.Add(new SchemaChain(schema, delta));
        return new SchemaLog(_pool, chains, _locations.Add(schema.Hash, (chains.Length - 1, chains[^1].Deltas.Length)));
    }

    /// <summary>Returns a log with only the selected schemas. Its unions no longer have the series of the others.</summary>
    public SchemaLog Retain(Func<ulong, bool> predicate) => Hashes.All(predicate)
        ? this
        : _chains.SelectMany(chain => chain.GetSchemas(predicate)).Aggregate(new SchemaLog(_pool), (log, schema) => log.Add(schema));

    /// <summary>Returns the selected schemas, oldest first. The recipient must already have all others.</summary>
    public IEnumerable<SchemaAnnounced> ToProto(Func<ulong, bool> predicate)
    {
        foreach (var hash in Hashes.Where(predicate))
        {
            var (chain, position) = Locate(hash)!.Value;
            var delta = position == 0 ? chain.Link : chain.Deltas[position - 1];
            yield return delta?.ToProto() ?? chain.GetSchema(position).ToProto();
        }
    }
}
