using ClusterMonitor.Seed.Alerting.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerting.Alerts.Evaluation;

internal enum ConditionPhase : byte
{
    Clear,

    /// <summary>The condition is true, but the rule's <c>for</c> duration has not elapsed.</summary>
    Pending,

    /// <summary>The condition has been true for at least the rule's <c>for</c> duration.</summary>
    Firing,

    /// <summary>The condition is false, but the alert keeps firing until the resolve delay elapses.</summary>
    Clearing,
}

internal enum ConditionTransition : byte
{
    None,
    BecamePending,

    /// <summary>A pending condition became false before firing.</summary>
    Dropped,

    Fired,

    /// <summary>The condition has been false for the full resolve delay.</summary>
    Cleared,

    /// <summary>The node of a firing alert stopped reporting.</summary>
    DataLost,

    /// <summary>New data confirmed an alert whose state was unknown.</summary>
    Confirmed,

    /// <summary>The alert's series, container or unit has been missing for longer than the stale timeout.</summary>
    Removed,
}

/// <summary>The state machine for one condition on one instance. All times are monotonic milliseconds supplied by the caller.</summary>
/// <param name="restoredTimers">The timers from before a restart, or null in a backtest.</param>
internal sealed class ConditionState(Rule rule, AlertKey key, RestoredTimers? restoredTimers = null)
{
    private bool? _lastResult;
    private bool _hasNewThreshold;
    private long _earliestClearMs = long.MinValue;
    private Queue<long>? _occurrencesMs;

    /// <summary>The most recently loaded version of the rule.</summary>
    public Rule Rule
    {
        get;
        set
        {
            var isNewThreshold = value.Comparison is not null && value.Condition.ThresholdValue != field.Condition.ThresholdValue;
            _hasNewThreshold |= isNewThreshold;
            IsClearedByNewThreshold |= isNewThreshold && Phase == ConditionPhase.Firing;
            field = value;
        }
    } = rule;

    public AlertKey Key { get; } = key;
    public ConditionPhase Phase { get; private set; }

    /// <summary>The start of the current phase, in monotonic milliseconds.</summary>
    public long PhaseStartMs { get; private set; }

    /// <summary>Whether the alert is firing but its node has stopped reporting.</summary>
    public bool IsUnknown { get; private set; }

    /// <summary>
    /// How long a flapping condition must stay false before the alert resolves. Applies only if it exceeds the rule's resolve delay.
    /// </summary>
    public long StableForMs { get; set; }

    /// <summary>How long the condition had been false when its alert last resolved.</summary>
    public long ClearDelayMs { get; private set; }

    /// <summary>Whether the condition was true until its threshold changed, and has not been true since.</summary>
    public bool IsClearedByNewThreshold { get; private set; }

    /// <summary>Whether monitoring has been interrupted since the condition was last seen to be true.</summary>
    public bool IsEndUnobserved { get; private set; }

    /// <summary>
    /// The time at which a condition that has become true again under an open alert would fire without that alert, or null if unknown.
    /// </summary>
    public long? RefireMs { get; private set; }

    /// <summary>How long the condition must be true before it fires. Applies only if it exceeds the rule's <c>for</c> duration.</summary>
    public long MinPendingMs { get; set; }

    /// <summary>Whether the evaluator is tracking this condition's deadline.</summary>
    public bool IsScheduled { get; set; }

    /// <summary>The most recent value, or NaN if there is none.</summary>
    public double Value { get; set; } = double.NaN;

    /// <summary>The time of the latest value that the alert text can show, or null if there has been none since the seed started.</summary>
    public long? MeasuredMs { get; private set; }

    /// <summary>Whether the alert text is updated during recovery. False for a threshold of 0, because such rules detect events.</summary>
    public bool ShowsRecoveringValue => Rule.Condition.ThresholdValue is not (null or 0);

    /// <summary>
    /// Whether the condition counts as true for hysteresis. Hysteresis is reset when the threshold changes, so raising the threshold above
    /// the current value resolves the alert.
    /// </summary>
    public bool IsTrue => (Phase != ConditionPhase.Clear || IsOccurring || HasRestoredTimer) && !_hasNewThreshold;

    /// <summary>Whether the condition was pending before a restart. Its timer continues if the next known result is true.</summary>
    public bool HasRestoredTimer => restoredTimers is not null && restoredTimers.Contains(Key);

    /// <summary>Whether the condition of a rule with <c>times</c> is currently true, even if it has not occurred often enough.</summary>
    public bool IsOccurring { get; private set; }

    /// <summary>Whether the condition has an open alert.</summary>
    public bool IsFiring => Phase is ConditionPhase.Firing or ConditionPhase.Clearing;

    /// <summary>Whether the phase can change without new data.</summary>
    public bool HasDeadline => Phase is ConditionPhase.Pending or ConditionPhase.Clearing && _lastResult is not null;

    /// <summary>The time of the next timed phase change, in monotonic milliseconds.</summary>
    public long DueMs => Phase == ConditionPhase.Pending
        ? PhaseStartMs + Math.Max(Rule.ForMs, MinPendingMs)
        : Math.Max(PhaseStartMs + Math.Max(Rule.ClearForMs, StableForMs), _earliestClearMs);

    /// <summary>Restores a condition that was firing before the seed started.</summary>
    public void RestoreFiring(bool isUnknown, long nowMs)
    {
        Phase = ConditionPhase.Firing;
        PhaseStartMs = nowMs;
        IsUnknown = isUnknown;
        IsEndUnobserved = true;
    }

    /// <param name="isTrue">The evaluation result, or null if unknown.</param>
    /// <param name="trueSinceMs">The exact time at which the condition became true, if known.</param>
    /// <param name="isExpected">Whether an occurrence that starts now is excluded from the rule's <c>times</c>.</param>
    public ConditionTransition Observe(bool? isTrue, long nowMs, long? trueSinceMs = null, bool isExpected = false)
    {
        if (Rule.Recurrence is null)
        {
            IsOccurring = false;
        }
        else if (isTrue is { } isOccurring)
        {
            isTrue = CountOccurrence(Rule.Recurrence, isOccurring, isExpected, nowMs);
        }

        if (!double.IsNaN(Value) && (isTrue is not false || ShowsRecoveringValue))
        {
            MeasuredMs = nowMs;
        }

        _lastResult = isTrue;
        if (isTrue is not { } result)
        {
            return ConditionTransition.None;
        }

        if (result && (Phase != ConditionPhase.Firing || IsEndUnobserved))
        {
            RefireMs = Phase switch
            {
                ConditionPhase.Clearing => Math.Min(nowMs, trueSinceMs ?? nowMs) + Rule.ForMs,
                ConditionPhase.Firing => trueSinceMs + Rule.ForMs,
                _ => null,
            };
        }

        var elapsedMs = restoredTimers?.Take(Key) ?? 0;
        var wasUnknown = IsUnknown;
        IsUnknown = false;
        IsEndUnobserved &= !result;
        _hasNewThreshold &= !result;
        IsClearedByNewThreshold &= !result;
        switch (Phase)
        {
            case ConditionPhase.Clear when result:
                EnterPhase(ConditionPhase.Pending, Math.Min(nowMs - Math.Min(elapsedMs, Rule.ForMs), trueSinceMs ?? nowMs));
                return Advance(nowMs) is ConditionTransition.Fired ? ConditionTransition.Fired : ConditionTransition.BecamePending;
            case ConditionPhase.Pending when !result:
                EnterPhase(ConditionPhase.Clear, nowMs);
                return ConditionTransition.Dropped;
            case ConditionPhase.Firing when !result:
                EnterPhase(ConditionPhase.Clearing, nowMs);
                break;
            case ConditionPhase.Clearing when result:
                EnterPhase(ConditionPhase.Firing, nowMs);
                break;
        }

        var step = Advance(nowMs);
        return step == ConditionTransition.None && wasUnknown && Phase != ConditionPhase.Clear ? ConditionTransition.Confirmed : step;
    }

    /// <summary>Applies the timed phase change if its deadline has passed.</summary>
    public ConditionTransition Advance(long nowMs)
    {
        if (!HasDeadline || nowMs < DueMs)
        {
            return ConditionTransition.None;
        }

        if (Phase == ConditionPhase.Pending)
        {
            // Use the deadline instead of the current time, so that tick latency does not shift the reported start.
            EnterPhase(ConditionPhase.Firing, DueMs);
            return ConditionTransition.Fired;
        }

        ClearDelayMs = nowMs - PhaseStartMs;
        EnterPhase(ConditionPhase.Clear, nowMs);
        StableForMs = 0;
        return ConditionTransition.Cleared;
    }

    /// <summary>Fires a pending condition without waiting for its delay, and keeps it firing at least until the given time.</summary>
    public ConditionTransition FireEarly(long earliestClearMs)
    {
        _earliestClearMs = earliestClearMs;
        return Advance(DueMs);
    }

    public ConditionTransition MarkUnknown(long nowMs)
    {
        _lastResult = null;
        Value = double.NaN;
        if (Phase == ConditionPhase.Pending)
        {
            EnterPhase(ConditionPhase.Clear, nowMs);
            return ConditionTransition.Dropped;
        }

        if (Phase == ConditionPhase.Clearing)
        {
            EnterPhase(ConditionPhase.Firing, nowMs);
        }

        if (Phase != ConditionPhase.Firing || IsUnknown)
        {
            return ConditionTransition.None;
        }

        IsUnknown = true;
        IsEndUnobserved = true;
        return ConditionTransition.DataLost;
    }

    /// <summary>Returns to the initial state because the object that the condition describes is gone.</summary>
    public ConditionTransition Remove(long nowMs)
    {
        EnterPhase(ConditionPhase.Clear, nowMs);
        IsUnknown = false;
        StableForMs = 0;
        return ConditionTransition.Removed;
    }

    /// <summary>Returns whether the condition counts as true. Once the alert is firing, any further occurrence keeps it open.</summary>
    private bool CountOccurrence(Recurrence recurrence, bool isOccurring, bool isExpected, long nowMs)
    {
        var hasStarted = isOccurring && !IsOccurring;
        IsOccurring = isOccurring;
        if (Phase != ConditionPhase.Clear || !hasStarted || isExpected)
        {
            if (IsFiring)
            {
                _occurrencesMs = null;
            }

            return isOccurring && Phase != ConditionPhase.Clear;
        }

        (_occurrencesMs ??= []).Enqueue(nowMs);
        while (_occurrencesMs.Count > recurrence.Times || nowMs - _occurrencesMs.Peek() > recurrence.WithinMs)
        {
            _occurrencesMs.Dequeue();
        }

        return _occurrencesMs.Count == recurrence.Times;
    }

    private void EnterPhase(ConditionPhase phase, long sinceMs)
    {
        Phase = phase;
        PhaseStartMs = sinceMs;
    }
}
