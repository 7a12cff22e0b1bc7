namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Describes which kinds of metrics a device reports.</summary>
internal static class DeviceCoverage
{
    private static readonly (string Name, Func<MetricDescriptor, bool> Matches)[] Categories =
    [
        ("ports", metric => metric.Name == "system.network.io"),
        ("CPU", metric => metric.Name == OidMapping.Cpu),
        ("memory", metric => metric.Name.StartsWith("system.memory.", StringComparison.Ordinal)),
        ("file systems", metric => metric.Name == OidMapping.Filesystem),
        ("temperature", metric => metric.Name == OidMapping.Temperature),
        ("health", metric => metric.Name is OidMapping.Status or PrinterMib.StatusMetric),
        ("battery", IsBatteryState),
    ];

    public static string Describe(IReadOnlyList<SnmpSeries> series, IReadOnlyList<string> sources)
    {
        var metrics = series.Where(s => s.Value != MetricValue.Missing).Select(s => s.Descriptor).ToList();
        var byPresence = Categories.ToLookup(category => metrics.Any(category.Matches), category => category.Name);
        var found = byPresence[true].ToList();
        if (metrics.Exists(metric => metric.Name == PrinterMib.SupplyLevelMetric))
        {
            found.Add("printer supplies");
        }

        return $"found: {Join(found)}; not found: {Join(byPresence[false])}; sources: {Join(sources)}";
    }

    /// <summary>Returns true if the description names a UPS but the series do not show whether it is on battery.</summary>
    public static bool IsUnmonitoredUps(string description, IReadOnlyList<SnmpSeries> series) =>
        description.Split([' ', '-', ',', '/']).Contains("UPS") && !series.Any(s => IsBatteryState(s.Descriptor));

    private static bool IsBatteryState(MetricDescriptor metric) =>
        metric.Name == OidMapping.Status && metric.Attribute("state") == "discharging";

    private static string Join(IEnumerable<string> names) => string.Join(", ", names.DefaultIfEmpty("none"));
}
