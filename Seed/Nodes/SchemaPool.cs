using System.Collections.Concurrent;

namespace ClusterMonitor.Seed.Nodes;

/// <summary>
/// Deduplicates schemas across nodes. Similar hosts have the same schema, and each schema uses about 50 KB. The pool is thread-safe and
/// holds weak references, so unused schemas are garbage collected.
/// </summary>
internal sealed class SchemaPool
{
    private readonly ConcurrentDictionary<ulong, WeakReference<MetricSchema>> _schemas = [];

    /// <summary>Returns the pooled instance that equals the announced schema, adding the schema if necessary.</summary>
    /// <exception cref="InvalidDataException">The schema is malformed or its hash does not match its content.</exception>
    public MetricSchema GetOrAdd(SchemaAnnounced announced)
    {
        var schema = MetricSchema.FromProto(announced);
        var reference = _schemas.GetOrAdd(schema.Hash, _ => new WeakReference<MetricSchema>(schema));
        if (!reference.TryGetTarget(out var existing))
        {
            reference.SetTarget(schema);
            return schema;
        }

        // A 64-bit hash collision can be forged, so only share schemas that are actually equal.
        return existing.Descriptors.AsSpan().SequenceEqual(schema.Descriptors.AsSpan()) ? existing : schema;
    }
}
