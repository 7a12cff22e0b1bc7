using ClusterMonitor.Seed.Alerting.Alerts.Conditions;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>
/// Says when a rule fires, as in <c>A file system is more than 97% full for 10 s</c>. Attribute patterns that only exclude series are left
/// to the expression.
/// </summary>
internal static class RuleSentence
{
    private const string ValueKey = "value";

    public static string Format(Rule rule)
    {
        var (text, details) = rule.Condition switch
        {
            CheckWarningCondition warning => ($"a check {JoinAlternatives(warning.Predicates)}", []),
            StateCondition state => (DescribeState(state), []),
            ProcessCondition process => (DescribeProcess(process), []),
            UnitCondition unit => ($"the unit {unit.DisplayName} is not running", []),
            LogCondition log => (DescribeLog(log), []),
            QueryCondition query => (DescribeQuery(query), []),
            SeriesCondition series => DescribeSeries(series),
        };
        if (rule is { ForMs: > 0, Condition: TrendCondition })
        {
            details = [.. details, $"confirmed for {ExactQuantity.FormatDuration(rule.ForMs)}"];
        }
        else if (rule.ForMs > 0)
        {
            text += $" for {ExactQuantity.FormatDuration(rule.ForMs)}";
        }

        if (rule.Recurrence is var (times, withinMs))
        {
            text += $" {times} times within {ExactQuantity.FormatDuration(withinMs)}";
        }

        if (rule.AverageMs > 0)
        {
            details = [.. details, $"{ExactQuantity.FormatDuration(rule.AverageMs)} average"];
        }

        text = text.StartsWith("nginx", StringComparison.Ordinal) ? text : char.ToUpperInvariant(text[0]) + text[1..];
        return details.Length == 0 ? text : $"{text} ({string.Join("; ", details)})";
    }

    private static string DescribeState(StateCondition condition) => condition switch
    {
        { AppliesToChecks: false, States: [AvailabilityState.AvailabilityLeft] } => "a node has been stopped",
        _ => $"a {(condition.AppliesToChecks ? "check" : "node")} is {JoinAlternatives(condition.States.Select(state => state.ToName()))}",
    };

    private static string DescribeProcess(ProcessCondition condition) => condition switch
    {
        { Above: false, Threshold: 1 } => $"no process matches \"{condition.Command}\"",
        _ => $"the number of processes that match \"{condition.Command}\" is {Compare(condition, "")}",
    };

    private static string DescribeLog(LogCondition condition) =>
        $"the log {condition.Watch.Source} has "
        + (condition.Threshold == 0 ? "a line" : $"more than {Quantity.FormatCount(condition.Count, "line")}")
        + $" with \"{condition.Watch.Pattern}\" within {ExactQuantity.FormatDuration(condition.Watch.WindowSeconds * 1000L)}";

    private static string DescribeQuery(QueryCondition condition) => condition.Threshold is { } threshold
        ? $"the {QueryLabel.Format("result of the query", condition)} is {Compare(threshold, condition.Unit)}"
        : "the query returns a result";

    private static (string Text, string[] Details) DescribeSeries(SeriesCondition condition)
    {
        var metric = KnownMetric.All.GetValueOrDefault(condition.Metric);
        var template = metric is null || condition.DetectsAbsence ? "" : GetTemplate(metric, condition);
        var value = condition switch
        {
            ThresholdCondition threshold => Compare(threshold, GetUnit(metric)),
            TrendCondition trend => $"forecast to be {ExactQuantity.Format(trend.Target, GetUnit(metric))}",
            _ => "not reported",
        };

        // The name of a custom metric is not part of a template, because it can contain anything.
        var text = template.Length == 0
            ? $"the metric {condition.Metric} is {value}"
            : MetricTemplate.Expand(template, key => key == ValueKey ? value : DescribeValues(key, metric!.States));
        if (condition is TrendCondition { WithinMs: var withinMs })
        {
            text += $" within {ExactQuantity.FormatDuration(withinMs)}";
        }

        var details = condition.Attributes.Keys.Except(MetricTemplate.GetKeys(template)).Select(DescribeFilter).OfType<string>();
        var isSummed = condition is { Sum: true, DetectsAbsence: false } && metric?.Attributes.Except(["state", "cpu"]).Any() != false;
        return (text, isSummed ? [.. details, "summed"] : [.. details]);

        string? DescribeFilter(string key) => DescribeValues(key, null) switch
        {
            null => null,
            "" => $"no {key}",
            "*" or "?*" => $"any {key}",
            var values => $"{key} {values}",
        };

        string? DescribeValues(string key, IReadOnlyDictionary<string, string>? phrases) =>
            condition.Attributes.Find(key)?.Included is { IsEmpty: false } patterns
                ? JoinAlternatives(patterns.Select(pattern => phrases?.GetValueOrDefault(pattern) ?? pattern))
                : null;
    }

    /// <summary>Returns an empty string if the catalog cannot express the condition.</summary>
    private static string GetTemplate(KnownMetric metric, SeriesCondition condition)
    {
        var meaning = condition switch
        {
            ThresholdCondition { Above: true, Threshold: 0 } => metric.WhenPositive,
            ThresholdCondition { Above: false, Threshold: 1 } => metric.WhenZero,
            _ => null,
        };
        var template = meaning ?? metric.Sentence ?? GetDefaultTemplate(metric);

        // Without a selected value, a placeholder would read as its default although the rule may apply to other series.
        var keys = MetricTemplate.GetKeys(template).Where(key => key != ValueKey);
        var isAmbiguous = keys.Any(key => condition.Attributes.Find(key) is { Included.IsEmpty: true })
            || (keys.Contains(MetricStates.Attribute) && condition.Attributes.Find(MetricStates.Attribute) is null
                && !condition.UsesDefaultStates);
        return isAmbiguous ? "" : template;
    }

    private static string GetDefaultTemplate(KnownMetric metric) => metric switch
    {
        { Description: ['1', ' ', ..] } => "",
        { Unit: ['{', .., '/', 's'] } => $"the rate of {metric.NounPhrase} is {{{ValueKey}}}",
        { Unit: ['{', ..] } => $"the number of {metric.NounPhrase} is {{{ValueKey}}}",
        _ => $"the {metric.NounPhrase} is {{{ValueKey}}}",
    };

    private static string GetUnit(KnownMetric? metric) => metric is null or { IsFlag: true } ? "" : metric.Unit;

    private static string Compare(ThresholdCondition condition, string unit) =>
        $"{(condition.Above ? "more" : "less")} than {ExactQuantity.Format(condition.Threshold, unit)}";

    private static string JoinAlternatives(IEnumerable<string> items) => items.ToArray() switch
    {
        [.. { Length: > 0 } others, var last] => $"{string.Join(", ", others)} or {last}",
        var single => string.Concat(single),
    };
}
