using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Finds query rules that compare a ratio with a number that was meant as a percentage.</summary>
internal static class RatioQueryLinter
{
    /// <summary>The query names of the built-in ratios. The summary series have the suffix <c>_ratio</c>.</summary>
    private static readonly HashSet<string> RatioNames =
    [
        .. KnownMetric.All.Values.Where(metric => metric is { MaxValue: 1, IsFlag: false })
            .Select(metric => metric.Name.Replace('.', '_'))
            .SelectMany(name => new[] { name, $"{name}_ratio" }),
    ];

    public static IEnumerable<RuleWarning> Lint(string path, HoconObject block, QueryCondition condition)
    {
        var root = condition.Query.Root;
        foreach (var key in new[] { "above", "below" })
        {
            if (block.Find([key]) is HoconScalar threshold && ThresholdParser.GetUnit(threshold.Text) is null
                && ThresholdParser.TryParse(threshold.Text, out var value)
                && (value > 1 || (value == 1 && key == "above")) && IsRatio(root))
            {
                var problem = $"but the query is a ratio, which is at most 1; did you mean {threshold.Text}%?";
                yield return RuleWarning.ForValue(threshold, $"{path}.{key}", problem) with { IsError = true };
            }
        }

        if (root is BinaryExpression { Operator: ">" or ">=" or "<" or "<=", Children: [var left, NumberLiteral { Value: > 1 } limit] }
            && IsBuiltInRatio(left) && block.Find(["query"]) is HoconScalar query)
        {
            var problem = FormattableString.Invariant($"which compares a ratio with {limit.Value}; did you mean {limit.Value / 100}?");
            yield return RuleWarning.ForValue(query, $"{path}.query", problem) with { IsError = true };
        }
    }

    private static bool IsRatio(Expression expression) => IsBuiltInRatio(expression) || IsErrorRatio(expression);

    private static bool IsBuiltInRatio(Expression expression) => expression switch
    {
        SelectorExpression selector => selector.Matchers.Any(
            matcher => matcher is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal } && RatioNames.Contains(matcher.Value)),
        AggregateExpression { Operator: "avg" or "min" or "max", Children: [var inner] } => IsBuiltInRatio(inner),
        CallExpression { Name: "avg_over_time" or "min_over_time" or "max_over_time" or "last_over_time", Children: [var inner] } =>
            IsBuiltInRatio(inner),
        _ => false,
    };

    /// <summary>Recognizes the rate of errors, or of a subset of a counter, divided by the rate of all requests.</summary>
    private static bool IsErrorRatio(Expression expression)
    {
        if (expression is not BinaryExpression { Operator: "/", Children: [var left, var right] }
            || GetRateSelector(left) is not { } part
            || GetRateSelector(right) is not { } total)
        {
            return false;
        }

        return (CountsErrors(part) && !CountsErrors(total)) || GetMatchers(part).IsProperSupersetOf(GetMatchers(total));

        static HashSet<(string, string)> GetMatchers(SelectorExpression selector) => [.. selector.Matchers.Select(m => (m.Name, m.Value))];

        static bool CountsErrors(SelectorExpression selector) => selector.Matchers
            .Any(m => m.Value.Contains("error", StringComparison.Ordinal) || m.Value.Contains("fail", StringComparison.Ordinal));
    }

    private static SelectorExpression? GetRateSelector(Expression expression) => expression switch
    {
        AggregateExpression { Operator: "sum", Children: [var inner] } => GetRateSelector(inner),
        CallExpression { Name: "rate" or "irate" or "increase", Children: [SelectorExpression selector] } => selector,
        _ => null,
    };
}
