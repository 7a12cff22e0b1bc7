using ClusterMonitor.Client.Fleet;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Label">The words that follow the value, or an empty string.</param>
internal sealed record HardwareReadingDto(double Value, string Unit, string Label);

/// <param name="State">The state label, or null if the component does not report a state.</param>
/// <param name="Severity">From 0 (healthy) to 3 (failed).</param>
internal sealed record HardwareComponentDto(string Name, string? State, int Severity, IEnumerable<HardwareReadingDto> Readings)
{
    public static HardwareComponentDto From(HardwareComponent component) => new(
        component.Name,
        Json.NullIfEmpty(component.State),
        component.SeverityLevel,
        component.Readings.Select(reading => new HardwareReadingDto(reading.Value, reading.Unit, reading.Label)));
}
