using ClusterMonitor.Seed.Alerting.Alerts.Conditions;
using ClusterMonitor.Seed.Alerting.Alerts.Queries;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

/// <summary>Holds the conditions and the health of all query rules.</summary>
/// <param name="nodes">A live view of all nodes, by ID.</param>
internal sealed class QueryRuleStates(IReadOnlyDictionary<string, NodeEvaluationState> nodes, TransitionLog transitions, RuleHealth health)
{
    public const string FailingMetric = "monitor.query_rule.failing";
    public const string FailingRuleAttribute = "query_rule";

    private Dictionary<string, (Rule Rule, QueryResultEvaluator Evaluator)> _rules = [];

    /// <summary>The columns of <see cref="SeedMetrics.SeedSchema"/>, followed by one column per query rule.</summary>
    public MetricSchema SeedSchema { get; private set; } = SeedMetrics.SeedSchema;

    public QueryResultEvaluator? Find(string rule) => _rules.GetValueOrDefault(rule).Evaluator;

    /// <summary>Returns the reason why a rule cannot be evaluated, or null.</summary>
    public string? GetError(string rule) => health.Find(rule)?.Error ?? Find(rule)?.Progress.Error ?? Find(rule)?.Status?.Error;

    public void SetRules(RuleSet rules, ClockReading now)
    {
        var previous = _rules;
        _rules = rules.Rules.Where(rule => rule.Condition is QueryCondition).ToDictionary(
            rule => rule.Name,
            rule => (rule, previous.Remove(rule.Name, out var kept) ? kept.Evaluator : CreateEvaluator(now)),
            StringComparer.Ordinal);
        foreach (var (_, removed) in previous.Values)
        {
            removed.RemoveWhere(_ => true);
        }

        SeedSchema = new MetricSchema(SeedMetrics.SeedSchema.Descriptors.Concat(
            _rules.Keys.Select(name => MetricDescriptor.Of(FailingMetric, "{rule}", MetricKind.Gauge, 0, (FailingRuleAttribute, name)))));
    }

    public void RemoveNode(string nodeId)
    {
        foreach (var (_, evaluator) in _rules.Values)
        {
            evaluator.RemoveWhere(key => key.NodeId == nodeId);
        }
    }

    /// <param name="openAlerts">The open alerts of the rule.</param>
    public void Apply(QueryRuleResult result, IEnumerable<AlertInfo> openAlerts, ClockReading now)
    {
        if (!_rules.TryGetValue(result.Rule.Name, out var current) || current.Rule.Definition != result.Rule.Definition)
        {
            return;
        }

        try
        {
            foreach (var alert in openAlerts)
            {
                current.Evaluator.Restore(current.Rule, alert, now);
            }

            current.Evaluator.Apply(current.Rule, result, now);
        }
        catch (Exception e)
        {
            health.Report(current.Rule, e);
            current.Evaluator.MarkUnknown(now);
        }
    }

    public void DetectStalledRules(ClockReading now)
    {
        foreach (var (_, evaluator) in _rules.Values)
        {
            evaluator.Progress.Update(now);
            if (evaluator.Progress.Error is not null)
            {
                evaluator.MarkUnknown(now);
            }
        }
    }

    /// <summary>Extends a sample to <see cref="SeedSchema"/>.</summary>
    public Sample AddHealth(Sample seedSample) => new(seedSample.TimeMs, [.. seedSample.Values, .. _rules.Keys.Select(GetHealth)], []);

    private long GetHealth(string rule)
    {
        if (GetError(rule) is not null)
        {
            return 1;
        }

        var evaluator = _rules[rule].Evaluator;
        return evaluator.Status is null or { IsWaiting: true } || evaluator.IsRecoveryUnconfirmed ? MetricValue.Missing : 0;
    }

    private QueryResultEvaluator CreateEvaluator(ClockReading now) =>
        new(nodes, transitions) { Progress = new QueryRuleProgress(now.MonotonicMs) };
}
