namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>
/// OpenTelemetry's names where ours are older or shorter (opentelemetry.io/docs/specs/semconv/system/system-metrics). Stored names never
/// change, so they are translated on the way out.
/// </summary>
internal static class OtlpNames
{
    private static readonly Dictionary<string, string> s_metrics = new(StringComparer.Ordinal)
    {
        ["system.linux.memory.available"] = "system.memory.linux.available",
        ["system.linux.memory.shared"] = "system.memory.linux.shared",
        ["system.linux.memory.slab.usage"] = "system.memory.linux.slab.usage",
        ["system.network.dropped"] = "system.network.packet.dropped",
        ["system.network.packets"] = "system.network.packet.count",
        ["system.processes.count"] = "system.process.count",
        ["system.processes.created"] = "system.process.created",
    };

    /// <summary>Names of attributes, by the start of the metric's name. The first match counts.</summary>
    private static readonly (string Metrics, string Key, string Name)[] s_attributes =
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
        ("container.", "container", "container.name"),
        ("hw.", "sensor", "hw.id"),
        ("hw.", "device", "hw.id"),
        ("hw.", "type", "hw.type"),
        ("hw.", "state", "hw.state"),
    ];

    /// <summary>Attributes that are sent under a second name too. The first name stays, because existing queries use it.</summary>
    private static readonly (string Metrics, string Key, string Name)[] s_attributeAliases =
    [
        ("container.disk.io", "direction", "disk.io.direction"),
        ("hw.physical_disk.endurance_utilization", "state", "hw.physical_disk.state"),
        ("system.network.packets", "device", "system.device"),

        // Prometheus overwrites job and instance with service.name and service.instance.id. exported_ is its own prefix for scrapes.
        ("job.", "job", "job.name"),
        ("", "job", "exported_job"),
        ("", "instance", "exported_instance"),
    ];

    public static string OfMetric(string name) => s_metrics.GetValueOrDefault(name, name);

    /// <summary>A second name under which a metric is sent as a gauge, for existing queries; null: none.</summary>
    public static string? LegacyGaugeOf(string name) => name switch
    {
        "system.linux.memory.shared" => "system.memory.shared",

        // Prometheus appends _ratio to a gauge with the unit 1, but not to a sum: this keeps hw_status_ratio.
        "hw.status" => "hw.status.ratio",
        _ => null,
    };

    /// <summary>Whether the conventions define a metric that can fall as a sum, because its series may be added up.</summary>
    public static bool IsUpDownCounter(string name) => name.Split('.')[^1] is "usage" or "limit" or "count"
        || name is "hw.status" or "container.memory.working_set" or "system.memory.linux.available" or "system.memory.linux.shared";

    /// <summary>The second name of an attribute; null: none.</summary>
    public static string? AliasOfAttribute(string metric, string key) => Find(s_attributeAliases, metric, key);

    public static string OfAttribute(string metric, string key) => Find(s_attributes, metric, key) ?? key;

    /// <summary>One mode of a processor has another name.</summary>
    public static string OfValue(string attribute, string value) => (attribute, value) == ("cpu.mode", "irq") ? "interrupt" : value;

    private static string? Find((string Metrics, string Key, string Name)[] table, string metric, string key)
    {
        foreach (var (metrics, ours, name) in table)
        {
            if (ours == key && metric.StartsWith(metrics, StringComparison.Ordinal))
            {
                return name;
            }
        }

        return null;
    }
}
