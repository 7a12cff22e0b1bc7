using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Finds the programs that a rule names, which agents follow even if they are not among the main programs.</summary>
internal static partial class RulePrograms
{
    /// <summary>Returns names and wildcard patterns. A pattern that matches every program names none.</summary>
    public static IEnumerable<string> Find(Condition condition) =>
        GetPatterns(condition).Where(pattern => pattern.Trim('*', '?').Length > 0);

    private static IEnumerable<string> GetPatterns(Condition condition) => condition switch
    {
        SeriesCondition series when ProgramMetrics.IsProgramMetric(series.Metric) =>
            series.Attributes.Find(ProgramMetrics.Attribute)?.Included ?? [],
        QueryCondition query => query.Selectors
            .Where(selector => ProgramMetrics.IsProgramMetric(selector.MetricName?.Replace('_', '.') ?? ""))
            .SelectMany(selector => selector.Matchers)
            .Where(matcher => matcher.Name == ProgramMetrics.Attribute)
            .SelectMany(GetPatterns),
        _ => [],
    };

    private static IEnumerable<string> GetPatterns(LabelMatcher matcher) => matcher.Operator switch
    {
        MatchOperator.Equal => [matcher.Value],
        MatchOperator.Regex when SimpleAlternatives().IsMatch(matcher.Value) => matcher.Value.Trim('(', ')').Split('|').Select(ToPattern),
        _ => [],
    };

    private static string ToPattern(string expression) => RegexToken().Replace(expression, token => token.Value switch
    {
        ".*" => "*",
        ".+" => "?*",
        "." => "?",
        var escaped => escaped[1..],
    });

    /// <summary>Matches alternatives of literal text and dots, which have an equivalent wildcard pattern.</summary>
    [GeneratedRegex(@"\A\(?(\\[^\w|()]|\.[*+]?|[^\\.*+?()\[\]{}^$])*\)?\z", RegexOptions.NonBacktracking)]
    private static partial Regex SimpleAlternatives();

    [GeneratedRegex(@"\\.|\.[*+]?")]
    private static partial Regex RegexToken();
}
