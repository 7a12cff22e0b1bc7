namespace ClusterMonitor.Seed.PromQL;

/// <summary>Converts numbers to and from the text that Prometheus uses in label values.</summary>
internal static class NumberText
{
    /// <summary>Returns the shortest text that identifies the value, without an exponent.</summary>
    public static string Format(double value)
    {
        if (!double.IsFinite(value))
        {
            return double.IsNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
        }

        var text = value.ToString("R", CultureInfo.InvariantCulture);
        if (text.Split('E') is not [var mantissa, var power])
        {
            return text;
        }

        var digits = mantissa.TrimStart('-').Replace(".", "", StringComparison.Ordinal);
        var exponent = int.Parse(power, CultureInfo.InvariantCulture);
        return (value < 0 ? "-" : "") + (exponent < 0 ? $"0.{new string('0', -exponent - 1)}{digits}"
            : digits.Length > exponent + 1 ? digits.Insert(exponent + 1, ".")
            : digits.PadRight(exponent + 1, '0'));
    }

    public static bool TryParse(string text, out double value)
    {
        var isInfinite = text.TrimStart('+', '-').Equals("inf", StringComparison.OrdinalIgnoreCase);
        value = text.StartsWith('-') ? double.NegativeInfinity : double.PositiveInfinity;
        return isInfinite || double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value);
    }
}
