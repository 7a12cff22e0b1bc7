namespace ClusterMonitor.Tui;

/// <summary>The metrics that nodes were seen to report, for whoever types one.</summary>
internal sealed class MetricNameCache
{
    private readonly SortedDictionary<string, SortedSet<string>> _attributes = new(StringComparer.Ordinal);

    public void Learn(IEnumerable<MetricDescriptorProto> metrics)
    {
        foreach (var metric in metrics)
        {
            if (!_attributes.TryGetValue(metric.Name, out var attributes))
            {
                _attributes[metric.Name] = attributes = new SortedSet<string>(StringComparer.Ordinal);
            }

            // Values with blanks or commas can't be typed into a line; the metric can be had without them.
            attributes.UnionWith(metric.Attributes.Select(a => $"{a.Key}={a.Value}").Where(a => !a.AsSpan().ContainsAny(' ', ',', '}')));
        }
    }

    /// <summary>Suggestions: columns of the summary, all metrics, and after a brace the attributes of the metric before it.</summary>
    public IEnumerable<string> Choices(string? begun = null) =>
        begun?.Split('{') is [var name, _] && _attributes.TryGetValue(name, out var attributes)
            ? attributes.Select(a => $"{name}{{{a}}}")
            : SummaryColumn.All.Select(c => c.FilterWord).Concat(_attributes.Keys);

    /// <summary>Asks one node after the other for its metrics, until one answers.</summary>
    public SeedRequest? Question(FleetState fleet) =>
        _attributes.Count > 0 || fleet.Rows.FirstOrDefault(r => r.HasNumbers) is not { } node ? null
            : new SeedRequest("metrics", new NodeQuery { Node = node.Id }, answer => Learn((answer as NodeDetail)?.Metrics ?? []));
}
