using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Assigns the unit overrides of a panel to its queries. <see cref="GrafanaTable"/> handles those of tables.</summary>
internal static partial class GrafanaUnitOverrides
{
    /// <summary>Bounds the cost of matching, because each override is tested against each query.</summary>
    private const int MaxOverrides = 100;

    /// <summary>Groups the queries of a panel by the ID of their unit. The last matching override takes precedence.</summary>
    /// <param name="isComplete">False if an override may select series by their label values, which are not known yet.</param>
    public static List<IGrouping<string, JsonElement>> GroupTargets(JsonElement panel, out bool isComplete)
    {
        var targets = GrafanaPanel.GetTargets(panel);
        var units = Enumerable.Repeat(GrafanaPanel.GetUnitId(panel), targets.Count).ToArray();
        var overrides = GrafanaPanel.FindType(panel) == BoardFormat.Table ? [] : GetOverrides(panel).ToList();
        isComplete = overrides.Count <= MaxOverrides;
        foreach (var (matcher, options, unit) in overrides.Take(MaxOverrides))
        {
            var isMatch = CreatePredicate(matcher, options);
            var matches = targets.Index().Where(target => isMatch(target.Item)).ToList();
            isComplete &= matches.Count > 0;
            foreach (var (index, _) in matches)
            {
                units[index] = unit;
            }
        }

        return [.. targets.Index().GroupBy(target => units[target.Index], target => target.Item)];
    }

    private static IEnumerable<(string Matcher, JsonElement Options, string Unit)> GetOverrides(JsonElement panel)
    {
        foreach (var item in panel.At("seriesOverrides").Items().Where(item => item.At("yaxis").Number() == 2))
        {
            var unit = panel.At("yaxes").Items().ElementAtOrDefault(1).At("format").Text();
            yield return (item.At("alias").Text().StartsWith('/') ? "byRegexp" : "byName", item.At("alias"), unit);
        }

        foreach (var item in panel.At("fieldConfig", "overrides").Items())
        {
            foreach (var property in item.At("properties").Items().Where(property => property.At("id").Text() == "unit"))
            {
                yield return (item.At("matcher", "id").Text(), item.At("matcher", "options"), property.At("value").Text());
            }
        }
    }

    private static Func<JsonElement, bool> CreatePredicate(string matcher, JsonElement options) => matcher switch
    {
        "byFrameRefID" => target => target.At("refId").Text() == options.Text(),
        "byName" => target => GetLegend(target) == options.Text(),
        "byType" => _ => options.Text() == "number",
        "byRegexp" when ParsePattern(options.Text()) is { } isMatch => target => isMatch(GetLegend(target)),
        _ => _ => false,
    };

    /// <summary>A pattern without slashes must match the whole name. Returns null if the syntax is not supported.</summary>
    private static Func<string, bool>? ParsePattern(string pattern)
    {
        if (pattern.StartsWith('/') && pattern.LastIndexOf('/') is > 0 and var end)
        {
            pattern = $".*(?{(pattern.AsSpan(end).Contains('i') ? "i" : "")}:{pattern[1..end]}).*";
        }

        try
        {
            return Re2Pattern.CreatePredicate(pattern).IsMatch;
        }
        catch (PromQLException)
        {
            return null;
        }
    }

    /// <summary>Masks the label names, so that a pattern matches only the text that all series of the query share.</summary>
    private static string GetLegend(JsonElement target) => Placeholder().Replace(target.At("legendFormat").Text(), "\uFFFD");

    [GeneratedRegex(@"\{\{\s*\w+\s*\}\}|\A__auto\z")]
    private static partial Regex Placeholder();
}
