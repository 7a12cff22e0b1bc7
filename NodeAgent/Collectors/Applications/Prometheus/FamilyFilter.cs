namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Selects metric families by name.</summary>
/// <param name="keep">The wildcard patterns of the families to keep. If empty, all families except runtime internals are kept.</param>
internal sealed class FamilyFilter(ImmutableArray<string> keep)
{
    // Client libraries add these to every endpoint. They often outnumber the application's own metrics.
    private static readonly string[] RuntimePrefixes = ["go_", "erlang_", "promhttp_"];

    public bool HasPatterns => !keep.IsEmpty;

    public bool Includes(string family) => keep.IsEmpty
        ? !Array.Exists(RuntimePrefixes, prefix => family.StartsWith(prefix, StringComparison.Ordinal))
        : keep.Any(pattern => NamePattern.Matches(pattern, family));
}
