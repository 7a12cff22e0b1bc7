namespace ClusterMonitor.Client.Fleet;

/// <summary>The aggregations by which nodes can be ranked.</summary>
internal static class TopAggregations
{
    /// <summary>All supported aggregations. The first is the default.</summary>
    public static readonly TopBy[] All = [TopBy.Mean, TopBy.Max, TopBy.Min, TopBy.Last];

    public static string GetName(TopBy aggregation) => (All.Contains(aggregation) ? aggregation : All[0]).ToString().ToLowerInvariant();

    /// <summary>Returns the node name, prefixed with the attribute values if there are any, for example <c>web on node-3</c>.</summary>
    public static string GetDisplayName(TopEntry entry) => entry.Attributes switch
    {
        { Count: 0 } => entry.Node,
        var attributes when attributes.TryGetValue("mountpoint", out var mountpoint) => $"{mountpoint} on {entry.Node}",
        var attributes =>
            $"{string.Join(' ', attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => a.Value))} on {entry.Node}",
    };

    public static TopBy? Find(string name) =>
        All.Any(aggregation => GetName(aggregation) == name) ? All.First(aggregation => GetName(aggregation) == name) : null;
}
