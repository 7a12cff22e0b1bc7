namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Formats configured values. Unlike <see cref="Quantity"/>, it does not round them.</summary>
internal static class ExactQuantity
{
    private static readonly (string Name, double Bytes)[] SizeUnits =
    [
        ("TiB", 1L << 40), ("TB", 1e12), ("GiB", 1 << 30), ("GB", 1e9), ("MiB", 1 << 20), ("MB", 1e6), ("KiB", 1 << 10), ("kB", 1e3),
    ];

    /// <param name="unit">A UCUM unit, where <c>1</c> is a ratio.</param>
    public static string Format(double value, string unit) => unit switch
    {
        "1" => $"{FormatNumber(value * 100)}%",
        "s" when value is > 0 and < int.MaxValue && double.IsInteger(value * 1000) => FormatDuration((long)(value * 1000)),
        "By" => FormatSize(value),
        "By/s" => $"{FormatSize(value)}/s",
        "Cel" => $"{FormatNumber(value)} °C",
        "s" or "W" or "rpm" => $"{FormatNumber(value)} {unit}",
        [.., '/', 's'] => $"{FormatNumber(value)}/s",
        _ => FormatNumber(value),
    };

    public static string FormatDuration(long ms) => ms switch
    {
        > TimeSpan.MillisecondsPerDay when ms % TimeSpan.MillisecondsPerDay == 0 => $"{ms / TimeSpan.MillisecondsPerDay} days",
        > 0 when ms % TimeSpan.MillisecondsPerHour == 0 => $"{ms / TimeSpan.MillisecondsPerHour} h",
        > 0 when ms % TimeSpan.MillisecondsPerMinute == 0 => $"{ms / TimeSpan.MillisecondsPerMinute} min",
        > 0 and < 1000 => $"{ms} ms",
        _ => $"{FormatNumber(ms / 1000.0)} s",
    };

    /// <summary>Uses the largest unit in which the value has at most one decimal place.</summary>
    private static string FormatSize(double bytes)
    {
        var (name, size) = SizeUnits.FirstOrDefault(unit => bytes >= unit.Bytes && double.IsInteger(bytes * 10 / unit.Bytes), ("B", 1));
        return $"{FormatNumber(bytes / size)} {name}";
    }

    private static string FormatNumber(double value) => value.ToString("#,0.############", CultureInfo.InvariantCulture);
}
