namespace ClusterMonitor.Seed.Alerts.Rules;

/// <summary>Numbers as people write them in rules.</summary>
internal static class ThresholdParser
{
    public const string Hint = "a number, a share such as 90%, a size such as 10GiB, or a time such as 500ms";

    /// <summary>A number in the metric's own unit: shares of 1, bytes, seconds.</summary>
    public static bool TryParse(string text, out double value)
    {
        text = text.Trim();
        if (text.EndsWith('%') && TryNumber(text[..^1].TrimEnd(), out value))
        {
            value /= 100;
            return true;
        }

        if (TryNumber(text, out value))
        {
            return true;
        }

        if (text.EndsWith('B') && HoconUnits.TrySize(text, out var bytes))
        {
            value = bytes;
            return true;
        }

        if (HoconUnits.TryDuration(text, out var time) && time >= TimeSpan.Zero)
        {
            value = time.TotalSeconds;
            return true;
        }

        return false;
    }

    /// <summary>
    /// The unit that a limit is written in: <c>1</c> for a share, <c>By</c> or <c>s</c>; null for a plain number, which fits any.
    /// </summary>
    public static string? UnitOf(string text)
    {
        text = text.Trim();
        return text switch
        {
            _ when TryNumber(text, out _) => null,
            [.., '%'] => "1",
            [.., 'B'] => "By",
            _ => "s",
        };
    }

    public static (string Name, string Example) Explain(string unit) => unit switch
    {
        "1" => ("a share", "90%"),
        "By" => ("a size", "500MiB"),
        "s" => ("a time", "500ms"),
        "Cel" => ("a temperature", "a plain number"),
        _ => ("a count", "a plain number"),
    };

    private static bool TryNumber(string text, out double value) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value) && double.IsFinite(value);
}
