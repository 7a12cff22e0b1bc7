using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Alerting.Checks.Quorum;

namespace ClusterMonitor.Seed.Alerting.Checks;

/// <summary>Derives the state and warnings of a check from the results of its locations, and records the transitions.</summary>
/// <param name="seedName">The observer name recorded in the evidence.</param>
internal sealed class CheckStateEvaluator(
    ChecksState state, ProbeLocationRegistry locations, IsolationReviewer isolation, string seedName, FailureLog failureLog)
{
    private readonly List<IMessage> _events = [];

    public CheckCorrector Corrector => field ??= new(state, locations, isolation, RaiseEvent);

    /// <returns>True if the state, reason or warnings of the check have changed.</returns>
    public bool Evaluate(MonitoredCheck check, ClockReading now)
    {
        if (check.Error is { } error)
        {
            return MarkFailed(check, error, now);
        }

        try
        {
            return EvaluateQuorum(check, now);
        }
        catch (Exception e)
        {
            return MarkFailed(check, failureLog.Report($"check {check.Check.Name}", e), now);
        }
    }

    public void RecordTransition(string name, AvailabilityState to, string reason, string evidence, long timeMs) =>
        RaiseEvent(CreateTransition(name, to, reason, evidence, timeMs), default);

    public StateChanged CreateTransition(string name, AvailabilityState to, string reason, string evidence, long timeMs)
    {
        // Keep transition times monotonic even if the system clock moves backward.
        var history = state.GetOrCreateHistory(name);
        var lastTimeMs = history.Transitions is [.., var latest] ? latest.TimeMs : 0;
        return new StateChanged
        {
            NodeId = name,
            Name = name,
            TimeMs = Math.Max(timeMs, lastTimeMs),
            From = history.State,
            To = to,
            Reason = reason,
            Evidence = new Evidence { Observer = seedName, Detail = evidence },
        };
    }

    public void RaiseEvent(IMessage e, ClockReading now)
    {
        state.Apply(e, now);
        _events.Add(e);
    }

    public IReadOnlyList<IMessage> DrainEvents()
    {
        IMessage[] events = [.. _events];
        _events.Clear();
        return events;
    }

    /// <summary>The check is not being monitored, so it raises the same alert as a check that no agent can run.</summary>
    private bool MarkFailed(MonitoredCheck check, string error, ClockReading now)
    {
        if (check.History.State != AvailabilityState.AvailabilityUnknown)
        {
            RecordTransition(check.Check.Name, AvailabilityState.AvailabilityUnknown, error, "", now.WallMs);
        }
        else if (check.Reason == error)
        {
            return false;
        }

        check.ReasonParts = error;
        check.IsUnassigned = true;
        return true;
    }

    private bool EvaluateQuorum(MonitoredCheck check, ClockReading now)
    {
        var flapping = QuorumResult.GetFlappingWarning(check);
        var slow = QuorumResult.GetSlowWarning(check);
        var slowReason = slow ?? QuorumResult.GetUnconfirmedSlowReason(check);
        var result = QuorumResult.Evaluate(check, locations, now.WallMs).WithWarning(slowReason).WithWarning(flapping);
        var warning = QuorumResult.GetWarning(check);
        var isCorrected = Corrector.Review(check, result, now);
        var wasExplained = check.IsDownDuringIsolation;
        check.IsDownDuringIsolation = result.State == AvailabilityState.AvailabilityDown && isolation.MayExplain(check);
        if (result.State != check.History.State)
        {
            var evidence = string.Join(
                "; ", check.LocationStates.Select(
                    v => $"{v.Location.Name}: {(v.IsFailing ? v.GetFailureReason(check.Check) : v.Status.ToName())}"));
            RecordTransition(check.Check.Name, result.State, result.Reason, evidence, now.WallMs);
        }
        else if (!isCorrected && wasExplained == check.IsDownDuringIsolation
            && (result.Reason, warning, flapping, slow).Equals(check.Details))
        {
            return false;
        }

        check.ReasonParts = result.ReasonParts;
        check.Warning = warning;
        check.FlappingWarning = flapping;
        check.SlowWarning = slow;
        check.HasWarning = !string.IsNullOrEmpty(slowReason) || !string.IsNullOrEmpty(flapping) || !string.IsNullOrEmpty(warning?.Text);
        check.IsUnassigned = check.Check.Push is null && check.LocationStates.TrueForAll(v => v.Status == LocationResult.NotRun)
            && result.Reason != ProbeLocationRegistry.AgentsOfflineReason;
        return true;
    }
}
