using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <summary>Merges the open and resolved alerts of two states. An alert that either seed has resolved stays resolved.</summary>
internal static class AlertListMerger
{
    private const string TakeoverReason = "another seed took over";

    /// <summary>
    /// Returns whether an alert describes a problem better than its twin from the other seed. A seed that had lost its agents does not
    /// know when the problem began.
    /// </summary>
    public static bool IsPreferred(AlertInfo alert, AlertInfo twin) =>
        (alert.SeedImpairment.Length > 0, alert.FiredMs).CompareTo((twin.SeedImpairment.Length > 0, twin.FiredMs)) < 0;

    /// <summary>Returns the resolved alerts, oldest first, followed by the open alerts.</summary>
    public static List<AlertInfo> Merge(MergeSide primary, MergeSide other)
    {
        var copies = other.Snapshot.Alerts.ToLookup(alert => alert.Id, StringComparer.Ordinal);
        List<AlertInfo> history = [];
        List<AlertInfo> remaining = [];
        foreach (var alert in primary.Snapshot.Alerts)
        {
            (alert.State == AlertState.Resolved ? history : remaining).Add(copies[alert.Id].Aggregate(alert, Combine));
        }

        remaining.AddRange(other.Snapshot.Alerts.Where(alert => primary.FindAlert(alert.Id) is null).Select(Adopt));
        Timeline.Insert(
            history,
            remaining.Where(alert => alert.State == AlertState.Resolved),
            alert => alert.ResolvedMs,
            AlertsState.MaxResolvedAlerts);
        return [.. history, .. remaining.Where(alert => alert.State != AlertState.Resolved)];
    }

    private static AlertInfo Combine(AlertInfo known, AlertInfo copy)
    {
        var isKnownResolved = known.State == AlertState.Resolved;
        var usesCopy = isKnownResolved == (copy.State == AlertState.Resolved) ? IsPreferred(copy, known) : !isKnownResolved;
        var merged = new AlertInfo(usesCopy ? copy : known)
        {
            NeedsConfirmation = known.NeedsConfirmation,
            UnacknowledgedMs = Math.Max(known.UnacknowledgedMs, copy.UnacknowledgedMs),
            Acknowledged = GetAcknowledgment(known, copy),
        };
        merged.MergedIds.Clear();
        merged.MergedIds.Add(known.MergedIds);
        merged.GroupIds.Clear();
        merged.GroupIds.Add(known.GroupIds.Union(copy.GroupIds));
        merged.Notified.Clear();
        merged.Notified.Add(known.Notified.Union(copy.Notified));
        return merged;
    }

    /// <summary>The latest acknowledgment applies, unless it has been removed since.</summary>
    private static Attribution? GetAcknowledgment(AlertInfo known, AlertInfo copy)
    {
        Attribution?[] remaining = [GetUnlessRemoved(known, copy), GetUnlessRemoved(copy, known)];
        return remaining.OfType<Attribution>().MaxBy(acknowledgment => acknowledgment.TimeMs);

        static Attribution? GetUnlessRemoved(AlertInfo alert, AlertInfo opposite) =>
            opposite.UnacknowledgedMs > alert.UnacknowledgedMs && opposite.UnacknowledgedMs >= alert.Acknowledged?.TimeMs
                ? null
                : alert.Acknowledged;
    }

    /// <summary>Takes over an alert that only the other seed has raised.</summary>
    private static AlertInfo Adopt(AlertInfo alert)
    {
        if (alert.State == AlertState.Resolved)
        {
            return alert;
        }

        var adopted = new AlertInfo(alert) { NeedsConfirmation = IsolationTracker.CanBeCausedByIsolation(alert) };
        if (alert.Rule == Rule.ReceiverFailureRuleName)
        {
            // The failure was observed from the other seed's network. The leader raises its own alert if its attempts fail too.
            adopted.State = AlertState.Resolved;
            adopted.ResolvedMs = Math.Max(alert.FiredMs, alert.UpdatedMs);
            adopted.Ended = TakeoverReason;
            adopted.FiredText = alert.FiredText.Length > 0 ? alert.FiredText : alert.Text;
            adopted.Text = $"receiver {ReceiverFailureAlerts.GetReceiver(alert)}: {TakeoverReason}";
            adopted.TextParts = null;
        }

        return adopted;
    }
}
