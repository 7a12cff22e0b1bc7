using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Fleet;

/// <summary>The reason for the state of a check. Node names and counts are separate parts so that they can be redacted.</summary>
internal sealed class CheckReason
{
    private CheckReason(ImmutableArray<ReasonPart> parts)
    {
        Parts = parts;
        Text = string.Concat(parts.Select(part => FormatPart(part, part.Nodes, part.OmittedNodes)));
    }

    public ImmutableArray<ReasonPart> Parts { get; }

    public string Text { get; }

    public bool DependsOnScope => Parts.Any(part => part.FleetWide || part.Nodes.Count > 0);

    public static implicit operator CheckReason(string text) => new([new ReasonPart { Text = text }]);

    public static CheckReason Concat(params IEnumerable<CheckReason> reasons) => new([.. reasons.SelectMany(reason => reason.Parts)]);

    /// <summary>Creates a part that lists nodes. The entire part is hidden if none of the nodes is in scope.</summary>
    public static CheckReason FromNodes(string prefix, IEnumerable<string> nodes, string suffix, int omittedCount = 0) =>
        new([new ReasonPart { Text = prefix, Nodes = { nodes }, OmittedNodes = omittedCount, Suffix = suffix }]);

    /// <summary>Creates a part that contains a node count, which is hidden from scoped callers.</summary>
    public static CheckReason FromCount(string text) => new([new ReasonPart { Text = text, FleetWide = true }]);

    public static string Format(IEnumerable<ReasonPart> parts, ScopeMatcher scope) => string.Concat(
        from part in parts
        let nodes = part.Nodes.Where(scope.ContainsNodeName).ToList()
        where !part.FleetWide && (nodes.Count > 0 || part.Nodes.Count == 0)
        select FormatPart(part, nodes, omittedCount: 0));

    private static string FormatPart(ReasonPart part, IEnumerable<string> nodes, int omittedCount) =>
        $"{part.Text}{string.Join(", ", nodes)}{(omittedCount > 0 ? $" and {omittedCount} more" : "")}{part.Suffix}";
}
