using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Api.Boards.Explorer;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Api.Boards;

/// <summary>Finds likely mistakes in a valid board.</summary>
internal static class BoardWarnings
{
    private const string PercentName = "percent";

    private static readonly string[] LimitKeys = ["max", "warning", "critical"];

    /// <param name="reported">The names of the metrics that nodes report, or null if they are unknown.</param>
    public static IEnumerable<string> Find(string name, HoconObject body, IReadOnlySet<string>? reported)
    {
        var board = Board.Read(name, body);
        var samples = QueryTemplate.CreateSamples(board.Variables);
        foreach (var panel in board.Panels)
        {
            foreach (var (expression, _, unit) in panel.Queries)
            {
                foreach (var variable in samples.FindUnknownNames(expression))
                {
                    yield return $"the board has no variable {variable}";
                }

                foreach (var metric in GetMetrics(expression, samples).Where(metric => reported?.Contains(metric) == false))
                {
                    yield return $"no node reports the metric \"{FreeTextTruncator.Truncate(metric)}\"{FormatHint(metric, reported!)}";
                }

                if (unit == "%" && ExplorerQueryBuilder.FindSingleMetric(expression) is var (single, _)
                    && single.EndsWith("_ratio", StringComparison.Ordinal))
                {
                    yield return $"{single} is a ratio, so the unit % shows 50% as 0.5 %; use the unit {PercentName}";
                }
            }
        }
    }

    /// <exception cref="HoconException">A limit has another unit than its panel, or is a percentage above 1 without its sign.</exception>
    public static void RejectMisleadingLimits(Board board, ConfigBlock body)
    {
        foreach (var (panel, fields) in board.Panels.Zip(body.GetSections("panels")))
        {
            foreach (var key in LimitKeys.Where(fields.Contains))
            {
                var text = fields.GetString(key);
                if (panel.Unit == PanelUnits.Parse(PercentName) && double.TryParse(text, CultureInfo.InvariantCulture, out var value)
                    && value > 1)
                {
                    throw fields.CreateError(key, $"must include a unit, such as {text}%");
                }

                var panelUnit = panel.Unit == "By/s" ? "By" : panel.Unit;
                if (panelUnit is "1" or "By" or "s" && ThresholdParser.GetUnit(text) is { } unit && unit != panelUnit)
                {
                    var (name, example) = ThresholdParser.DescribeUnit(panelUnit);
                    throw fields.CreateError(key, $"must be {name} such as {example}, which is what the panel shows");
                }
            }
        }
    }

    /// <summary>Omits the names that depend on a variable.</summary>
    private static IEnumerable<string> GetMetrics(string expression, QueryTemplate samples)
    {
        try
        {
            return PromQLQuery.Parse(samples.Expand(expression)).GetSelectors(QueryRange.At(0)).SelectMany(selector => selector.Matchers)
                .Where(matcher => matcher is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })
                .Select(matcher => matcher.Value)
                .Where(metric => expression.Contains(metric, StringComparison.Ordinal));
        }
        catch (PromQLException)
        {
            // The panel shows the error.
            return [];
        }
    }

    private static string FormatHint(string metric, IEnumerable<string> reported) =>
        ExplorerCatalog.FindShorthand(metric) is { } shorthand
            ? $"; did you mean {shorthand.QueryName}?"
            : SpellingSuggester.FormatHint(metric, reported);
}
