namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>Columns of a node whose trends lack a past: after a restart of the seed, or with a new rule.</summary>
/// <param name="OverMs">Length of the longest of their trends, in milliseconds.</param>
internal sealed record BackfillRequest(string NodeId, IReadOnlyList<MetricDescriptor> Columns, long OverMs);

/// <summary>The queue of nodes whose past has to be read, each once.</summary>
internal sealed class BackfillQueue
{
    private readonly Dictionary<string, (HashSet<MetricDescriptor> Columns, long OverMs)> _byNode = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();

    public void Want(string nodeId, MetricSchema schema, RuleInstance check)
    {
        // Of sums no past is kept that would be the same sum, and what the seed measures itself has none.
        if (check.Target.Columns is not [var column] || nodeId == AlertKey.SeedNode)
        {
            return;
        }

        if (!_byNode.TryGetValue(nodeId, out var wanted))
        {
            wanted = ([], 0);
            _order.Enqueue(nodeId);
        }

        wanted.Columns.Add(schema.Descriptors[column]);
        _byNode[nodeId] = wanted with { OverMs = Math.Max(wanted.OverMs, NodeSampleEvaluator.OverMs(check.Target.Rule)) };
    }

    public BackfillRequest? Next()
    {
        if (!_order.TryDequeue(out var nodeId))
        {
            return null;
        }

        _byNode.Remove(nodeId, out var wanted);
        return new BackfillRequest(nodeId, [.. wanted.Columns], wanted.OverMs);
    }
}
