namespace ClusterMonitor.Client.Fleet;

/// <param name="Label">The words that follow the value, or an empty string.</param>
/// <param name="ShortLabel">The label for narrow tables.</param>
internal sealed record HardwareReading(double Value, string Unit, string Label, string ShortLabel);

/// <summary>A hardware component such as a RAID array, fan or GPU.</summary>
/// <param name="Name">The type and device name, such as <c>raid md0</c>.</param>
/// <param name="State">The state label, or an empty string if the component does not report a state.</param>
/// <param name="SeverityLevel">The severity, from 0 (healthy) to 3 (failed).</param>
internal sealed record HardwareComponent(string Name, IReadOnlyList<HardwareReading> Readings, string State, int SeverityLevel)
{
    /// <summary>The metrics that are shown as readings, in display order.</summary>
    private static readonly (string Metric, string Unit, string Label, string ShortLabel)[] ReadingMetrics =
    [
        ("hw.gpu.utilization", "1", "", ""),
        ("hw.gpu.memory.usage", "By", "memory", ""),
        ("hw.power", "W", "", ""),
        ("hw.fan.speed", "rpm", "", ""),
        ("hw.battery.charge", "1", "", ""),
        ("hw.battery.time_left", "s", "remaining", "remaining"),
        ("hw.ups.utilization", "1", "load", "load"),
        ("hw.physical_disk.endurance_utilization", "1", "life remaining", "life"),
        ("hw.pool.utilization", "1", "used", "used"),
        ("hw.printer.supply.level", "1", "remaining", ""),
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
            .ThenBy(p => p.Name, NaturalOrder.Comparer),
    ];

    private static HardwareComponent Create(string type, string device, List<(MetricDescriptorProto Metric, double Value)> values)
    {
        var states = values.Where(v => v.Metric.Name is "hw.status" or "hw.printer.status").ToList();
        var isSuspended = values.Exists(v => v.Metric.Name == "hw.gpu.utilization" && double.IsNaN(v.Value));
        var (label, severityLevel) = GetStatus(states.ConvertAll(v => (GetAttribute(v.Metric, "state") ?? "", v.Value)), isSuspended);
        var title = type == device || type == "printer" ? device : $"{type} {device}";
        return new HardwareComponent(title, GetReadings(values.FindAll(v => double.IsFinite(v.Value))), label, severityLevel);
    }

    private static List<HardwareReading> GetReadings(List<(MetricDescriptorProto Metric, double Value)> values)
    {
        var readings = new List<HardwareReading>();
        foreach (var (name, unit, label, shortLabel) in ReadingMetrics)
        {
            var index = values.FindIndex(v => v.Metric.Name == name);
            if (index >= 0)
            {
                readings.Add(new HardwareReading(values[index].Value, unit, label, shortLabel));
            }
        }

        foreach (var (metric, value) in values.Where(v => v.Metric.Name == "hw.thin_pool.utilization"))
        {
            var resource = GetAttribute(metric, "resource") ?? "";
            readings.Add(new HardwareReading(value, "1", resource, resource));
        }

        return readings;
    }

    private static (string Label, int Severity) GetStatus(List<(string State, double Value)> states, bool isSuspended)
    {
        var active = states.Where(s => s.Value > 0).Select(s => s.State).ToList();
        foreach (var (state, label, _, severity) in HardwareStates.All)
        {
            if (active.Contains(state))
            {
                return (label, severity);
            }
        }

        // A newer agent can report a state that is not listed.
        if (active.Count > 0)
        {
            return (active[0].Replace('_', ' '), 2);
        }

        if (isSuspended)
        {
            return ("suspended", 0);
        }

        if (states.Count == 0)
        {
            return ("", 0);
        }

        // Other states can lack a value permanently, for example if an older kernel has no btrfs error counters.
        var isUnknown = states.TrueForAll(s => double.IsNaN(s.Value))
            || states.Exists(s => s.State is "degraded" or "failed" or "stalled" && double.IsNaN(s.Value));
        return isUnknown ? ("unknown", 1) : ("ok", 0);
    }

    private static string GetComponentType(MetricDescriptorProto metric) => GetAttribute(metric, "type")
        ?? (metric.Name.StartsWith("hw.physical_disk.", StringComparison.Ordinal) ? "disk" : metric.Name.Split('.')[1]);

    private static string? GetAttribute(MetricDescriptorProto metric, string key) =>
        metric.Attributes.FirstOrDefault(a => a.Key == key)?.Value;
}
