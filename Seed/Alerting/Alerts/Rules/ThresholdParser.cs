namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Parses rule thresholds written as numbers, percentages, sizes or durations.</summary>
internal static class ThresholdParser
{
    public const string FormatHint = "a number, a percentage such as 90%, a size such as 10GiB, or a duration such as 500ms";

    /// <summary>Parses a threshold into its base unit, which is a ratio, bytes or seconds.</summary>
    public static bool TryParse(string text, out double value)
    {
        text = text.Trim();
        if (text.EndsWith('%') && TryParseNumber(text[..^1].TrimEnd(), out value))
        {
            value /= 100;
            return true;
        }

        if (TryParseNumber(text, out value))
        {
            return true;
        }

        if (text.EndsWith('B') && HoconUnits.TrySize(text, out var bytes))
        {
            value = bytes;
            return true;
        }

        // A clock offset can be negative.
        var isNegative = text.StartsWith('-');
        if (HoconUnits.TryDuration(isNegative ? text[1..] : text, out var duration) && duration >= TimeSpan.Zero)
        {
            value = isNegative ? -duration.TotalSeconds : duration.TotalSeconds;
            return true;
        }

        return false;
    }

    /// <summary>
    /// Returns the unit of a threshold (<c>1</c> for a ratio, <c>By</c> or <c>s</c>), or null for a plain number, which is valid for any
    /// unit.
    /// </summary>
    public static string? GetUnit(string text)
    {
        text = text.Trim();
        return text switch
        {
            _ when TryParseNumber(text, out _) => null,
            [.., '%'] => "1",
            [.., 'B'] => "By",
            _ => "s",
        };
    }

    public static (string Name, string Example) DescribeUnit(string unit) => unit switch
    {
        "1" => ("a percentage", "90%"),
        "By" => ("a size", "500MiB"),
        "s" => ("a duration", "500ms"),
        "Cel" => ("a temperature", "80"),
        _ => ("a count", "100"),
    };

    private static bool TryParseNumber(string text, out double value) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value) && double.IsFinite(value);
}
