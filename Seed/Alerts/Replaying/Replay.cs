using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Replaying;

internal sealed record Firing(long FromMs, long? ToMs, double Value);

/// <summary>
/// One rule on one thing of one node, fed with history instead of samples: the same conditions and times, so the same answer. Pure.
/// </summary>
internal sealed class Replay(Rule rule)
{
    private readonly List<Firing> _firings = [];
    private readonly ConditionState _progress = new(rule, new AlertKey(rule.Name, "", ""));
    private readonly Trend? _trend = rule.TrendOverMs is { } overMs ? new Trend(overMs) : null;

    public IReadOnlyList<Firing> Firings => _firings;

    /// <summary>Whether nothing is so, and nothing is on its way.</summary>
    public bool IsClear => _progress.Phase == ConditionPhase.Clear;

    /// <summary>Whether a value makes the condition true now; null: unknown.</summary>
    public bool? Test(double value) =>
        (rule.Condition as ColumnCondition)?.Test(new ColumnReading(
            value, IsThere: !double.IsNaN(value), _trend, TrendMoved: true, _progress.IsTrue));

    /// <summary>A value of the history, or the mean of a time in which nothing changed.</summary>
    public void Add(long timeMs, double value)
    {
        Pass(timeMs);
        _progress.Value = value;
        _trend?.Add(timeMs, value);
        Note(timeMs, _progress.Observe(Test(value), timeMs));
    }

    public void Add(long timeMs, AvailabilityState state)
    {
        Pass(timeMs);
        if (rule.Condition is StateCondition condition)
        {
            Note(timeMs, _progress.Observe(condition.Test(state, _progress.IsFiring), timeMs));
        }
    }

    /// <summary>Nothing was heard from here on, until the next value.</summary>
    public void Lose(long timeMs)
    {
        Pass(timeMs);
        _progress.LoseSight(timeMs);
    }

    /// <summary>Time passes: what is due by then is due at its own time.</summary>
    public void Pass(long timeMs)
    {
        while (_progress.Waits && _progress.DueMs <= timeMs)
        {
            var due = _progress.DueMs;
            Note(due, _progress.Due(due));
        }
    }

    private void Note(long timeMs, ConditionStep step)
    {
        if (step == ConditionStep.Fired)
        {
            _firings.Add(new Firing(timeMs, null, _progress.Value));
        }
        else if (step == ConditionStep.Cleared && _firings.Count > 0)
        {
            _firings[^1] = _firings[^1] with { ToMs = timeMs };
        }
    }
}
