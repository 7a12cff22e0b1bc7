using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.Alerting.Checks.Placement;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.History;
using static ClusterMonitor.Messages.AvailabilityState;

namespace ClusterMonitor.Seed.Alerting.Checks.Quorum;

/// <summary>Finds the outages of a check that started and ended while the seed received no results from its locations.</summary>
internal static class MissedOutageFinder
{
    /// <summary>Returns the unobserved periods in which a quorum of locations was failing.</summary>
    public static List<StateInterval> Find(MonitoredCheck monitoredCheck, ProbeLocationRegistry locations, long nowMs)
    {
        var check = monitoredCheck.Check;
        var failures = monitoredCheck.LocationStates.SelectMany(location => location.EndedFailures)
            .Where(failure => HasStartedUnobserved(monitoredCheck.History, failure))
            .ToList();
        if (failures.Count == 0)
        {
            return [];
        }

        // Agents reconnect one at a time, so the quorum also counts those that have not reconnected yet.
        var quorum = Math.Max(1, Math.Min(Math.Min(check.Quorum, check.LocationCount), CountCandidates(check, locations)));
        var timesMs = failures.SelectMany(failure => new[] { failure.FromMs, failure.ToMs }).Distinct().Order().ToList();
        List<StateInterval> outages = [];
        foreach (var (fromMs, toMs) in timesMs.Zip(timesMs.Skip(1)))
        {
            var failing = failures.FindAll(failure => failure.FromMs <= fromMs && failure.ToMs >= toMs);
            if (failing.Count >= quorum)
            {
                outages.AddRange(monitoredCheck.History.GetIntervals(fromMs, Math.Min(toMs, nowMs))
                    .Where(interval => interval.State == AvailabilityUnknown)
                    .Select(interval => interval with { State = AvailabilityDown, Reason = failing[0].Reason }));
            }
        }

        return outages;
    }

    /// <summary>
    /// If a location loses its own network, its probes start failing at the moment the seed loses contact with it. A successful probe after
    /// that moment shows that the later failure had another cause.
    /// </summary>
    private static bool HasStartedUnobserved(AvailabilityHistory history, ProbeRun failure) =>
        history.GetIntervals(failure.PreviousProbeMs, failure.FromMs).All(interval => interval.State == AvailabilityUnknown);

    private static int CountCandidates(Check check, ProbeLocationRegistry locations) =>
        locations.All.Count(location => check.LocationSelector.Matches(location.Name, location.Labels));
}
