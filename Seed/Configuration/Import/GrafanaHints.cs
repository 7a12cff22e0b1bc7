namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Suggests a workaround for each dashboard feature that an import drops.</summary>
internal static class GrafanaHints
{
    private const string NoEquivalent = "if you need this, use Grafana with the seed as its data source";

    /// <summary>The first entry with a prefix that matches the description of the feature applies.</summary>
    private static readonly (string Hint, string[] Prefixes)[] Hints =
    [
        ("no action is needed, because the values are the same",
        [
            "descriptions", "stacking", "hidden queries", "panels without a query", "axis minimums", "logarithmic axes",
            "overrides of appearance", "overrides of stacking", "overrides of min", "the descending order",
        ]),
        ("export the dashboard for sharing externally", ["library panels"]),
        ("negate the query to mirror it", ["overrides that mirror"]),
        ("exclude the series in the query", ["overrides that hide"]),
        ("move the queries to a separate panel", ["overrides that add", "series overrides", "queries beyond"]),
        ("add an equivalent PromQL query to the board", ["queries ("]),
        ("to show bits, remove the division from the query and change \"unit\"", ["units in bits"]),
        ("set \"unit\" in the panel", ["unit overrides", "the unit", "overrides of unit", "prefixes and suffixes"]),
        ("set \"max\" in a chart or bar panel", ["axis maximums", "overrides of max"]),
        ("set \"warning\" and \"critical\" in a chart, value or bar panel", ["thresholds", "overrides of thresholds"]),
        ("set \"legend\" in the panel", ["display names", "overrides of displayName", "metric names in legends", "variables in legends"]),
        ("compute the value over [$__range] in the query", ["the calculation", "the zeros that"]),
        ("use a total over [$__range] in the query and remove \"reduce\"", ["Grafana's step"]),
        ("select that range on the board", ["the dashboard's time range"]),
        ("use a fixed range or offset in the query", ["Grafana's interval", "minimum intervals", "time overrides"]),
        ("change the type of the panel", ["the earlier values", "the instant option", "names that are shown", "the choice of the field"]),
        ("chart percentiles with histogram_quantile instead", ["heatmap panels", "the heatmap format"]),
        (NoEquivalent, ["the transformation sortBy"]),
        ("compute the result in the query", ["the transformation", "inner joins", "scaling to 100%", "zeros in place"]),
        ("select each value of the variable, or copy the panel", ["repetition"]),
        ("use =~ in the queries and set \"multiple\" in the variable", ["several values"]),
        ("replace the variable in the query", ["the variable "]),
        ("set \"from\" or \"values\" in the variable",
        [
            "the series filter", "the regex of", "the query of", "the custom All", "the automatic value", "variables in the values",
            "recording rules in variables",
        ]),
        ("add a query rule for each alert", ["alerts"]),
    ];

    public static string Get(string feature)
    {
        foreach (var (hint, prefixes) in Hints)
        {
            if (Array.Exists(prefixes, prefix => feature.StartsWith(prefix, StringComparison.Ordinal)))
            {
                return hint;
            }
        }

        return NoEquivalent;
    }
}
