namespace ClusterMonitor.Client.Formatting;

internal static class PanelUnits
{
    private static readonly string[] Prefixes = ["", "k", "M", "G", "T"];
    private static readonly string[] Names = ["percent", "bytes", "bytes/s", "seconds", "celsius"];

    /// <summary>Converts the name of a unit to UCUM. Any other text is shown after the number.</summary>
    public static string Parse(string name) => name switch
    {
        "percent" => "1",
        "bytes" => "By",
        "bytes/s" => "By/s",
        "seconds" => "s",
        "celsius" => "Cel",
        _ => name,
    };

    /// <summary>The inverse of <see cref="Parse"/>.</summary>
    public static string GetName(string unit) => Array.Find(Names, name => Parse(name) == unit) ?? unit;

    public static string Format(double value, string unit)
    {
        const double MaxDurationSeconds = 1e11;
        if (!double.IsFinite(value))
        {
            return double.IsNaN(value) ? "-" : value > 0 ? "+Inf" : "-Inf";
        }

        if (value < 0)
        {
            return $"-{Format(-value, unit)}";
        }

        if (unit is "1" or "By" or "By/s" or "Cel" || (unit == "s" && value is >= 60 and < MaxDurationSeconds))
        {
            return Quantity.Format(value, unit);
        }

        if (unit == "s" && value is > 0 and < 1)
        {
            return $"{FormatDigits(value * 1000)} ms";
        }

        var power = value < 10_000 ? 0 : Math.Min(Prefixes.Length - 1, (int)Math.Log10(value) / 3);
        return $"{FormatDigits(value / Math.Pow(1000, power))}{Prefixes[power]}{(unit is "" or ['/', ..] ? "" : " ")}{unit}";
    }

    private static string FormatDigits(double value) =>
        value.ToString(value is >= 100 and < 1e6 ? "0" : value is >= 0.1 and < 100 ? "0.##" : "G2", CultureInfo.InvariantCulture);
}
