namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

internal enum HistogramMode
{
    /// <summary>Queries see the labels while they fit. Everything else sees the sums over all labels.</summary>
    Auto,

    Summed,

    /// <summary>The labeled series replace the sums everywhere, and count toward the endpoint's limit.</summary>
    Full,
}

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

    public HistogramMode Histograms { get; init; }

    public bool HasPatterns => !keep.IsEmpty;

    public bool Includes(string family) => keep.IsEmpty
        ? IncludedSettings.Contains(family)
            || !Array.Exists(ExcludedPrefixes, prefix => family.StartsWith(prefix, StringComparison.Ordinal))
        : keep.Any(pattern => NamePattern.Matches(pattern, family));
}
