using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>
/// Determines the actual downtime of a check. The check state understates outages, because retries delay it and seed restarts reset it.
/// </summary>
/// <param name="earliestStartMs">The earliest time to which a new failure can be backdated.</param>
internal sealed class OutageReviewer(long earliestStartMs, IsolationReviewer isolation)
{
    /// <summary>Results are sent with the next sample.</summary>
    private const long DeliveryDelayMs = 1_000;

    private long _resumedMonotonicMs = long.MinValue;
    private long _lastFailedProbeMs;
    private bool _isFailing;

    /// <summary>The time from which a quorum of locations has been failing, including retries, or null.</summary>
    public long? FailingSinceMs { get; set; }

    /// <summary>Ignores the probes that started before now.</summary>
    public void DiscardProbes(ClockReading now)
    {
        _resumedMonotonicMs = now.MonotonicMs;
        earliestStartMs = now.WallMs;
        _isFailing = false;
    }

    /// <summary>Returns a period ending now and its corrected state, or null if no correction is needed.</summary>
    public StateInterval? Review(MonitoredCheck monitoredCheck, QuorumResult result, ProbeLocationRegistry locations, ClockReading now)
    {
        var reporting = monitoredCheck.LocationStates.FindAll(v => v.Status != LocationResult.NotRun);
        if (monitoredCheck.IsInMaintenance(now.WallMs))
        {
            FailingSinceMs = null;
            DiscardProbes(now);
            return null;
        }

        if (reporting.Max(v => v.FailedProbes?.LastMonotonicMs) is { } lastFailedMs)
        {
            _lastFailedProbeMs = now.ToWallMs(lastFailedMs);
        }

        var check = monitoredCheck.Check;
        var quorum = Math.Min(check.Quorum, reporting.Count);
        if (reporting.Count(v => v.Status != LocationResult.Passed) < quorum)
        {
            return EndFailure(monitoredCheck, now);
        }

        var startsMs = reporting.Where(v => v.FailedProbes?.LastMonotonicMs >= _resumedMonotonicMs)
            .Select(v => now.ToWallMs(v.FailedProbes!.Value.FirstMonotonicMs))
            .Order()
            .ToList();

        // The first agent to reconnect is a quorum on its own, although it may be the only one that cannot reach the target.
        if (quorum == 0 || startsMs.Count < quorum
            || (!_isFailing && quorum < Math.Min(check.Quorum, check.LocationCount) && locations.IsAwaitingAgent(check)))
        {
            _isFailing &= quorum > 0;
            return null;
        }

        if (FailingSinceMs is not { } sinceMs || (!_isFailing && HasLongGap(monitoredCheck.History, sinceMs, now)))
        {
            sinceMs = Math.Min(now.WallMs, Math.Max(earliestStartMs, startsMs[quorum - 1]));
        }

        FailingSinceMs = sinceMs;
        _isFailing = true;
        return result.State == AvailabilityDown ? new StateInterval(AvailabilityDown, sinceMs, now.WallMs, result.Reason) : null;
    }

    private static bool HasLongGap(AvailabilityHistory history, long sinceMs, ClockReading now) =>
        history.GetTotals(now.WallMs - sinceMs, now.WallMs).UnobservedMs > AvailabilityCalculator.MaxGapMs;

    private static Outage? FindOutage(AvailabilityHistory history, long sinceMs, ClockReading now) =>
        history.GetOutages(now.WallMs - sinceMs, now.WallMs) is [var first, ..] ? first : null;

    private StateInterval? EndFailure(MonitoredCheck check, ClockReading now)
    {
        StateInterval? correction = null;
        if (_isFailing && check.History.State == AvailabilityUnknown
            && FailingSinceMs is { } sinceMs && FindOutage(check.History, sinceMs, now) is { } outage)
        {
            // The outage was confirmed before a restart, and ended before the retries could confirm it again.
            correction = new StateInterval(AvailabilityDown, sinceMs, now.WallMs, outage.Reason);
        }

        if (FailingSinceMs is { } fromMs)
        {
            isolation.Add(check, new EndedFailure(fromMs, _lastFailedProbeMs, now.WallMs));
        }

        FailingSinceMs = null;
        _isFailing = false;

        // A probe that is already running may still fail.
        earliestStartMs = now.WallMs - check.Check.Task.TimeoutMs - DeliveryDelayMs;
        return correction;
    }
}
