namespace ClusterMonitor.Tui.State;

/// <summary>A hardware component such as a RAID array, fan or GPU.</summary>
/// <param name="Name">The type and device name, such as <c>raid md0</c>.</param>
/// <param name="Readings">The formatted readings, such as <c>63% 4.66 GiB 61.5 W</c>.</param>
/// <param name="State">The state label, or an empty string if the state is unknown.</param>
/// <param name="SeverityLevel">The severity, from 0 (healthy) to 3 (failed).</param>
internal sealed record HardwareComponent(string Name, string Readings, string State, int SeverityLevel)
{
    // The hw.status states that are displayed, in descending order of severity.
    private static readonly (string State, string Label, int Severity)[] ReportedStates =
    [
        ("failed", "failed", 3), ("filesystem_error", "failing", 3), ("full", "full", 3),
        ("degraded", "degraded", 2), ("low", "low battery", 2), ("discharging", "on battery", 1),
        ("uncorrectable", "uncorrectable errors", 3), ("overheated", "overheated", 3), ("corrupted", "corrupted", 2),
        ("errors", "errors", 2), ("down", "down", 2), ("no_lacp_partner", "no LACP partner", 2), ("slow", "slow", 2),
        ("rebuilding", "rebuilding", 2), ("unknown", "unknown", 1),
        ("no_toner", "no toner", 2), ("jammed", "paper jam", 2), ("service_requested", "needs service", 2), ("no_paper", "no paper", 1),
        ("door_open", "door open", 1), ("low_toner", "low toner", 1), ("disconnected", "unplugged", 0),
    ];

    /// <summary>Returns all hardware components of a node, failed components first.</summary>
    public static IReadOnlyList<HardwareComponent> FromMetrics(IEnumerable<(MetricDescriptorProto Metric, double Value)> metrics) =>
    [
        .. metrics
            .Where(m => m.Metric.Name.StartsWith("hw.", StringComparison.Ordinal) && m.Metric.Name != "hw.temperature")
            .Where(m => !m.Metric.Name.StartsWith("hw.network.", StringComparison.Ordinal))
            .GroupBy(m => (Type: GetComponentType(m.Metric), Device: GetAttribute(m.Metric, "device") ?? ""))
            .Select(part => Create(part.Key.Type, part.Key.Device, [.. part]))
            .OrderByDescending(p => p.SeverityLevel)
            .ThenBy(p => p.Name, StringComparer.Ordinal),
    ];

    private static HardwareComponent Create(string type, string device, List<(MetricDescriptorProto Metric, double Value)> values)
    {
        string[] readings =
        [
            FormatReading("hw.gpu.utilization", "1"),
            FormatReading("hw.gpu.memory.usage", "By"),
            FormatReading("hw.power", "W"),
            FormatReading("hw.fan.speed", "rpm"),
            FormatReading("hw.battery.charge", "1"),
            FormatReading("hw.battery.time_left", "s", " remaining"),
            FormatReading("hw.ups.utilization", "1", " load"),
            FormatReading("hw.physical_disk.endurance_utilization", "1", " life"),
            FormatReading("hw.pool.utilization", "1", " used"),
            FormatReading("hw.printer.supply.level", "1"),
            .. values.Where(v => v.Metric.Name == "hw.thin_pool.utilization" && !double.IsNaN(v.Value))
                .Select(v => $"{Quantity.Say(v.Value, "1")} {GetAttribute(v.Metric, "resource")}"),
        ];
        var states = values.Where(v => v.Metric.Name is "hw.status" or "hw.printer.status").ToList();
        var (_, label, severityLevel) = Array.Find(
            ReportedStates, s => states.Exists(v => v.Value > 0 && GetAttribute(v.Metric, "state") == s.State));
        var isSuspended = type == "gpu" && double.IsNaN(GetValue("hw.gpu.utilization"));
        label ??= isSuspended ? "suspended" : states.Exists(v => !double.IsNaN(v.Value)) ? "ok" : "";
        var title = type == device || type == "printer" ? device : $"{type} {device}";
        return new HardwareComponent(title, string.Join("  ", readings.Where(f => f.Length > 0)), label, severityLevel);

        double GetValue(string name) => values.Where(v => v.Metric.Name == name).Select(v => v.Value).DefaultIfEmpty(double.NaN).First();

        string FormatReading(string name, string unit, string suffix = "") =>
            GetValue(name) is var value && double.IsNaN(value) ? "" : Quantity.Say(value, unit) + suffix;
    }

    private static string GetComponentType(MetricDescriptorProto metric) => GetAttribute(metric, "type")
        ?? (metric.Name.StartsWith("hw.physical_disk.", StringComparison.Ordinal) ? "disk" : metric.Name.Split('.')[1]);

    private static string? GetAttribute(MetricDescriptorProto metric, string key) =>
        metric.Attributes.FirstOrDefault(a => a.Key == key)?.Value;
}
