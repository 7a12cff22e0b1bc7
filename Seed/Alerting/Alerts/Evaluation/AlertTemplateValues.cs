using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History.Mapping;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Resolves the placeholders in a rule's text templates.</summary>
internal static class AlertTemplateValues
{
    private const int MaxListedCollectors = 8;
    private const string LabelPrefix = "labels.";

    /// <summary>The <c>clear</c> threshold of the <c>seed-lag</c> rule.</summary>
    private const double CaughtUpSeconds = 1;

    public static string? Resolve(string name, NodeEvaluationState node, RuleInstance? instance, ConditionState state) => name switch
    {
        "labels" when state.Rule.Condition is QueryCondition => FormatLabels(node, instance),
        _ when state.Rule.Condition is QueryCondition && name.StartsWith(LabelPrefix, StringComparison.Ordinal) =>
            GetLabel(node, instance, name[LabelPrefix.Length..]),
        "node" when state.Rule.Condition is QueryCondition && node.Subject.Id == AlertKey.SeedNode =>
            FindAttribute(instance, "instance") ?? node.Subject.Name,
        "node" => node.Subject.Name,
        "state" or "reason" or "warning" or "window" when state.Rule.Condition is QueryCondition => FindAttribute(instance, name),
        "value" when state.Rule.Condition is QueryCondition { Unit: "" } && Math.Abs(state.Value) < 1 =>
            state.Value.ToString("G3", CultureInfo.InvariantCulture),
        "limit" when state.Rule.Condition is QueryCondition { Unit: "", ThresholdValue: { } small and > -1 and < 1 } =>
            small.ToString(CultureInfo.InvariantCulture),
        "rule" => state.Rule.Name,
        "severity" => state.Rule.Severity.ToName(),
        "instance" => state.Key.Instance,
        "state" => StateNames.Format(node.State, node.Subject.IsCheck),
        "reason" when instance?.Target.Attributes is [{ Key: LogRuleMetrics.FailingRuleAttribute, Value: var rule }] =>
            node.LogRules?.GetError(rule),
        "reason" when instance?.Target.Attributes is [{ Key: QueryRuleStates.FailingRuleAttribute, Value: var rule }] =>
            node.QueryRules?.GetError(rule),
        "reason" when instance?.Target is { Rule.Metric: "application.up", Attributes: var attributes } =>
            ApplicationErrorMetric.Format(node.AgentMetricsEvaluator.GetLatestValue(ApplicationErrorMetric.Name, attributes)),
        "reason" when KubernetesObjects.IsMetric(state.Rule.Metric) && instance is not null && node.LatestSample is { } latest =>
            KubernetesSeries.ForSchema(latest.Schema).GetReason(latest.Sample, instance.Target.Attributes),
        "reason" when instance is not null && SeedProblemSeries.IsProblemMetric(state.Rule.Metric) =>
            node.SeedProblems?.GetReason(instance.Target),
        "reason" when instance is not null && FaultReason.Describe(instance.Target, node.AgentMetricsEvaluator) is { } reason => reason,
        "reason" when instance is not null && WorkloadReason.Describe(instance.Target, node.AgentMetricsEvaluator) is { } cause => cause,
        "reason" when state.Rule.Metric == SeedMetrics.LagMetric => state.Value < CaughtUpSeconds ? "it is recovering" : node.Backlog,
        "reason" => ReasonFormatter.FormatCurrent(node.Reason),
        "victim" when instance is not null && WorkloadReason.DescribeVictim(instance.Target, node.AgentMetricsEvaluator) is { } victim =>
            victim,
        "source" when instance is not null && SeedProblemSeries.IsProblemMetric(state.Rule.Metric) =>
            SeedProblemSeries.GetSource(instance.Target),
        "warning" when node.Check is { IsUnassigned: true } or { IsRunUnconfirmed: true } => node.Reason,
        "warning" when state.Rule.Condition is CheckWarningCondition { MatchesFlapping: true }
            && node.Check?.FlappingWarning is { Length: > 0 } flapping => flapping,
        "warning" when state.Rule.Condition is CheckWarningCondition { MatchesSlow: true }
            && node.Check?.SlowWarning is { Length: > 0 } slow => slow,
        "warning" when node.Check?.Warning is { Text.Length: > 0 } warning => warning.Text,
        "times" when state.Rule.Recurrence is { } recurrence => recurrence.Times.ToString(CultureInfo.InvariantCulture),
        "within" when state.Rule.Recurrence is { } recurrence => Durations.Format(recurrence.WithinMs),
        "window" when state.Rule.AverageMs > 0 => Durations.Format(state.Rule.AverageMs),
        "standing" when node is { Subject.IsCheck: true, State: AvailabilityState.AvailabilityLeft } =>
            StateNames.FormatTransition(node.State, node.Reason, isCheck: true),
        "standing" when node is { State: AvailabilityState.AvailabilityUp, Reason: RebootReasons.KernelCrash or RebootReasons.Unclean } =>
            $"up: {node.Reason}",
        "standing" => node.State is AvailabilityState.AvailabilityUp || node.Reason.Length == 0
            ? StateNames.Format(node.State, node.Subject.IsCheck)
            : $"{StateNames.Format(node.State, node.Subject.IsCheck)}: {node.Reason}",
        "collectors" =>
            string.Join(", ", node.CollectorErrorSeries.Filter(node.FailedCollectors, instance?.Target)
                .Take(MaxListedCollectors)
                .Select(error => error.Text)),
        "value" => Quantity.Format(state.Value, instance?.Target.FormatUnit ?? ""),
        "percent" when state.Rule.Condition is QueryCondition => Quantity.Format(state.Value, "1"),
        "limit" => state.Rule.Condition.ThresholdValue is { } limit ? Quantity.Format(limit, instance?.Target.FormatUnit ?? "") : null,
        "trend" => instance?.Trend?.Format(state.Value, state.Rule.Condition.TrendTarget, instance.Target.FormatUnit),
        _ => FindAttribute(instance, name)
            ?? state.Rule.Labels.GetValueOrDefault(name) ?? node.Subject.Labels.GetValueOrDefault(name)
            ?? (name == "window" ? "1s" : null), // An override can turn off the average that the text refers to.
    };

    /// <summary>As in Prometheus, a missing label is empty. The attributes of an alert omit the labels of its node.</summary>
    private static string GetLabel(NodeEvaluationState node, RuleInstance? instance, string name) =>
        FindAttribute(instance, name) ?? (node.IsQueryTarget ? node.Target.Labels[name] : "");

    private static string FormatLabels(NodeEvaluationState node, RuleInstance? instance)
    {
        var labels = new Dictionary<string, string>(instance?.Target.Attributes ?? [], StringComparer.Ordinal);
        if (node.IsQueryTarget)
        {
            labels.TryAdd(SeriesNames.NodeLabel, node.Subject.Name);
        }

        return LabelSet.Create(labels).ToString();
    }

    private static string? FindAttribute(RuleInstance? instance, string name) =>
        instance?.Target.Attributes.FirstOrDefault(a => a.Key == name).Value;
}
