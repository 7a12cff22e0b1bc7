namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Defines which values of the <c>state</c> attribute a built-in metric stands for when no state is specified. Rules, history queries,
/// summaries and live values all use this definition.
/// </summary>
public static class MetricStates
{
    /// <summary>The name of the CPU metric, which has series for the whole host and, with a <c>cpu</c> attribute, for each core.</summary>
    public const string CpuMetric = "system.cpu.utilization";

    /// <summary>The name of the state attribute.</summary>
    public const string Attribute = "state";

    /// <summary>Gets the CPU states that do not count as busy time.</summary>
    public static IReadOnlyList<string> IdleCpuStates { get; } = ["idle", "iowait"];

    /// <summary>Returns whether a metric is divided into states, of which the default states are summed.</summary>
    public static bool HasDefault(string metric) => GetFilter(metric) is not null;

    /// <summary>Returns false if a series is in a state that its metric does not include by default, such as idle or free.</summary>
    public static bool IsDefault(string metric, string? state) => state is null || (GetFilter(metric)?.Invoke(state) ?? true);

    /// <inheritdoc cref="IsDefault(string, string)"/>
    public static bool IsDefault(MetricDescriptor series) => IsDefault(series.Name, series.Attribute(Attribute));

    /// <summary>Returns whether a series is included if its metric is selected without any attributes.</summary>
    public static bool IsSelectedByName(MetricDescriptor series) =>
        IsDefault(series) && (series.Name != CpuMetric || series.Attribute("cpu") is null);

    private static Func<string, bool>? GetFilter(string metric) => metric switch
    {
        CpuMetric => static state => !IdleCpuStates.Contains(state),
        "system.memory.usage" or "system.memory.utilization" or "system.paging.usage" or "system.paging.utilization"
            or "system.filesystem.usage" or "system.filesystem.inodes.usage" => static state => state == "used",
        "apache.workers.count" => static state => state != "idle",
        "haproxy.backend.servers" => static state => state == "up",
        "system.linux.memory.slab.usage" or "postgresql.connections.count" or "nginx.connections.count"
            or "apache.connections.async" => static _ => true,
        _ => null,
    };
}
