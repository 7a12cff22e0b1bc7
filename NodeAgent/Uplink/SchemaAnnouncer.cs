using ClusterMonitor.NodeAgent.Buffering;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>
/// Announces schemas on one connection. The seed forgets a schema once its blocks are archived, so only the schemas of the latest live
/// sample and block are assumed to be known.
/// </summary>
internal sealed class SchemaAnnouncer(Action<SchemaAnnounced> send)
{
    private MetricSchema? _liveSchema;
    private MetricSchema? _blockSchema;

    public void Reset()
    {
        _liveSchema = null;
        _blockSchema = null;
    }

    public void AnnounceLive(MetricSchema schema)
    {
        if (schema.Hash != _liveSchema?.Hash)
        {
            Send(schema, _liveSchema);
            _liveSchema = schema;
        }
    }

    public void AnnounceBlock(CompactSchema compact)
    {
        if (compact.Hash == _liveSchema?.Hash)
        {
            _blockSchema = _liveSchema;
        }
        else if (compact.Hash != _blockSchema?.Hash)
        {
            var schema = compact.ToSchema();
            Send(schema, _blockSchema ?? _liveSchema);
            _blockSchema = schema;
        }
    }

    private void Send(MetricSchema schema, MetricSchema? known) =>
        send(known is not null ? SchemaDelta.Create(known, schema).ToProto() : schema.ToProto());
}
