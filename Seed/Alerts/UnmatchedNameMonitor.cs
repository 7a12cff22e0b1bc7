using ClusterMonitor.Seed.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// Reports the <see cref="UnmatchedNameFinder"/> in the rules file to the log and to dashboards whenever rules or nodes change.
/// </summary>
/// <param name="publishWarning">Receives the dashboard warning when it changes. An empty string clears the warning.</param>
internal sealed class UnmatchedNameMonitor(ILoggingAdapter log, Action<string> publishWarning)
{
    /// <summary>
    /// The minimum interval between validations. Limits the cost while many nodes are joining, and gives nodes and checks time to register
    /// after startup.
    /// </summary>
    private const long IntervalMs = 5_000;

    private List<string> _warnings = [];
    private long _revision;
    private long _nextCheckMs;

    /// <summary>Resets the monitor for use with a new evaluator.</summary>
    public void Reset(ClockReading now)
    {
        _revision = -1;
        _nextCheckMs = now.MonotonicMs + IntervalMs;
        Report([]);
    }

    public void Check(RuleEvaluator evaluator, ClockReading now)
    {
        if (evaluator.Revision != _revision && now.MonotonicMs >= _nextCheckMs)
        {
            _revision = evaluator.Revision;
            _nextCheckMs = now.MonotonicMs + IntervalMs;
            Report([.. new UnmatchedNameFinder(evaluator.Rules, [.. evaluator.Subjects]).FindInRules()]);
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
            log.Warning("Unmatched name in the rules file: {Warning}", warning);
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
