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
    public bool Evaluate(MonitoredService service, ClockReading now)
    {
        if (service.Error is { } error)
        {
            return MarkFailed(service, error, now);
        }

        try
        {
            return EvaluateQuorum(service, now);
        }
        catch (Exception e)
        {
            return MarkFailed(service, failureLog.Report($"check {service.Check.Name}", e), now);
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
    private bool MarkFailed(MonitoredService service, string error, ClockReading now)
    {
        if (service.History.State != AvailabilityState.AvailabilityUnknown)
        {
            RecordTransition(service.Check.Name, AvailabilityState.AvailabilityUnknown, error, "", now.WallMs);
        }
        else if (service.Reason == error)
        {
            return false;
        }

        service.ReasonParts = error;
        service.IsUnassigned = true;
        return true;
    }

    private bool EvaluateQuorum(MonitoredService service, ClockReading now)
    {
        var flapping = QuorumResult.GetFlappingWarning(service);
        var slow = QuorumResult.GetSlowWarning(service);
        var slowReason = slow ?? QuorumResult.GetUnconfirmedSlowReason(service);
        var result = QuorumResult.Evaluate(service, locations, now.WallMs).WithWarning(slowReason).WithWarning(flapping);
        var warning = QuorumResult.GetWarning(service);
        var isCorrected = Corrector.Review(service, result, now);
        var wasExplained = service.IsDownDuringIsolation;
        service.IsDownDuringIsolation = result.State == AvailabilityState.AvailabilityDown && isolation.MayExplain(service);
        if (result.State != service.History.State)
        {
            var evidence = string.Join(
                "; ", service.LocationStates.Select(
                    v => $"{v.Location.Name}: {(v.IsFailing ? v.GetFailureReason(service.Check) : v.Status.Word())}"));
            RecordTransition(service.Check.Name, result.State, result.Reason, evidence, now.WallMs);
        }
        else if (!isCorrected && wasExplained == service.IsDownDuringIsolation
            && (result.Reason, warning, flapping, slow).Equals(service.Details))
        {
            return false;
        }

        service.ReasonParts = result.ReasonParts;
        service.Warning = warning;
        service.FlappingWarning = flapping;
        service.SlowWarning = slow;
        service.HasWarning = !string.IsNullOrEmpty(slowReason) || !string.IsNullOrEmpty(flapping) || !string.IsNullOrEmpty(warning?.Text);
        service.IsUnassigned = service.Check.Push is null && service.LocationStates.TrueForAll(v => v.Status == PlaceSays.NotDone)
            && result.Reason != ProbeLocationRegistry.AgentsOfflineReason;
        return true;
    }
}
