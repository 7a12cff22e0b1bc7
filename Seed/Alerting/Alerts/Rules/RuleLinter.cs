using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.PromQL;
using ClusterMonitor.Seed.PromQL.Syntax;

namespace ClusterMonitor.Seed.Alerting.Alerts.Rules;

/// <summary>
/// Finds likely mistakes in a rules file, such as an unknown metric. A threshold that can never be reached or that has the wrong unit is
/// an error.
/// </summary>
internal static class RuleLinter
{
    private static readonly string[] ThresholdKeys = ["above", "below", "clear", "reaches"];

    public static ImmutableArray<RuleWarning> LintValues(HoconObject file, IEnumerable<Rule> rules) =>
    [
        .. rules.SelectMany(
            r => file.Find(["rules", r.Name]) is HoconObject block && r is { ProcessCommand: null, Condition: SeriesCondition c }
                ? LintMetric($"rules.{r.Name}", block, c)
                : []),
        .. rules.SelectMany(r => file.Find(["rules", r.Name, "process"]) is HoconScalar process
            ? LintProcess($"rules.{r.Name}.process", process)
            : []),
        .. rules.SelectMany(r => file.Find(["rules", r.Name, "query"]) is HoconScalar text && r.Condition is QueryCondition query
            ? LintQuery($"rules.{r.Name}.query", text, query)
            : []),
        .. rules.SelectMany(r => file.Find(["rules", r.Name]) is HoconObject block && r.Condition is QueryCondition query
            ? RatioQueryLinter.Lint($"rules.{r.Name}", block, query)
            : []),
    ];

    /// <summary>Finds patterns in routes and inhibitions that do not match any enabled or disabled rule.</summary>
    /// <param name="otherNames">The names of rules that are defined outside the document.</param>
    public static IEnumerable<RuleWarning> LintRuleNames(HoconObject file, IEnumerable<string> otherNames)
    {
        var rules = (file.Find(["rules"]) as HoconObject)?.Fields ?? [];
        var names = rules.Select(r => r.Key).Prepend(Rule.ReceiverFailureRuleName).Concat(otherNames);
        var routes = GetItems(file.Find(["routes"]))
            .Select((route, i) => (Path: $"routes[{i}].match.rule", Value: (route as HoconObject)?.Find(["match", "rule"])));
        var inhibitions = rules.SelectMany(rule => GetItems((rule.Value as HoconObject)?.Find(["inhibits"]))
            .Select(entry => (Path: $"rules.{rule.Key}.inhibits.rules", Value: (entry as HoconObject)?.Find(["rules"]))));
        return
            from reference in routes.Concat(inhibitions)
            from pattern in GetItems(reference.Value).OfType<HoconScalar>()
            where !pattern.IsNull && !pattern.Text.StartsWith('!') && !names.Any(name => NamePattern.Matches(pattern.Text, name))
            select RuleWarning.ForKey(
                pattern, reference.Path, $"no rule matches \"{pattern.Text}\"{SpellingSuggester.FormatHint(pattern.Text, names)}");

        static IReadOnlyList<HoconValue> GetItems(HoconValue? value) =>
            value is HoconArray list ? list.Items : value is null ? [] : [value];
    }

    /// <summary>Returns the thresholds that are written in a rule and in its overrides.</summary>
    public static IEnumerable<(string Path, string Key, HoconScalar Value)> GetThresholds(string path, HoconObject rule)
    {
        var overrides = ((rule.Find(["overrides"]) as HoconObject)?.Fields ?? [])
            .Select(o => (Path: $"{path}.overrides.{HoconPath.Render([o.Key])}", Block: o.Value as HoconObject));
        var thresholds =
            from block in overrides.Prepend((Path: path, Block: rule))
            from key in ThresholdKeys
            let value = block.Block?.Find([key]) as HoconScalar
            where value is { IsNull: false }
            select (Path: $"{block.Path}.{key}", Key: key, Value: value);

        // An inherited clear threshold is derived from the threshold, and has its origin.
        return thresholds.Where(threshold => threshold.Key != "clear"
            || (threshold.Value.Origin != rule.Find(["above"])?.Origin && threshold.Value.Origin != rule.Find(["below"])?.Origin));
    }

    /// <summary>Returns why a text cannot be the name of a metric, or null if it can.</summary>
    public static string? GetMetricNameError(string name) =>
        name.Length > 0 && name.All(c => char.IsLetterOrDigit(c) || c is '_' or '.' or ':' or '-')
            ? null
            : $"\"{name}\" is not a metric name; select series with attributes, or use a query rule for an expression";

    /// <summary>Warns if a process pattern starts with an option, because a command line always starts with the program name.</summary>
    private static IEnumerable<RuleWarning> LintProcess(string path, HoconScalar process)
    {
        if (process.Text.StartsWith('-'))
        {
            yield return RuleWarning.ForKey(
                process,
                path,
                $"\"{process.Text}\" starts with an option instead of a program name; "
                    + $"use \"* {process.Text}\" to match any program");
        }
    }

    /// <summary>Returns the counters whose totals are used as values. Like Prometheus, it recognizes a counter by its suffix.</summary>
    private static IEnumerable<string> FindCounterTotals(Expression expression) => expression switch
    {
        SelectorExpression { RangeMs: 0 } selector => selector.Matchers
            .Where(m => m is { Name: LabelSet.NameLabel, Operator: MatchOperator.Equal })
            .Select(m => m.Value)
            .Where(name => name.Split('_') is [_, .., "total" or "sum" or "bucket"]),
        CallExpression { Name: "absent" or "timestamp" } or AggregateExpression { Operator: "count" or "group" } => [],
        BinaryExpression { Operator: "and" or "unless" } => FindCounterTotals(expression.Children[0]),

        // The difference of two totals is an increase or a backlog.
        BinaryExpression { Operator: "-" } when expression.Children.All(child => child.Type == QueryResultType.Vector) => [],
        _ => expression.Children.SelectMany(FindCounterTotals),
    };

    private static IEnumerable<RuleWarning> LintQuery(string path, HoconScalar text, QueryCondition condition)
    {
        if (FindCounterTotals(condition.Query.Root).FirstOrDefault() is { } counter)
        {
            yield return RuleWarning.ForKey(
                text,
                path,
                $"{counter} looks like a counter, so the rule tests its total since the last restart; "
                    + $"use rate({counter}[5m]) for its current rate");
        }

        // The average over all states of the CPU is constant, because it includes idle time.
        if (condition.Selectors.Any(selector => selector.MetricName == "system_cpu_utilization")
            && !text.Text.Contains(MetricStates.Attribute, StringComparison.Ordinal))
        {
            yield return RuleWarning.ForKey(
                text,
                path,
                "system_cpu_utilization has a series per state, including idle; use system_cpu_utilization_ratio for busy CPU");
        }
    }

    private static IEnumerable<RuleWarning> LintMetric(string path, HoconObject block, SeriesCondition condition)
    {
        if (GetMetricNameError(condition.Metric) is { } error)
        {
            yield return RuleWarning.ForKey(block.Find(["metric"])!, $"{path}.metric", error);
            yield break;
        }

        if (!condition.Metric.Contains('.', StringComparison.Ordinal))
        {
            yield break; // A name without a dot refers to a custom metric, which only the running seed can validate.
        }

        if (!KnownMetric.All.TryGetValue(condition.Metric, out var metric))
        {
            var hint = SpellingSuggester.FormatHint(condition.Metric, KnownMetric.All.Keys);
            yield return RuleWarning.ForKey(
                block.Find(["metric"])!,
                $"{path}.metric",
                $"unknown metric \"{condition.Metric}\"{hint} "
                    + "(run `clustermonitor agent sample` to list the available metrics)");
            yield break;
        }

        foreach (var key in condition.Attributes.Keys.Where(k => !metric.Attributes.Contains(k)))
        {
            var validAttributes = metric.Attributes.Length == 0 ? "no attributes" : "only " + string.Join(", ", metric.Attributes);
            yield return RuleWarning.ForKey(
                block.Find(["attributes"])!,
                $"{path}.attributes",
                $"unknown attribute \"{key}\"; "
                    + $"{metric.Name} supports {validAttributes}{SpellingSuggester.FormatHint(key, metric.Attributes)}");
        }

        // Memory and swap utilization have only one state.
        if (condition is { UsesDefaultStates: false, DetectsAbsence: false } && condition.Attributes.Find(MetricStates.Attribute) is null
            && MetricStates.HasDefault(metric.Name) && metric.Name is not ("system.memory.utilization" or "system.paging.utilization"))
        {
            yield return RuleWarning.ForKey(
                block.Find(["attributes"])!,
                $"{path}.attributes",
                $"no state is selected, so the rule {(condition.Sum ? "sums all states" : "tests every state")} of "
                    + $"{metric.Name}; add a state, or use state = \"*\" if this is intended");
        }

        foreach (var (keyPath, key, threshold) in GetThresholds(path, block))
        {
            var text = threshold.Text;
            if ((LintUnit(text, metric) ?? LintRange(key, text, metric, condition) ?? LintMissingUnit(text, metric)) is { } problem)
            {
                yield return RuleWarning.ForValue(threshold, keyPath, problem) with { IsError = true };
            }
            else if (key == "above" && ThresholdParser.TryParse(text, out var value) && value < metric.MinValue)
            {
                // This is a way to test notifications, and it cannot go unnoticed.
                yield return RuleWarning.ForValue(threshold, keyPath, $"but {metric.Name} is always above this threshold");
            }
        }
    }

    /// <summary>Returns an error if a threshold of a duration is a plain number. The boot time is a Unix time, not a duration.</summary>
    private static string? LintMissingUnit(string text, KnownMetric metric) =>
        metric is { Unit: "s", Name: not "system.linux.boot_time" } && ThresholdParser.GetUnit(text) is null
            && ThresholdParser.TryParse(text, out var seconds) && seconds != 0 && seconds >= metric.MinValue
            ? $"which is read as seconds; it must include a unit, such as {text}ms, {text}s or {text}m"
            : null;

    /// <summary>Returns an error if a threshold is a percentage, size or duration but the metric has a different unit.</summary>
    private static string? LintUnit(string text, KnownMetric metric)
    {
        var unit = metric.Unit.EndsWith("/s", StringComparison.Ordinal) ? metric.Unit[..^2] : metric.Unit;
        var (name, example) = ThresholdParser.DescribeUnit(unit);
        return ThresholdParser.GetUnit(text) is { } specifiedUnit && specifiedUnit != unit
            ? $"which is {ThresholdParser.DescribeUnit(specifiedUnit).Name}, but {metric.Name} is {name}; use a value such as {example}"
            : null;
    }

    /// <summary>Returns an error if the metric can never reach a threshold.</summary>
    private static string? LintRange(string key, string text, KnownMetric metric, SeriesCondition condition)
    {
        ThresholdParser.TryParse(text, out var threshold);

        // A sum across cores or mount points can exceed 100%.
        var isUnbounded = condition is { Sum: true, UsesDefaultStates: false } && condition.Attributes.Find("cpu") is not { All: [""] };
        var maxValue = isUnbounded ? double.PositiveInfinity : metric.MaxValue;
        var unit = KnownMetric.GetFormatUnit(metric.Name, metric.Unit);
        var percentHint = threshold is >= 1 and <= 100 && unit == "1" && ThresholdParser.GetUnit(text) is null
            ? $"; did you mean {threshold:0.##}%?"
            : null;
        var suggestion = percentHint ?? $", so the rule {(key == "below" ? "always" : "never")} fires";
        return key switch
        {
            "above" when threshold >= maxValue => $"but {metric.Name} never exceeds {Quantity.Format(maxValue, unit)}{suggestion}",
            "reaches" when threshold > maxValue => $"but {metric.Name} never exceeds {Quantity.Format(maxValue, unit)}{suggestion}",
            "below" when threshold > maxValue =>
                $"but {metric.Name} is always below this threshold (max {Quantity.Format(maxValue, unit)}){suggestion}",
            "below" when threshold <= metric.MinValue =>
                $"but {metric.Name} is never less than {Quantity.Format(metric.MinValue, unit)}",
            "clear" when threshold > maxValue => $"but {metric.Name} never exceeds {Quantity.Format(maxValue, unit)}{percentHint}",
            _ => null,
        };
    }
}
