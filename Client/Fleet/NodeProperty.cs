namespace ClusterMonitor.Client.Fleet;

/// <summary>A property of a node that lists show on request and that filters can select by.</summary>
/// <param name="Key">The name of the column and of the filter field.</param>
/// <param name="GetText">Returns the text to display, or an empty string if the value is unknown.</param>
/// <param name="GetNumber">Returns the value to sort and compare by, or NaN if it is unknown. Null for text.</param>
internal sealed record NodeProperty(string Key, Func<FleetRow, string> GetText, Func<FleetRow, double>? GetNumber = null)
{
    public static NodeProperty Os { get; } = new("os", static row => row.Identity.Os);

    public static NodeProperty Kernel { get; } = new("kernel", static row => row.Identity.Kernel);

    public static NodeProperty Cores { get; } = CreateNumber("cores", "", static row => ToKnown(row.Identity.Cores));

    /// <summary>Gets the size of the memory. The names <c>mem</c> and <c>memory</c> refer to its utilization.</summary>
    public static NodeProperty Ram { get; } = CreateNumber("ram", "By", static row => ToKnown(row.Identity.MemoryBytes));

    public static NodeProperty Updates { get; } = CreateNumber("updates", "", static row => row.GetValue(UpdatesColumn));

    public static NodeProperty Reboot { get; } = new(
        "reboot",
        static row => row.IsRebootRequired switch { true => "yes", false => "no", null => "" },
        static row => row.IsRebootRequired switch { true => 1, false => 0, null => double.NaN });

    /// <summary>Gets the time in seconds until the first file system is forecast to be full.</summary>
    public static NodeProperty Full { get; } =
        new("full", static row => FormatTimeToFull(row.SecondsToDiskFull), static row => row.SecondsToDiskFull) { Heading = "FULL IN" };

    public static IReadOnlyList<NodeProperty> All { get; } = [Os, Kernel, Cores, Ram, Updates, Reboot, Full];

    public string Heading { get; private init; } = Key.ToUpperInvariant();

    private static SummaryColumn UpdatesColumn => field ??= SummaryColumn.Find("updates")!;

    public static NodeProperty? Find(string key) => All.FirstOrDefault(p => p.Key.Equals(key, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the text for a table cell, which is a dash if the value is unknown.</summary>
    public string Format(FleetRow row) => GetText(row) is { Length: > 0 } text ? text : "-";

    private static NodeProperty CreateNumber(string key, string unit, Func<FleetRow, double> getNumber) =>
        new(key, row => getNumber(row) is var value and not double.NaN ? Quantity.Format(value, unit) : "", getNumber);

    private static string FormatTimeToFull(double seconds) => seconds switch
    {
        double.NaN => "",
        0 => "now",
        _ => Durations.Format((long)(seconds * 1000)),
    };

    /// <summary>A node without host metrics reports a size of 0.</summary>
    private static double ToKnown(long size) => size > 0 ? size : double.NaN;
}
