using ClusterMonitor.Seed.Alerts.Evaluation;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>Reports <see cref="UnmatchedNames"/> of the rules file in the log and to dashboards, as rules and nodes change.</summary>
/// <param name="show">Gets the warning for dashboards when it changes; empty: there is none.</param>
internal sealed class UnmatchedNameMonitor(ILoggingAdapter log, Action<string> show)
{
    /// <summary>Limits the cost while many nodes join, and lets nodes and services be announced before the first check.</summary>
    private const long IntervalMs = 5_000;

    private List<string> _warnings = [];
    private long _revision;
    private long _nextMs;

    /// <summary>Starts over with a new evaluator.</summary>
    public void Reset(ClockReading now)
    {
        _revision = -1;
        _nextMs = now.MonoMs + IntervalMs;
        Report([]);
    }

    public void Check(Evaluator evaluator, ClockReading now)
    {
        if (evaluator.Revision != _revision && now.MonoMs >= _nextMs)
        {
            _revision = evaluator.Revision;
            _nextMs = now.MonoMs + IntervalMs;
            Report([.. new UnmatchedNames(evaluator.Rules, [.. evaluator.Subjects]).InRules()]);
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
        show(warnings switch
        {
            [] => "",
            [var only] => only,
            _ => $"{warnings[0]} (and {warnings.Count - 1} more, see Seed rules check)",
        });
    }
}
