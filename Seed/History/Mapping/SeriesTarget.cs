using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.History.Mapping;

/// <summary>A node and the labels that it adds to each of its series, like a target in Prometheus. Instances are thread-safe.</summary>
internal sealed class SeriesTarget
{
    /// <summary>How long an agent that was stopped cleanly is assumed to be restarting.</summary>
    public const long RestartGraceMs = 90_000;

    /// <summary>Only Kubernetes nodes have several instances, so that an instance matcher rules out other nodes without a scan.</summary>
    private readonly bool _hasReplicas;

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
        _hasReplicas = labels.ContainsKey("kubernetes_node");
    }

    public string NodeId { get; }

    public string Name { get; }

    public LabelSet Labels { get; }

    /// <summary>Gets whether the <c>up</c> series ends when the node stops reporting, instead of becoming 0.</summary>
    public bool IsEphemeral { get; init; }

    /// <summary>Gets the periods during which the <c>up</c> series has no value, because the node was expected to be off.</summary>
    public IReadOnlyList<StateInterval> Shutdowns { get; init; } = [];

    /// <summary>Gets the times at which the agent was stopped cleanly, although the node is expected to keep running.</summary>
    public IReadOnlyList<long> StopTimesMs { get; init; } = [];

    /// <summary>Gets the times at which the seed found that the node had stopped reporting, in ascending order.</summary>
    public long[] DeparturesMs { get; init; } = [];

    public bool IsRetired { get; init; }

    /// <summary>Gets the agent's clock minus the seed's clock.</summary>
    public long ClockSkewMs { get; init; }

    public static SeriesTarget ForNode(FleetNode node, IReadOnlyList<StateInterval> shutdowns, long[]? departuresMs = null)
    {
        var isEphemeral = node.Status is { Ephemeral: true };
        var mayStop = isEphemeral || NodeLifecycle.MayBeOff(node.Identity.Labels);
        return new SeriesTarget(node.NodeId, node.Identity.Name, node.Identity.Labels)
        {
            IsEphemeral = isEphemeral,
            ClockSkewMs = node.Status?.ClockSkewMs ?? 0,
            DeparturesMs = departuresMs ?? [],
            Shutdowns = mayStop ? shutdowns : [],
            StopTimesMs = mayStop ? [] : [.. shutdowns.Select(period => period.FromMs)],
        };
    }

    /// <summary>Returns a target with a unique name for each retired node that is not active again.</summary>
    /// <param name="retired">The retired nodes, newest first.</param>
    public static IEnumerable<(RetiredNode Node, SeriesTarget Target)> ForRetiredNodes(
        IEnumerable<RetiredNode> retired, IEnumerable<SeriesTarget> active)
    {
        UniqueNodeNames? names = null;
        foreach (var node in retired)
        {
            names ??= new UniqueNodeNames(active.Select(target => (target.NodeId, target.Name)));
            if (names.TryAdd(node, out var name))
            {
                var mayStop = node.Ephemeral || NodeLifecycle.MayBeOff(node.Labels);
                var endMs = mayStop ? node.LastSeenMs : node.RetiredMs;
                yield return (node, new SeriesTarget(node.NodeId, name, node.Labels)
                {
                    IsEphemeral = mayStop,
                    IsRetired = true,
                    Shutdowns = [new StateInterval(AvailabilityState.AvailabilityLeft, endMs, long.MaxValue, "")],
                });
            }
        }
    }

    public bool IsShutDown(long timeMs) => Shutdowns.Any(period => period.FromMs <= timeMs && timeMs < period.ToMs);

    public bool IsRestarting(long timeMs) => StopTimesMs.Any(stopMs => stopMs <= timeMs && timeMs < stopMs + RestartGraceMs);

    /// <summary>Returns whether a label has the same value in all series of the node.</summary>
    public bool IsConstant(string label) => Labels[label].Length > 0 && !(_hasReplicas && label == SeriesNames.InstanceLabel);

    /// <summary>Returns false if the node's own labels rule out all of its series.</summary>
    public bool MayMatch(ImmutableArray<LabelMatcher> matchers)
    {
        foreach (var matcher in matchers)
        {
            if (IsConstant(matcher.Name) && !matcher.Matches(Labels[matcher.Name]))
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
    public string GetLabel(MappedSeries series, string name)
    {
        if (Labels[name] is { Length: > 0 } own)
        {
            return _hasReplicas && name == SeriesNames.InstanceLabel ? own + series.ReplicaSuffix : own;
        }

        if (name == series.NodeNameLabel)
        {
            return Name;
        }

        return name.StartsWith("exported_", StringComparison.Ordinal) ? GetLabels(series)[name] : series.Labels[name];
    }

    public LabelSet GetLabels(MappedSeries series) => LabelSet.Create(EnumerateLabels(series));

    /// <summary>Returns all labels of a series. An attribute that conflicts with a node label gets the <c>exported_</c> prefix.</summary>
    public IEnumerable<KeyValuePair<string, string>> EnumerateLabels(MappedSeries series) =>
    [
        .. series.ReplicaSuffix.Length == 0 ? Labels.Pairs : GetReplicaLabels(series),
        .. series.NodeNameLabel is { } label && Labels[label].Length == 0 ? new[] { KeyValuePair.Create(label, Name) } : [],
        .. series.Labels.Pairs.Select(pair => Labels[pair.Key].Length == 0
            ? pair
            : new(SeriesNames.GetLabelName(pair.Key, name => Labels[name].Length + series.Labels[name].Length > 0), pair.Value)),
    ];

    private ImmutableArray<KeyValuePair<string, string>> GetReplicaLabels(MappedSeries series) =>
        [.. Labels.Pairs.Select(pair => KeyValuePair.Create(pair.Key, GetLabel(series, pair.Key)))];
}
