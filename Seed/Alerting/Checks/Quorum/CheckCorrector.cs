using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>Raises the events that correct the availability history of checks. States and alerts are not affected.</summary>
internal sealed class CheckCorrector(
    ChecksState state, ProbeLocationRegistry locations, IsolationReviewer isolation, Action<IMessage, ClockReading> raiseEvent)
{
    /// <summary>Prevents corrections caused only by delivery latency when a result confirms an outage without retries.</summary>
    private const long MinBackdatingMs = 1_000;

    private const string PauseReason = "no data: seed suspended or stalled, or clock set forward";

    /// <summary>Must be called before the transition to the state of <paramref name="result"/> is recorded.</summary>
    /// <returns>True if the history was corrected.</returns>
    public bool Review(MonitoredCheck check, QuorumResult result, ClockReading now)
    {
        if (check.Check.Push is not null)
        {
            return false;
        }

        // Agents keep probing while no seed is running, so a failure can have started during that time.
        var reviewer = check.Reviewer ??= new OutageReviewer(
            check.History.Transitions is [.., { To: AvailabilityUnknown } last] ? last.TimeMs : now.WallMs, isolation);
        var name = check.Check.Name;
        reviewer.FailingSinceMs = state.GetFailingSinceMs(name);
        var correction = reviewer.Review(check, result, locations, now);
        if (reviewer.FailingSinceMs != state.GetFailingSinceMs(name))
        {
            raiseEvent(
                new SeedLivenessMarker { CheckFailure = new CheckFailure { Check = name, SinceMs = reviewer.FailingSinceMs ?? 0 } }, now);
        }

        var hasMissedOutages = RecordMissedOutages(check, now);
        if (correction is not { } interval || !Record(check, interval, now))
        {
            return hasMissedOutages;
        }

        check.PendingCorrection = interval;
        return true;
    }

    /// <summary>Excludes a period in which the seed was not running. Membership does the same for devices.</summary>
    public void ExcludePause(MonitoredCheck check, SeedPaused pause, ClockReading now)
    {
        check.Reviewer?.DiscardProbes(now);
        if (check.History.GetTransitionAt(pause.FromMs)?.To is AvailabilityUp or AvailabilityDown)
        {
            Record(check, new StateInterval(AvailabilityUnknown, pause.FromMs, pause.ToMs, PauseReason), now);
        }
    }

    /// <summary>Removes the downtime of a failure that the seed's own network has caused.</summary>
    /// <returns>True if the history was corrected.</returns>
    public bool Excuse(MonitoredCheck check, StateInterval failure, ClockReading now)
    {
        if (!check.History.GetIntervals(failure.FromMs, failure.ToMs).Any(interval => interval.State == AvailabilityDown))
        {
            return false;
        }

        check.PendingCorrection = failure;
        return Record(check, failure, now);
    }

    private bool RecordMissedOutages(MonitoredCheck check, ClockReading now)
    {
        var isCorrected = false;
        foreach (var outage in MissedOutageFinder.Find(check, locations, now.WallMs))
        {
            if (!Record(check, outage, now))
            {
                continue;
            }

            isCorrected = true;
            if (check.Check.IsDevice)
            {
                check.PendingOutages = check.PendingOutages.Add(outage);
            }
        }

        return isCorrected;
    }

    private bool Record(MonitoredCheck check, StateInterval interval, ClockReading now)
    {
        var parts = check.History.GetDifferingParts(interval);
        parts.RemoveAll(part => part.State == AvailabilityDown && part.ToMs - part.FromMs < MinBackdatingMs);
        foreach (var part in parts)
        {
            var correction = new AvailabilityCorrection
            {
                NodeId = check.Check.Name,
                TimeMs = now.WallMs,
                FromMs = part.FromMs,
                ToMs = part.ToMs,
                State = part.State,
                Reason = part.Reason,
            };
            raiseEvent(new SeedLivenessMarker { AvailabilityCorrection = correction }, now);
        }

        return parts.Count > 0;
    }
}
