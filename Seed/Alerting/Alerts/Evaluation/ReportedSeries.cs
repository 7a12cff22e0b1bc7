using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Indexes the series of some metrics in one pass over the schemas, so that no rule has to scan the fleet.</summary>
internal sealed class ReportedSeries
{
    private readonly Dictionary<string, MetricIndex> _metrics = new(StringComparer.Ordinal);

    public ReportedSeries(IEnumerable<NodeEvaluationState> nodes, IEnumerable<string> metrics)
    {
        foreach (var metric in metrics.Distinct())
        {
            _metrics.Add(metric, new MetricIndex([], []));
        }

        var groups =
            from node in nodes
            from compiled in new[] { node.AgentMetricsEvaluator.CompiledSchema, node.DerivedMetricsEvaluator.CompiledSchema }
            where compiled is not null
            group (compiled.Schema, node.Subject) by compiled.Schema.Hash into sources
            select new SchemaGroup(sources.First().Schema, [.. sources.Select(source => source.Subject)]);
        foreach (var group in groups)
        {
            Add(group);
        }
    }

    /// <summary>The names of all reported metrics, including those that are not indexed.</summary>
    public HashSet<string> Names { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns a matching series that is reported by a node to which the rule applies, or null.</summary>
    /// <param name="metric">One of the indexed metrics.</param>
    public MetricDescriptor? Find(Rule rule, string metric, Func<MetricDescriptor, bool> matches)
    {
        var index = _metrics[metric];
        if (!index.Groups.Exists(IsSelected))
        {
            return null;
        }

        return index.GroupsBySeries.FirstOrDefault(series => matches(series.Key) && series.Value.Exists(IsSelected)).Key;

        bool IsSelected(SchemaGroup group) => group.Nodes.Exists(node => rule.ResolveFor(node.Name, node.Labels) is not null);
    }

    private void Add(SchemaGroup group)
    {
        string? name = null;
        MetricIndex? index = null;
        foreach (var series in group.Schema.Descriptors)
        {
            // The series of a metric are often adjacent.
            if (series.Name != name)
            {
                name = series.Name;
                Names.Add(name);
                index = _metrics.GetValueOrDefault(name);
            }

            index?.Add(series, group);
        }
    }

    /// <summary>The nodes that have the same schema.</summary>
    private sealed record SchemaGroup(MetricSchema Schema, List<AlertSubject> Nodes);

    private sealed record MetricIndex(List<SchemaGroup> Groups, OrderedDictionary<MetricDescriptor, List<SchemaGroup>> GroupsBySeries)
    {
        public void Add(MetricDescriptor series, SchemaGroup group)
        {
            if (Groups.Count == 0 || !ReferenceEquals(Groups[^1], group))
            {
                Groups.Add(group);
            }

            if (!GroupsBySeries.TryGetValue(series, out var groups))
            {
                GroupsBySeries.Add(series, groups = []);
            }

            groups.Add(group);
        }
    }
}
