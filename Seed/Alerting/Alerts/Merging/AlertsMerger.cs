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
    /// <param name="tracksAlertState">Returns whether a receiver keeps an incident open until it gets a resolved notification.</param>
    public static AlertsSnapshot Merge(AlertsSnapshot primary, AlertsSnapshot other, Predicate<string> tracksAlertState)
    {
        var first = primary.Clone();
        var second = other.Clone();
        first.LastAlert = Math.Max(first.LastAlert, second.LastAlert);
        first.LastMute = Math.Max(first.LastMute, second.LastMute);
        first.LastGroup = Math.Max(first.LastGroup, second.LastGroup);
        IdReconciler.Reconcile(first, second);

        var primarySide = new MergeSide(first);
        var otherSide = new MergeSide(second);
        var alerts = AlertListMerger.Merge(primarySide, otherSide);
        var merged = new AlertsSnapshot(first);
        merged.Alerts.Clear();
        merged.Alerts.Add(alerts);
        new DeliveryMerger(primarySide, otherSide, merged, tracksAlertState).Merge();
        MergeMutes(merged, second);
        MergeAuditLog(merged, second);
        merged.Evidence.Add(second.Evidence
            .IntersectBy(alerts.Select(alert => alert.Id), evidence => evidence.AlertId)
            .Where(evidence => primarySide.FindAlert(evidence.AlertId) is null));
        return merged;
    }

    private static void MergeMutes(AlertsSnapshot merged, AlertsSnapshot other)
    {
        var ended = merged.EndedMutes.Concat(other.EndedMutes).Select(IdReconciler.GetIdentity).ToHashSet();

        // Releases before 0.7.0 kept no ended mutes, but the audit log shows that the leader has had them.
        var additions = other.Mutes.Where(mute => !merged.OperatorEvents.Any(entry => AlertsState.IsCreationOf(entry, mute)));
        var active = merged.Mutes.UnionBy(additions, IdReconciler.GetIdentity)
            .Where(mute => !ended.Contains(IdReconciler.GetIdentity(mute)))
            .ToList();
        merged.Mutes.Clear();
        merged.Mutes.Add(active);
        Timeline.Insert(
            merged.EndedMutes,
            other.EndedMutes.ExceptBy(merged.EndedMutes.Select(IdReconciler.GetIdentity), IdReconciler.GetIdentity),
            mute => mute.Set?.TimeMs ?? 0,
            AlertsState.MaxEndedMutes);
    }

    private static void MergeAuditLog(AlertsSnapshot merged, AlertsSnapshot other)
    {
        var completed = other.OperatorEvents.Where(entry => entry.Action is { EndedMs: > 0 }).ToLookup(entry => entry.Action.Id);
        for (var i = 0; i < merged.OperatorEvents.Count; i++)
        {
            if (merged.OperatorEvents[i].Action is { EndedMs: 0 } running && completed[running.Id].FirstOrDefault() is { } outcome)
            {
                merged.OperatorEvents[i] = outcome;
            }
        }

        var previous = merged.OperatorEvents.ToList();
        Timeline.Insert(
            merged.OperatorEvents,
            other.OperatorEvents.ExceptBy(previous.Select(GetIdentity), GetIdentity),
            entry => entry.Attribution?.TimeMs ?? 0,
            AlertsState.MaxAuditEntries);
        var evicted = previous.ExceptBy(merged.OperatorEvents.Select(GetIdentity), GetIdentity);
        var stops = new StopActionTracker();
        foreach (var action in merged.Stops.Concat(evicted.Select(entry => entry.Action).OfType<ActionRecord>()))
        {
            stops.Apply(action);
        }

        merged.Stops.Clear();
        merged.Stops.Add(stops.All);

        // The description of an action changes when it completes, and a clock correction can change its time.
        static (ulong ActionId, Attribution? Word, string What) GetIdentity(OperatorEvent entry) =>
            entry.Action is { } action ? (action.Id, null, "") : (0, entry.Attribution, entry.Description);
    }
}
