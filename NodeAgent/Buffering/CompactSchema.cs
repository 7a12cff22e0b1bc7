namespace ClusterMonitor.NodeAgent.Buffering;

/// <summary>The schema of an outbox block, usually held as a delta from the preceding schema. Instances are immutable.</summary>
internal sealed class CompactSchema
{
    /// <summary>Limits the time to rebuild a schema, and the number of deltas that outlive their blocks.</summary>
    private const int MaxDeltas = 64;

    private readonly ImmutableArray<MetricDescriptor> _baseColumns;
    private readonly ImmutableList<SchemaDelta> _deltas;
    private readonly WeakReference<MetricSchema> _original;

    /// <summary>Creates the first schema of a sequence. Its memory is not counted, because the collectors need it anyway.</summary>
    public CompactSchema(MetricSchema schema)
        : this(schema, schema.Descriptors, [], 0)
    {
    }

    private CompactSchema(MetricSchema schema, ImmutableArray<MetricDescriptor> baseColumns, ImmutableList<SchemaDelta> deltas, long bytes)
    {
        _baseColumns = baseColumns;
        _deltas = deltas;
        _original = new WeakReference<MetricSchema>(schema);
        Hash = schema.Hash;
        MemoryBytes = bytes;
    }

    public ulong Hash { get; }

    /// <summary>Gets the memory that this schema adds to the one from which it was derived.</summary>
    public long MemoryBytes { get; }

    public MetricSchema ToSchema() =>
        _original.TryGetTarget(out var schema) ? schema : new MetricSchema(SchemaDelta.ApplyAll(_baseColumns.AsSpan(), _deltas));

    /// <summary>Returns another schema in a form that shares the descriptors of this one.</summary>
    /// <param name="isStandalone">True if the result will outlive this schema and must not keep its deltas alive.</param>
    public CompactSchema Derive(MetricSchema next, bool isStandalone = false)
    {
        if (next.Hash == Hash)
        {
            return this;
        }

        var delta = SchemaDelta.Create(ToSchema(), next);
        var deltas = _deltas.Add(delta);
        if (!isStandalone && deltas.Count <= MaxDeltas)
        {
            return new CompactSchema(next, _baseColumns, deltas, delta.EstimateBytes());
        }

        var columns = SchemaDelta.ApplyAll(_baseColumns.AsSpan(), deltas);
        return new CompactSchema(next, [.. columns], [], delta.EstimateBytes() + (IntPtr.Size * columns.Length));
    }
}
