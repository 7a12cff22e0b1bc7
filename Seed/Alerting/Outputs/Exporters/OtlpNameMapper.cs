namespace ClusterMonitor.Seed.Alerting.Outputs.Exporters;

/// <summary>
/// Maps internal metric and attribute names to the OpenTelemetry semantic conventions
/// (opentelemetry.io/docs/specs/semconv/system/system-metrics). Stored names never change, so they are translated on export.
/// </summary>
internal static class OtlpNameMapper
{
    private static readonly Dictionary<string, string> MetricNames = new(StringComparer.Ordinal)
    {
        ["system.linux.memory.available"] = "system.memory.linux.available",
        ["system.linux.memory.shared"] = "system.memory.linux.shared",
        ["system.linux.memory.slab.usage"] = "system.memory.linux.slab.usage",
        ["system.network.dropped"] = "system.network.packet.dropped",
        ["system.network.packets"] = "system.network.packet.count",
        ["system.processes.count"] = "system.process.count",
        ["system.processes.created"] = "system.process.created",
    };

    /// <summary>Attribute name mappings by metric name prefix. The first match wins.</summary>
    private static readonly (string Metrics, string Key, string Name)[] AttributeNames =
    [
        ("system.cpu.", "state", "cpu.mode"),
        ("system.cpu.", "cpu", "cpu.logical_number"),
        ("system.memory.", "state", "system.memory.state"),
        ("system.linux.memory.slab.", "state", "system.memory.linux.slab.state"),
        ("system.paging.faults", "type", "system.paging.fault.type"),
        ("system.paging.", "state", "system.paging.state"),
        ("system.paging.", "direction", "system.paging.direction"),
        ("system.filesystem.", "state", "system.filesystem.state"),
        ("system.filesystem.", "mountpoint", "system.filesystem.mountpoint"),
        ("system.filesystem.", "type", "system.filesystem.type"),
        ("system.disk.", "direction", "disk.io.direction"),
        ("system.network.", "device", "network.interface.name"),
        ("system.network.", "direction", "network.io.direction"),
        ("system.", "device", "system.device"),
        ("container.network.", "direction", "network.io.direction"),
        ("container.", "container", "container.name"),
        ("hw.", "sensor", "hw.id"),
        ("hw.", "device", "hw.id"),
        ("hw.", "type", "hw.type"),
        ("hw.", "state", "hw.state"),
    ];

    /// <summary>
    /// Attributes that are also exported under an alias. The original name is kept for compatibility with existing queries.
    /// </summary>
    private static readonly (string Metrics, string Key, string Name)[] AttributeAliases =
    [
        ("container.disk.io", "direction", "disk.io.direction"),
        ("hw.physical_disk.endurance_utilization", "state", "hw.physical_disk.state"),
        ("system.network.packets", "device", "system.device"),

        // Prometheus overwrites the job and instance labels with service.name and service.instance.id. When scraping, it resolves such
        // conflicts by adding the exported_ prefix.
        ("job.", "job", "job.name"),
        ("", "job", "exported_job"),
        ("", "instance", "exported_instance"),
    ];

    public static string MapMetricName(string name) => MetricNames.GetValueOrDefault(name, name);

    /// <summary>
    /// Returns the name under which a metric is also exported as a gauge for backward compatibility, or null if there is none.
    /// </summary>
    public static string? GetLegacyGaugeName(string name) => name switch
    {
        "system.linux.memory.shared" => "system.memory.shared",

        // Prometheus appends _ratio to gauges with unit 1, but not to sums. This alias keeps the hw_status_ratio metric available.
        "hw.status" => "hw.status.ratio",
        _ => null,
    };

    /// <summary>
    /// Returns true if the semantic conventions define the metric as an UpDownCounter (a non-monotonic sum). The series of such a metric
    /// are additive.
    /// </summary>
    public static bool IsUpDownCounter(string name) => name.Split('.')[^1] is "usage" or "limit" or "count"
        || name is "hw.status" or "container.memory.working_set" or "system.memory.linux.available" or "system.memory.linux.shared";

    /// <summary>Returns the alias of an attribute, or null if there is none.</summary>
    public static string? GetAttributeAlias(string metric, string key) => FindMapping(AttributeAliases, metric, key);

    public static string MapAttributeName(string metric, string key) => FindMapping(AttributeNames, metric, key) ?? key;

    /// <summary>Maps the CPU mode <c>irq</c> to its name in the semantic conventions. Other values are returned unchanged.</summary>
    public static string MapAttributeValue(string attribute, string value) =>
        (attribute, value) == ("cpu.mode", "irq") ? "interrupt" : value;

    private static string? FindMapping((string Metrics, string Key, string Name)[] table, string metric, string key)
    {
        foreach (var (metricPrefix, sourceKey, name) in table)
        {
            if (sourceKey == key && metric.StartsWith(metricPrefix, StringComparison.Ordinal))
            {
                return name;
            }
        }

        return null;
    }
}
