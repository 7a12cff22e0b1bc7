using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Reports what each rule evaluates, so that a rule without data can be distinguished from one whose condition is false.</summary>
/// <param name="rules">The rules to report on. An instance serves one request.</param>
internal sealed class RuleCoverage(RuleEvaluator evaluator, IReadOnlyList<Rule> rules)
{
    /// <summary>Metrics that have a series only while something is failing, each with a metric that is always collected with it.</summary>
    private static readonly Dictionary<string, string> CompanionMetrics = new(StringComparer.Ordinal)
    {
        ["systemd.unit.failed"] = "systemd.units.failed",
        ["systemd.unit.crashes"] = "systemd.units.failed",
        ["systemd.unit.oom_killed"] = "system.linux.memory.oom_kills",
        ["container.crashed"] = "container.cpu.time",
    };

    private QueryCoverage QueryCoverage => field ??= new QueryCoverage(evaluator.Nodes);

    private ReportedSeries Series => field ??= new ReportedSeries(
        evaluator.Nodes,
        rules.Where(NeedsValidation).Select(rule => rule.Metric).Concat(CompanionMetrics.Values));

    public RuleStatusList GetStatus()
    {
        var statuses = rules.ToDictionary(rule => rule.Name, _ => new RuleStatus(), StringComparer.Ordinal);
        var waiting = new HashSet<string>(StringComparer.Ordinal);
        foreach (var node in evaluator.Nodes)
        {
            var hasState = node is { StateSinceMs: not null, State: not AvailabilityState.AvailabilityUnknown };
            if (hasState)
            {
                foreach (var condition in node.StateConditions)
                {
                    statuses[condition.Key.Rule].Series++;
                }
            }

            AddInstances(node, node.AgentMetricsEvaluator, statuses, waiting);
            AddInstances(node, node.DerivedMetricsEvaluator, statuses, waiting);
        }

        foreach (var rule in rules)
        {
            var status = statuses[rule.Name];
            if (evaluator.QueryRules.Find(rule.Name) is { } query)
            {
                statuses[rule.Name] = QueryCoverage.GetStatus(rule, query, GetWarning(rule));
                continue;
            }

            status.State = status.Series > 0 || IsCompanionReported(rule) ? "ok" : waiting.Contains(rule.Name) ? "waiting" : "no-data";
            status.SetWarning(status.State == "no-data" ? GetWarning(rule) : null);
        }

        return new RuleStatusList { Rules = { statuses } };
    }

    /// <summary>Returns the warning for a rule that has not been saved, and the metrics of its query that no node reports.</summary>
    public RuleStatus Validate(Rule rule)
    {
        var status = new RuleStatus { MissingMetrics = { QueryCoverage.GetMissingMetrics(rule) } };
        status.SetWarning(GetWarning(rule));
        return status;
    }

    /// <summary>Returns a warning if no node reports the series that the user selected in a rule, or null otherwise.</summary>
    public FieldWarning? GetWarning(Rule rule)
    {
        try
        {
            return FindWarning(rule);
        }
        catch (Exception e)
        {
            return RuleWarning.ForRule(rule.Name, "", $"cannot be validated: {evaluator.Health.Log(rule, e)}");
        }
    }

    /// <summary>
    /// Excludes default rules with unchanged attributes, which also cover software that is not in use, conditions whose series the agents
    /// create on request, and names that <see cref="RuleLinter"/> reports.
    /// </summary>
    public static bool NeedsValidation(Rule rule) => rule.Condition is QueryCondition
        || (rule.Condition is SeriesCondition { DetectsAbsence: false } series and not (ProcessCondition or UnitCondition or LogCondition)
        && GetDefaultCondition(rule)?.Attributes.ToString() != series.Attributes.ToString()
        && !CompanionMetrics.ContainsKey(rule.Metric) && RuleLinter.GetMetricNameError(rule.Metric) is null
        && (!rule.Metric.Contains('.', StringComparison.Ordinal) || KnownMetric.All.ContainsKey(rule.Metric)));

    private static SeriesCondition? GetDefaultCondition(Rule rule) =>
        DefaultRules.RuleSet.Find(rule.Name)?.Condition is SeriesCondition condition && condition.Metric == rule.Metric ? condition : null;

    /// <summary>Counts the series that have a value, and records when each rule was last evaluated.</summary>
    private void AddInstances(
        NodeEvaluationState node, NodeSampleEvaluator source, Dictionary<string, RuleStatus> statuses, HashSet<string> waiting)
    {
        var isReporting = node.IsReporting;
        foreach (var instance in source.ActiveInstances)
        {
            var name = instance.Target.Rule.Name;
            var status = statuses[name];
            status.EvaluatedMs = Math.Max(status.EvaluatedMs, source.EvaluatedMs);
            if (!isReporting)
            {
                continue;
            }

            if (instance.Average is { IsReady: false, StartMs: > 0 })
            {
                waiting.Add(name);
            }
            else if (instance.NoValueSinceMs is null || instance.Average is { IsReady: true } || instance.Target.Condition.DetectsAbsence)
            {
                status.Series++;
            }
        }

        foreach (var instance in source.MissingInstances)
        {
            if (statuses.TryGetValue(instance.Target.Rule.Name, out var status))
            {
                status.EvaluatedMs = Math.Max(status.EvaluatedMs, evaluator.Health.LastTick.ToWallMs(instance.MissingSinceMs!.Value));
            }
        }
    }

    private FieldWarning? FindWarning(Rule rule)
    {
        if (rule.Condition is QueryCondition)
        {
            return QueryCoverage.GetWarning(rule);
        }

        if (!NeedsValidation(rule) || rule.Condition is not SeriesCondition condition
            || Series.Find(rule, rule.Metric, condition.Matches) is not null)
        {
            return null;
        }

        if (RulePrograms.Find(condition).FirstOrDefault() is { } program
            && Series.Find(rule, rule.Metric, series => series.Attribute(ProgramMetrics.Attribute) == program) is null)
        {
            return RuleWarning.ForRule(rule.Name, "attributes", DescribeMissingProgram(program));
        }

        if (GetDefaultCondition(rule) is { } inherited && Series.Find(rule, rule.Metric, inherited.Matches) is null)
        {
            // The default rule would have no data either, so the user's attributes are not the cause.
            return null;
        }

        if (Series.Find(rule, rule.Metric, _ => true) is { } example)
        {
            return RuleWarning.ForRule(
                rule.Name,
                "attributes",
                $"no series of {condition.Metric} matches {condition.Attributes}; the reported series include {example}");
        }

        var detail = Series.Names.Contains(condition.Metric)
            ? $"none of the nodes that the rule applies to reports \"{condition.Metric}\""
            : $"no node reports \"{condition.Metric}\"{FormatHint(condition.Metric)}";
        return RuleWarning.ForRule(rule.Name, "metric", detail);
    }

    /// <summary>An agent reports an error if the name is one that a running program had before version 0.8.0.</summary>
    private string DescribeMissingProgram(string program)
    {
        var error = evaluator.Nodes.SelectMany(node => node.FailedCollectors)
            .FirstOrDefault(error => error.Collector == CollectorNames.Programs && error.Subject == program);
        return error is null
            ? $"no node reports the program \"{program}\" yet; agents follow it within 10 s if `process list` shows that name"
            : $"no node reports the {error.Text}";
    }

    private string FormatHint(string metric) =>
        SummaryColumn.Find(metric) is { } column ? $"; did you mean {column.Metric}?" : SpellingSuggester.FormatHint(metric, Series.Names);

    private bool IsCompanionReported(Rule rule) =>
        CompanionMetrics.TryGetValue(rule.Metric, out var companion) && Series.Find(rule, companion, _ => true) is not null;
}
