using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <summary>
/// Combines the alert states of two seeds, so that nothing that either has sent to a recipient or confirmed to an operator is lost.
/// </summary>
internal static class AlertsMerger
{
    /// <summary>
    /// Returns a state that equals <paramref name="primary"/> if the other state adds nothing. Neither argument is modified. The timers and
    /// the recipient failures describe what the leader observes, so only those of <paramref name="primary"/> are kept.
    /// </summary>
    /// <param name="primary">The state of the leader.</param>
    /// <param name="other">A state that has diverged from the leader's, or is merely older.</param>
    /// <param name="tracksIncidents">Returns whether a receiver keeps an incident open until it gets a resolved notification.</param>
    public static AlertsSnapshot Merge(AlertsSnapshot primary, AlertsSnapshot other, Predicate<string> tracksIncidents)
    {
        var first = primary.Clone();
        var second = other.Clone();
        first.LastAlert = Math.Max(first.LastAlert, second.LastAlert);
        first.LastSilence = Math.Max(first.LastSilence, second.LastSilence);
        first.LastIncident = Math.Max(first.LastIncident, second.LastIncident);
        IdReconciler.Reconcile(first, second);

        var primarySide = new MergeSide(first);
        var otherSide = new MergeSide(second);
        var alerts = AlertListMerger.Merge(primarySide, otherSide);
        var merged = new AlertsSnapshot(first);
        merged.Alerts.Clear();
        merged.Alerts.Add(alerts);
        new DeliveryMerger(primarySide, otherSide, merged, tracksIncidents).Merge();
        MergeSilences(merged, second);
        MergeAuditLog(merged, second);
        merged.Evidence.Add(second.Evidence
            .IntersectBy(alerts.Select(alert => alert.Id), evidence => evidence.AlertId)
            .Where(evidence => primarySide.FindAlert(evidence.AlertId) is null));
        return merged;
    }

    private static void MergeSilences(AlertsSnapshot merged, AlertsSnapshot other)
    {
        var ended = merged.EndedSilences.Concat(other.EndedSilences).Select(IdReconciler.GetIdentity).ToHashSet();

        // Releases before 0.7.0 kept no ended silences, but the audit log shows that the leader has had them.
        var additions = other.Silences.Where(silence => !merged.Deeds.Any(entry => AlertsState.IsCreationOf(entry, silence)));
        var active = merged.Silences.UnionBy(additions, IdReconciler.GetIdentity)
            .Where(silence => !ended.Contains(IdReconciler.GetIdentity(silence)))
            .ToList();
        merged.Silences.Clear();
        merged.Silences.Add(active);
        Timeline.Insert(
            merged.EndedSilences,
            other.EndedSilences.ExceptBy(merged.EndedSilences.Select(IdReconciler.GetIdentity), IdReconciler.GetIdentity),
            silence => silence.Set?.TimeMs ?? 0,
            AlertsState.MaxEndedSilences);
    }

    private static void MergeAuditLog(AlertsSnapshot merged, AlertsSnapshot other)
    {
        var completed = other.Deeds.Where(entry => entry.Action is { EndedMs: > 0 }).ToLookup(entry => entry.Action.Id);
        for (var i = 0; i < merged.Deeds.Count; i++)
        {
            if (merged.Deeds[i].Action is { EndedMs: 0 } running && completed[running.Id].FirstOrDefault() is { } outcome)
            {
                merged.Deeds[i] = outcome;
            }
        }

        var previous = merged.Deeds.ToList();
        Timeline.Insert(
            merged.Deeds,
            other.Deeds.ExceptBy(previous.Select(GetIdentity), GetIdentity),
            entry => entry.Word?.TimeMs ?? 0,
            AlertsState.MaxAuditEntries);
        var evicted = previous.ExceptBy(merged.Deeds.Select(GetIdentity), GetIdentity);
        var stops = new StopActionTracker();
        foreach (var action in merged.Stops.Concat(evicted.Select(entry => entry.Action).OfType<MachineAction>()))
        {
            stops.Apply(action);
        }

        merged.Stops.Clear();
        merged.Stops.Add(stops.All);

        // The description of an action changes when it completes, and a clock correction can change its time.
        static (ulong ActionId, AlertWord? Word, string What) GetIdentity(AlertDeed entry) =>
            entry.Action is { } action ? (action.Id, null, "") : (0, entry.Word, entry.What);
    }
}
