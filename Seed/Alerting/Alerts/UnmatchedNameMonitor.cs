using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>
/// Reports the names in the rules that match no node, check or metric to the log and to dashboards.
/// </summary>
/// <param name="publishWarning">Receives the dashboard warning when it changes. An empty string clears the warning.</param>
internal sealed class UnmatchedNameMonitor(ILoggingAdapter log, Action<string> publishWarning)
{
    /// <summary>
    /// The minimum interval between validations. Limits the cost while many nodes are joining, and gives nodes and checks time to register
    /// after startup.
    /// </summary>
    private const long IntervalMs = 5_000;

    private const long MetricIntervalMs = 30_000;

    private List<string> _warnings = [];
    private RuleSet? _rules;
    private long _revision;
    private long _nextCheckMs;
    private long _nextMetricCheckMs;
    private bool _validatesMetrics;

    /// <summary>Resets the monitor for use with a new evaluator.</summary>
    public void Reset(ClockReading now)
    {
        _revision = -1;
        _nextCheckMs = now.MonotonicMs + IntervalMs;
        _nextMetricCheckMs = now.MonotonicMs + RuleEvaluator.ReconnectGraceMs;
        _validatesMetrics = false;
        Report([]);
    }

    public void Check(RuleEvaluator evaluator, ClockReading now)
    {
        // An import stores checks together with the maintenance schedules that name them, but the checks are loaded separately.
        if (!ReferenceEquals(_rules, evaluator.Rules))
        {
            _rules = evaluator.Rules;
            _nextCheckMs = now.MonotonicMs + IntervalMs;
        }

        // Metrics appear and disappear without a new revision. After startup, they are unknown until the agents have reconnected.
        if (now.MonotonicMs >= _nextMetricCheckMs)
        {
            _nextMetricCheckMs = now.MonotonicMs + MetricIntervalMs;
            _validatesMetrics = true;
            if (evaluator.Rules.Rules.Any(RuleCoverage.NeedsValidation))
            {
                _revision = -1;
            }
        }

        if (evaluator.Revision != _revision && now.MonotonicMs >= _nextCheckMs)
        {
            _revision = evaluator.Revision;
            _nextCheckMs = now.MonotonicMs + IntervalMs;
            var coverage = new RuleCoverage(evaluator, evaluator.Rules.Rules);
            var metricWarnings = evaluator.Rules.Rules.Where(_ => _validatesMetrics)
                .Select(rule => coverage.GetWarning(rule) is { } warning ? $"rule {rule.Name}: {warning.Detail}" : null);
            var finder = new UnmatchedNameFinder(evaluator.Rules, [.. evaluator.Subjects]);
            Report([.. finder.FindInRules(), .. metricWarnings.OfType<string>()]);
        }
    }

    private void Report(List<string> warnings)
    {
        if (warnings.SequenceEqual(_warnings))
        {
            return;
        }

        foreach (var warning in warnings.Except(_warnings))
        {
            log.Warning("Unmatched name in the alerting config: {Warning}", warning);
        }

        _warnings = warnings;
        publishWarning(warnings switch
        {
            [] => "",
            [var single] => single,
            _ => $"{warnings[0]} (and {warnings.Count - 1} more; run `clustermonitor rule validate` for details)",
        });
    }
}
