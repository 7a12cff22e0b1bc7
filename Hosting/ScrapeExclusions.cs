namespace ClusterMonitor.Hosting;

/// <summary>The metric families that agents drop from a scrape unless <c>keep</c> selects them.</summary>
public static class ScrapeExclusions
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

    public static bool Contains(string family) =>
        Array.Exists(ExcludedPrefixes, prefix => family.StartsWith(prefix, StringComparison.Ordinal))
        && !(family.StartsWith(SettingPrefix, StringComparison.Ordinal) && IncludedSettings.Contains(family[SettingPrefix.Length..]));
}
