namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Selects metric families by name.</summary>
/// <param name="keep">The wildcard patterns of the families to keep. If empty, the default exclusions apply.</param>
internal sealed class FamilyFilter(ImmutableArray<string> keep)
{
    // Runtime internals and constant server settings often outnumber the other metrics and would displace them at the series limit.
    private static readonly string[] ExcludedPrefixes = ["go_", "erlang_", "promhttp_", "mysql_global_variables_"];

    // Alerts commonly use these settings.
    private static readonly string[] IncludedSettings = ["mysql_global_variables_max_connections", "mysql_global_variables_read_only"];

    /// <summary>Gets the patterns for <see cref="LabelFilter"/>.</summary>
    public ImmutableArray<string> KeepLabels { get; init; } = [];

    /// <summary>Gets whether the buckets, count and sum of a histogram keep their labels instead of being summed.</summary>
    public bool KeepsHistogramLabels { get; init; }

    public bool HasPatterns => !keep.IsEmpty;

    public bool Includes(string family) => keep.IsEmpty
        ? IncludedSettings.Contains(family)
            || !Array.Exists(ExcludedPrefixes, prefix => family.StartsWith(prefix, StringComparison.Ordinal))
        : keep.Any(pattern => NamePattern.Matches(pattern, family));
}
