using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Metrics.Mapping;

/// <summary>A node and the labels that it adds to each of its series, like a target in Prometheus. Instances are thread-safe.</summary>
internal sealed class SeriesTarget
{
    public SeriesTarget(string nodeId, string name, IEnumerable<KeyValuePair<string, string>> nodeLabels)
    {
        NodeId = nodeId;
        Name = name;
        var labels = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [SeriesNames.NodeLabel] = name,
            [SeriesNames.InstanceLabel] = name,
        };
        foreach (var (key, value) in nodeLabels.OrderBy(label => label.Key, StringComparer.Ordinal))
        {
            labels[SeriesNames.GetLabelName(key, label => SeriesNames.IsTargetLabel(label) || labels.ContainsKey(label))] = value;
        }

        Labels = LabelSet.Create(labels);
    }

    public string NodeId { get; }

    public string Name { get; }

    public LabelSet Labels { get; }

    /// <summary>Gets whether the <c>up</c> series ends when the node stops reporting, instead of becoming 0.</summary>
    public bool IsEphemeral { get; init; }

    /// <summary>Gets the periods during which the <c>up</c> series has no value, because the node was expected to be off.</summary>
    public IReadOnlyList<StateInterval> Shutdowns { get; init; } = [];

    /// <summary>Returns false if the node's own labels rule out all of its series.</summary>
    public bool MayMatch(ImmutableArray<LabelMatcher> matchers)
    {
        foreach (var matcher in matchers)
        {
            if (Labels[matcher.Name] is { Length: > 0 } value && !matcher.Matches(value))
            {
                return false;
            }
        }

        return true;
    }

    public bool Matches(MappedSeries series, ImmutableArray<LabelMatcher> matchers)
    {
        foreach (var matcher in matchers)
        {
            if (!matcher.Matches(GetLabel(series, matcher.Name)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the value of a label, or an empty string if it is missing.</summary>
    public string GetLabel(MappedSeries series, string name) => Labels[name] is { Length: > 0 } own ? own
        : name == series.NodeNameLabel ? Name
        : name.StartsWith("exported_", StringComparison.Ordinal) ? GetLabels(series)[name]
        : series.Labels[name];

    public LabelSet GetLabels(MappedSeries series) => LabelSet.Create(EnumerateLabels(series));

    /// <summary>Returns all labels of a series. An attribute that conflicts with a node label gets the <c>exported_</c> prefix.</summary>
    public IEnumerable<KeyValuePair<string, string>> EnumerateLabels(MappedSeries series) =>
    [
        .. Labels.Pairs,
        .. series.NodeNameLabel is { } label && Labels[label].Length == 0 ? new[] { KeyValuePair.Create(label, Name) } : [],
        .. series.Labels.Pairs.Select(pair => Labels[pair.Key].Length == 0
            ? pair
            : new(SeriesNames.GetLabelName(pair.Key, name => Labels[name].Length + series.Labels[name].Length > 0), pair.Value)),
    ];
}
