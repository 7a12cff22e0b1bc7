namespace ClusterMonitor.Client.Configuration;

internal static class ThresholdSuggester
{
    /// <summary>Returns 90% or 95% for a ratio, and about twice the current value for other units.</summary>
    /// <param name="value">The current value, or NaN if it is unknown.</param>
    public static string Suggest(double value, string unit)
    {
        if (unit == "1")
        {
            return value < 0.85 ? "90%" : "95%";
        }

        var threshold = 2 * double.MaxNumber(value, 0);
        if (unit.StartsWith("By", StringComparison.Ordinal))
        {
            var (suffix, factor) = threshold < 1 << 30 ? ("MiB", 1 << 20) : ("GiB", 1 << 30);
            return Format(Math.Max(1, threshold / factor)) + suffix;
        }

        return double.IsNaN(value) ? "" : Format(threshold) + (unit == "s" ? "s" : "");
    }

    public static double RoundToTwoDigits(double value) =>
        double.Parse(value.ToString("0.0e0", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    private static string Format(double value) => RoundToTwoDigits(value).ToString("0.############", CultureInfo.InvariantCulture);
}
