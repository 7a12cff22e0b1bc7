namespace ClusterMonitor.Tui.Fleet;

/// <summary>Caches the metric names and attributes that nodes report, for use in autocompletion.</summary>
internal sealed class MetricNameCache
{
    private readonly SortedDictionary<string, SortedSet<string>> _attributes = new(StringComparer.Ordinal);
    private bool _hasFleetNames;

    public void AddRange(IEnumerable<MetricDescriptorProto> metrics)
    {
        foreach (var metric in metrics)
        {
            if (!_attributes.TryGetValue(metric.Name, out var attributes))
            {
                _attributes[metric.Name] = attributes = new SortedSet<string>(StringComparer.Ordinal);
            }

            // Skip attributes that contain delimiters, because they cannot be entered in the input line. The metric remains usable without
            // them.
            attributes.UnionWith(metric.Attributes.Select(a => $"{a.Key}={a.Value}").Where(a => !a.AsSpan().ContainsAny(' ', ',', '}')));
        }
    }

    /// <summary>
    /// Returns the summary columns and metric names, or the attributes of a metric if the input contains an opening brace.
    /// </summary>
    public IEnumerable<string> GetCompletions(string? input = null) =>
        input?.Split('{') is [var name, _] && _attributes.TryGetValue(name, out var attributes)
            ? attributes.Select(a => $"{name}{{{a}}}")
            : SummaryColumn.All.Select(c => c.FilterWord).Concat(_attributes.Keys);

    /// <summary>
    /// Requests the metrics of the first reporting node with their attributes, and then the metric names of all nodes. Returns null if the
    /// cache is populated or no node is reporting.
    /// </summary>
    public SeedRequest? CreateRequest(FleetState fleet) =>
        _attributes.Count > 0 ? (_hasFleetNames ? null : CreateFleetRequest(fleet.TimeMs))
        : fleet.Rows.FirstOrDefault(r => r.HasCurrentMetrics) is not { } node ? null
        : new SeedRequest("metrics", new NodeQuery { Node = node.Id }, response => AddRange((response as NodeDetail)?.Metrics ?? []));

    private SeedRequest CreateFleetRequest(long nowMs)
    {
        var query = new BoardQuery { FromMs = nowMs, Explorer = new() { Complete = BoardFormat.StoredMetricField } };
        return new SeedRequest("metric names", query, response =>
        {
            _hasFleetNames = true;
            AddRange((response as BoardFrame)?.Explorer?.Completions.Select(name => new MetricDescriptorProto { Name = name.Text }) ?? []);
        })
        { QueueName = "metric names" };
    }
}
