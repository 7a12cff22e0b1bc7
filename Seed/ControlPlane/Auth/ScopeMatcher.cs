namespace ClusterMonitor.Seed.ControlPlane.Auth;

/// <summary>Decides whether nodes, checks, alerts and series are within a resolved scope. This type is not thread-safe.</summary>
/// <param name="scope">The visible nodes and checks, or null if everything is visible.</param>
internal sealed class ScopeMatcher(ResolvedScope? scope)
{
    private const string CheckSubjectPrefix = "service:";
    private const string CheckAttribute = "check";
    private const string PeerAttribute = "peer";
    private const string SeedAttribute = "seed";

    private HashSet<string>? _nodeNames;
    private HashSet<string>? _checkNames;

    public static ScopeMatcher All { get; } = new(null);

    public bool IsUnlimited => scope is null;

    /// <summary>Returns the name of the metric attribute that references another node or a check, or null if there is none.</summary>
    public static string? GetReferenceAttribute(string metric) => metric switch
    {
        "check.good" or "check.duration" => CheckAttribute,
        "ping.round_trip" => PeerAttribute,
        "actor.remote.round_trip" => SeedAttribute,
        _ => null,
    };

    public static bool IsReferenceAttribute(string key) => key is CheckAttribute or PeerAttribute or SeedAttribute;

    public bool ContainsNode(string nodeId) => scope is null || scope.Nodes.ContainsKey(nodeId);

    public bool ContainsNodeName(string name) =>
        scope is null || (_nodeNames ??= new HashSet<string>(scope.Nodes.Values, StringComparer.Ordinal)).Contains(name);

    public bool ContainsCheck(string name) =>
        scope is null || (_checkNames ??= new HashSet<string>(scope.Checks, StringComparer.Ordinal)).Contains(name);

    /// <summary>
    /// Determines whether a series of a visible node is in scope. Returns false if the series references a node or check that is out of
    /// scope or unspecified.
    /// </summary>
    /// <param name="getAttribute">Returns the value of an attribute, or null if it is missing.</param>
    public bool ContainsSeries(string metric, Func<string, string?> getAttribute) =>
        scope is null
        || GetReferenceAttribute(metric) is not { } key
        || (getAttribute(key) is { } name && ContainsReference(key, name));

    public bool ContainsSeries(MetricSelector selector) => ContainsSeries(selector.Metric, selector.Attributes.GetValueOrDefault);

    /// <summary>Returns true if the alert is about a visible node or check. Alerts about the seed itself are outside every scope.</summary>
    public bool ContainsAlert(AlertInfo alert) =>
        scope is null
        || (alert.NodeId.StartsWith(CheckSubjectPrefix, StringComparison.Ordinal)
            ? ContainsCheck(alert.NodeId[CheckSubjectPrefix.Length..])
            : ContainsNode(alert.NodeId) && ContainsSeries(alert.Metric, alert.Attributes.GetValueOrDefault)
                && (alert.Metric.Length > 0 || alert.Attributes.All(a => ContainsReference(a.Key, a.Value))));

    public IReadOnlyList<FleetNode> Filter(IReadOnlyList<FleetNode> nodes) =>
        scope is null ? nodes : [.. nodes.Where(n => ContainsNode(n.NodeId))];

    private bool ContainsReference(string key, string name) =>
        !IsReferenceAttribute(key) || (key == CheckAttribute ? ContainsCheck(name) : ContainsNodeName(name));
}

/// <summary>Requests the nodes or checks that match a scope. The response is <see cref="ScopeMatches"/>.</summary>
/// <param name="Key">The cache key for the predicate. For nodes, an empty key bypasses the cache.</param>
/// <param name="Matches">Selects targets by name and labels. Can be called from any thread.</param>
internal sealed record ScopeMatchQuery(string Key, Func<string, IReadOnlyDictionary<string, string>, bool> Matches)
{
    /// <summary>Gets a function that returns the name to use for matching, given an active node's ID and reported name.</summary>
    public Func<string, string, string> GetNodeName { get; init; } = static (_, name) => name;
}

/// <param name="NamesById">The names of the matching targets. The ID of a check is its name.</param>
internal sealed record ScopeMatches(IReadOnlyDictionary<string, string> NamesById);
