using ClusterMonitor.Seed.Alerts.Conditions;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts.Evaluation;

/// <summary>The subject of an alert: a rule, a node, and one of its devices, mounts, …. Each has one alert at a time.</summary>
/// <param name="NodeId">Id of the node; <see cref="SeedNode"/> for the seed itself.</param>
/// <param name="Instance"><c>mountpoint=/var</c>; empty when the node has only one.</param>
internal readonly record struct AlertKey(string Rule, string NodeId, string Instance)
{
    public const string SeedNode = "seed";

    public override string ToString() => $"{Rule}/{NodeId}/{Instance}";
}

internal enum ConditionPhase : byte
{
    Clear,

    /// <summary>True, not for long enough.</summary>
    Pending,

    /// <summary>True for long enough.</summary>
    Firing,

    /// <summary>It fires, and has been false, but not for long enough.</summary>
    Clearing,
}

internal enum ConditionStep : byte
{
    None,
    Began,

    /// <summary>It was pending, and is not true.</summary>
    Dropped,

    Fired,

    /// <summary>It has not been true for long enough.</summary>
    Cleared,

    /// <summary>It fires, and its node has stopped reporting.</summary>
    Lost,

    /// <summary>It fires still, and for a while nobody knew.</summary>
    Confirmed,

    /// <summary>The alert's subject was removed.</summary>
    Gone,
}

/// <summary>One condition on one thing of one node: true for how long? Pure: time is handed in, on the clock that never steps.</summary>
internal sealed class ConditionState(Rule rule, AlertKey key)
{
    private bool? _latest;
    private bool _hasNewThreshold;

    /// <summary>The rule as of the last reading of the file.</summary>
    public Rule Rule
    {
        get;
        set
        {
            _hasNewThreshold |= value.Condition is ThresholdCondition && value.Condition.Limit != field.Condition.Limit;
            field = value;
        }
    } = rule;

    public AlertKey Key { get; } = key;
    public ConditionPhase Phase { get; private set; }

    /// <summary>Start of the phase, steady clock.</summary>
    public long SinceMs { get; private set; }

    /// <summary>It fires, and its node has stopped reporting.</summary>
    public bool IsUnknown { get; private set; }

    /// <summary>Time it must be clear when it flaps, if that is longer than the rule's.</summary>
    public long CalmMs { get; set; }

    /// <summary>Whether the evaluator has it among those that time may change.</summary>
    public bool IsListed { get; set; }

    /// <summary>The newest value; NaN = none.</summary>
    public double Value { get; set; } = double.NaN;

    /// <summary>
    /// Whether the condition counts as true now: for hysteresis. A changed threshold has to be passed first, so that raising it above the
    /// current value ends the alert.
    /// </summary>
    public bool IsTrue => Phase != ConditionPhase.Clear && !_hasNewThreshold;

    /// <summary>Whether its alert is open.</summary>
    public bool IsFiring => Phase is ConditionPhase.Firing or ConditionPhase.Clearing;

    /// <summary>Whether time alone may change it.</summary>
    public bool Waits => Phase is ConditionPhase.Pending or ConditionPhase.Clearing && _latest is not null;

    /// <summary>When time alone changes its phase.</summary>
    public long DueMs => SinceMs + (Phase == ConditionPhase.Pending ? Rule.ForMs : Math.Max(Rule.ClearForMs, CalmMs));

    /// <summary>It fired before the seed was started.</summary>
    public void Recall(bool unknown, long nowMs)
    {
        Phase = ConditionPhase.Firing;
        SinceMs = nowMs;
        IsUnknown = unknown;
    }

    /// <param name="isTrue">Null: unknown.</param>
    /// <param name="trueSinceMs">Start of the condition, if known more precisely.</param>
    public ConditionStep Observe(bool? isTrue, long nowMs, long? trueSinceMs = null)
    {
        _latest = isTrue;
        if (isTrue is not { } truth)
        {
            return ConditionStep.None;
        }

        var wasUnknown = IsUnknown;
        IsUnknown = false;
        _hasNewThreshold &= !truth;
        switch (Phase)
        {
            case ConditionPhase.Clear when truth:
                Enter(ConditionPhase.Pending, Math.Min(nowMs, trueSinceMs ?? nowMs));
                return Due(nowMs) is ConditionStep.Fired ? ConditionStep.Fired : ConditionStep.Began;
            case ConditionPhase.Pending when !truth:
                Enter(ConditionPhase.Clear, nowMs);
                return ConditionStep.Dropped;
            case ConditionPhase.Firing when !truth:
                Enter(ConditionPhase.Clearing, nowMs);
                return Due(nowMs) is ConditionStep.Cleared ? ConditionStep.Cleared
                    : wasUnknown ? ConditionStep.Confirmed
                    : ConditionStep.None;
            case ConditionPhase.Clearing when truth:
                Enter(ConditionPhase.Firing, nowMs);
                return wasUnknown ? ConditionStep.Confirmed : ConditionStep.None;
            default:
                return Due(nowMs) is var step and not ConditionStep.None ? step
                    : wasUnknown && Phase != ConditionPhase.Clear ? ConditionStep.Confirmed
                    : ConditionStep.None;
        }
    }

    /// <summary>Looks at the time alone.</summary>
    public ConditionStep Due(long nowMs)
    {
        if (!Waits || nowMs < DueMs)
        {
            return ConditionStep.None;
        }

        if (Phase == ConditionPhase.Pending)
        {
            // Not the current time: the tick comes a little later, and people see the condition's real start.
            Enter(ConditionPhase.Firing, DueMs);
            return ConditionStep.Fired;
        }

        Enter(ConditionPhase.Clear, nowMs);
        CalmMs = 0;
        return ConditionStep.Cleared;
    }

    public ConditionStep LoseSight(long nowMs)
    {
        _latest = null;
        Value = double.NaN;
        if (Phase == ConditionPhase.Pending)
        {
            Enter(ConditionPhase.Clear, nowMs);
            return ConditionStep.Dropped;
        }

        if (Phase == ConditionPhase.Clearing)
        {
            Enter(ConditionPhase.Firing, nowMs);
        }

        if (Phase != ConditionPhase.Firing || IsUnknown)
        {
            return ConditionStep.None;
        }

        IsUnknown = true;
        return ConditionStep.Lost;
    }

    private void Enter(ConditionPhase phase, long sinceMs)
    {
        Phase = phase;
        SinceMs = sinceMs;
    }
}
