namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Creates the note that tells viewers that an imported panel may show other values than it did in Grafana.</summary>
internal static class GrafanaDifferences
{
    private const int MaxListedFeatures = 3;

    /// <summary>The prefixes of the dropped features that do not change a value or its meaning. Any other feature is noted.</summary>
    private static readonly string[] PresentationFeatures =
    [
        "alerts", "axis m", "descriptions", "display names", "hidden queries", "links", "logarithmic axes", "metric names in legends",
        "minimum intervals", "overrides of appearance", "overrides of displayName", "overrides of links", "overrides of max",
        "overrides of min", "overrides of stacking", "overrides of thresholds", "overrides that add", "overrides that mirror",
        "series overrides", "stacking", "texts for missing values", "the instant option", "the links and thresholds", "the sort order",
        "the transformation renameByRegex", "the transformation sortBy", "thresholds", "units in bits", "variables in legends",
        "zeros in place of missing values",
    ];

    /// <summary>Returns the note for the dropped features of a panel, or an empty string if they affect only its presentation.</summary>
    public static string FormatNote(IEnumerable<string> dropped)
    {
        var features = dropped.Where(ChangesValues).Select(RemoveErrorText).Distinct().ToList();
        if (features.Count == 0)
        {
            return "";
        }

        var rest = features.Count > MaxListedFeatures ? $"; {features.Count - MaxListedFeatures} more" : "";
        return $"differs from Grafana: dropped {string.Join("; ", features.Take(MaxListedFeatures))}{rest}";
    }

    private static bool ChangesValues(string feature) =>
        !Array.Exists(PresentationFeatures, prefix => feature.StartsWith(prefix, StringComparison.Ordinal));

    private static string RemoveErrorText(string feature) =>
        feature.StartsWith("queries (", StringComparison.Ordinal) ? "queries that are not supported" : feature;
}
