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
    private const string SettingPrefix = "mysql_global_variables_";

    // Runtime internals and constant server settings often outnumber the other metrics and would displace them at the series limit.
    private static readonly string[] ExcludedPrefixes = ["go_", "erlang_", "promhttp_", SettingPrefix];

    // Common alerts and the dashboard in mysqld_exporter's mysqld-mixin use these settings.
    private static readonly string[] IncludedSettings =
    [
        "innodb_additional_mem_pool_size", "innodb_buffer_pool_size", "innodb_log_buffer_size", "key_buffer_size", "max_connections",
        "open_files_limit", "query_cache_size", "read_only", "table_definition_cache", "table_open_cache", "thread_cache_size",
        "tokudb_cache_size", "wsrep_desync",
    ];

    /// <summary>Gets the patterns for <see cref="LabelFilter"/>.</summary>
    public ImmutableArray<string> KeepLabels { get; init; } = [];

    public HistogramMode Histograms { get; init; }

    public bool HasPatterns => !keep.IsEmpty;

    public bool Includes(string family) => keep.IsEmpty
        ? (family.StartsWith(SettingPrefix, StringComparison.Ordinal) && IncludedSettings.Contains(family[SettingPrefix.Length..]))
            || !Array.Exists(ExcludedPrefixes, prefix => family.StartsWith(prefix, StringComparison.Ordinal))
        : keep.Any(pattern => NamePattern.Matches(pattern, family));
}
