namespace ClusterMonitor.Client;

/// <summary>Names of the ways to rank nodes by a metric.</summary>
internal static class TopAggregations
{
    /// <summary>The usual one first.</summary>
    public static readonly TopBy[] All = [TopBy.Mean, TopBy.Max, TopBy.Min, TopBy.Last];

    public static string Name(TopBy by) => (All.Contains(by) ? by : All[0]).ToString().ToLowerInvariant();

    /// <summary>The node, or what it is about there: <c>web on node-3</c>.</summary>
    public static string NameOf(TopEntry entry) => entry.Attributes switch
    {
        { Count: 0 } => entry.Node,
        var some when some.TryGetValue("mountpoint", out var mountpoint) => $"{mountpoint} on {entry.Node}",
        var some => $"{string.Join(' ', some.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => a.Value))} on {entry.Node}",
    };

    public static TopBy? Find(string name) => All.Any(way => Name(way) == name) ? All.First(way => Name(way) == name) : null;
}
