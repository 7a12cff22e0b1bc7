namespace ClusterMonitor.Client.Configuration;

/// <summary>The initial values of a rule on a metric, which the dashboard and the web UI share. Unused values are empty.</summary>
internal sealed record RuleSuggestion(string Above, string Average, string For)
{
    /// <summary>Long enough that a short peak raises no alert.</summary>
    public const string Duration = "5m";

    /// <summary>Leaves room for a suffix such as "-999" if the name is in use.</summary>
    private const int MaxNameLength = 59;

    /// <param name="value">The current value, or NaN if it is unknown.</param>
    public static RuleSuggestion Create(string metric, double value, string unit) =>
        KnownMetric.All.GetValueOrDefault(metric) is { IsFlag: true }
            ? new("0", "", Duration)
            : new(SuggestThreshold(value, unit), Duration, "");

    public static double RoundToTwoDigits(double value) =>
        double.Parse(value.ToString("0.0e0", CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    /// <summary>Returns a name such as <c>cpu-above-90</c>, or an empty string if there is no subject.</summary>
    /// <param name="type">The key of a type in <see cref="RuleCatalog"/>.</param>
    /// <param name="subject">The value of that key.</param>
    /// <param name="title">The title of the chart or template that a query comes from. May be empty.</param>
    public static string SuggestName(string type, string subject, string comparison, string threshold, string title)
    {
        var words = subject.Length == 0 ? "" : type switch
        {
            "metric" => $"{subject.Split('{')[0].Replace("system.", "", StringComparison.Ordinal)} {comparison} {threshold}",
            "query" => title.Length > 0 ? title : "query",
            _ => $"{type} {subject}",
        };
        return EntryName.FromTitle(words, MaxNameLength, punctuation: "_");
    }

    /// <summary>Returns 90% for a ratio, and otherwise about twice the value. A sum of ratios can exceed 100%.</summary>
    /// <param name="value">The current or highest value, or NaN if it is unknown.</param>
    public static string SuggestThreshold(double value, string unit)
    {
        var threshold = 2 * double.MaxNumber(value, 0);
        if (unit == "1")
        {
            return value > 1 ? $"{Format(100 * threshold)}%" : "90%";
        }

        if (unit.StartsWith("By", StringComparison.Ordinal))
        {
            var (suffix, factor) = threshold < 1 << 30 ? ("MiB", 1 << 20) : ("GiB", 1 << 30);
            return Format(Math.Max(1, threshold / factor)) + suffix;
        }

        return double.IsNaN(value) ? "" : Format(threshold) + (unit == "s" ? "s" : "");
    }

    private static string Format(double value) => RoundToTwoDigits(value).ToString("0.############", CultureInfo.InvariantCulture);
}
