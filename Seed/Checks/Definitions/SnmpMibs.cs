namespace ClusterMonitor.Seed.Checks.Definitions;

internal static class SnmpMibs
{
    /// <summary>Gets the name prefixes of the metrics that agents read from each supported MIB.</summary>
    public static IReadOnlyDictionary<string, string[]> MetricPrefixes { get; } = new Dictionary<string, string[]>(StringComparer.Ordinal)
    {
        ["IF-MIB"] = ["system.network.", "hw.network."],
        ["HOST-RESOURCES-MIB"] = ["system.cpu.", "system.memory.", "system.paging.", "system.filesystem."],
        ["UPS-MIB"] = ["hw.battery.", "hw.ups.", "hw.status"],
        ["Printer-MIB"] = ["hw.printer."],
    };
}
