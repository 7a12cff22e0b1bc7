namespace ClusterMonitor.Tui.Views.NodeDetails;

/// <summary>A line of the hardware table.</summary>
/// <param name="Readings">The formatted readings, such as <c>63% 4.66 GiB 61.5 W</c>.</param>
internal sealed record HardwareLine(string Name, string Readings, string State, int SeverityLevel)
{
    public static HardwareLine From(HardwareComponent component)
    {
        var readings = component.Readings
            .Select(reading => $"{Quantity.Format(reading.Value, reading.Unit)} {reading.ShortLabel}".TrimEnd());
        return new HardwareLine(component.Name, string.Join("  ", readings), component.State, component.SeverityLevel);
    }
}
