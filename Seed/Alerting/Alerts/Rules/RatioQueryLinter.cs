using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>Finds query rules that confuse a ratio with a percentage.</summary>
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
        foreach (var (keyPath, key, threshold) in RuleLinter.GetThresholds(path, block))
        {
            if (LintThreshold(root, key, threshold.Text) is { } problem)
            {
                yield return RuleWarning.ForValue(threshold, keyPath, problem) with { IsError = true };
            }
        }

        if (root.DescendantsAndSelf().Select(FindRatioLimit).FirstOrDefault(limit => limit > 1) is { } percent
            && block.Find(["query"]) is HoconScalar query)
        {
            var problem = FormattableString.Invariant($"which compares a ratio with {percent}; did you mean {percent / 100}?");
            yield return RuleWarning.ForValue(query, $"{path}.query", problem) with { IsError = true };
        }
    }

    private static string? LintThreshold(Expression root, string key, string text)
    {
        ThresholdParser.TryParse(text, out var value);
        return ThresholdParser.GetUnit(text) switch
        {
            null when (value > 1 || (value == 1 && key == "above")) && IsRatio(root) =>
                $"but the query is a ratio, which is at most 1; did you mean {text}%?",
            "1" when value != 0 && IsPercentage(root) => FormattableString.Invariant(
                $"which is {value:0.######}, but the query is multiplied by 100; did you mean {text.TrimEnd('%', ' ')}?"),
            _ => null,
        };
    }

    /// <summary>Returns the number that a built-in ratio is compared with, or null for any other expression.</summary>
    private static double? FindRatioLimit(Expression expression) =>
        (expression is BinaryExpression { Operator: ">" or ">=" or "<" or "<=" } ? expression.Children : []) switch
        {
            [var ratio, NumberLiteral limit] when IsBuiltInRatio(ratio) => limit.Value,
            [NumberLiteral limit, var ratio] when IsBuiltInRatio(ratio) => limit.Value,
            _ => null,
        };

    /// <summary>Recognizes the usual forms of a value from 0 to 100, such as <c>100 * a / b</c> and <c>100 - a * 100</c>.</summary>
    private static bool IsPercentage(Expression expression) => expression switch
    {
        BinaryExpression { Operator: "*" } => expression.Children.Any(factor => factor is NumberLiteral { Value: 100 }),
        BinaryExpression { Operator: "/", Children: [var dividend, not NumberLiteral] } => IsPercentage(dividend),
        BinaryExpression { Operator: "-", Children: [NumberLiteral { Value: 100 }, var rest] } => IsPercentage(rest),
        AggregateExpression { Operator: "avg" or "min" or "max", Children: [var inner] } => IsPercentage(inner),
        _ => false,
    };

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
