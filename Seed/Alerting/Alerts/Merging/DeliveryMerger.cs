using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <summary>
/// Merges what two seeds have delivered and still owe. Each seed's groups are kept, because recipients know an incident by its group.
/// </summary>
/// <param name="merged">A copy of the primary state that already has the merged alerts. It receives the result.</param>
internal sealed class DeliveryMerger(MergeSide primary, MergeSide other, AlertsSnapshot merged, Predicate<string> tracksAlertState)
{
    private const string CanceledReason = "notification canceled";

    private readonly Dictionary<string, AlertInfo> _alerts = merged.Alerts.ToDictionary(alert => alert.Id, StringComparer.Ordinal);

    public void Merge()
    {
        MergeGroups();
        merged.Notifications.Add(other.GetPending("").Where(IsUnknownSummaryOrReport));
        MergeLog();
        MergeDeferredAlerts();
        foreach (var report in other.Snapshot.Reports)
        {
            if (merged.Reports.FirstOrDefault(known => known.Receiver == report.Receiver) is { } known)
            {
                known.UntilMs = Math.Max(known.UntilMs, report.UntilMs);
            }
            else
            {
                merged.Reports.Add(report);
            }
        }

        foreach (var (receiver, timeMs) in other.Snapshot.LastDeliveryMs)
        {
            merged.LastDeliveryMs[receiver] = Math.Max(timeMs, merged.LastDeliveryMs.GetValueOrDefault(receiver));
        }
    }

    private void MergeGroups()
    {
        var groups = new GroupMerger(primary, other, _alerts, tracksAlertState);
        var results = primary.Snapshot.Groups.Concat(other.Snapshot.Groups)
            .Concat(other.Snapshot.SettledGroups)
            .Select(info => info.Id)
            .Distinct(StringComparer.Ordinal)
            .Select(groups.Merge)
            .OfType<MergedGroup>()
            .ToDictionary(result => result.Info.Id, StringComparer.Ordinal);

        var live = merged.Groups.Where(info => !results.ContainsKey(info.Id)).ToList();
        var settled = merged.SettledGroups.Where(info => !results.ContainsKey(info.Id)).ToList();
        var pending = merged.Notifications.Where(notification => !results.ContainsKey(notification.GroupId)).ToList();
        Timeline.Insert(live, results.Values.Where(r => !r.IsSettled).Select(r => r.Info), info => info.OpenedMs, int.MaxValue);
        Timeline.Insert(
            settled,
            results.Values.Where(r => r.IsSettled).Select(r => r.Info),
            info => info.Records.Select(record => record.TimeMs).Append(info.OpenedMs).Max(),
            NotificationState.MaxSettledGroups);
        merged.Groups.Clear();
        merged.Groups.Add(live);
        merged.SettledGroups.Clear();
        merged.SettledGroups.Add(settled);
        merged.Notifications.Clear();
        merged.Notifications.Add(pending.Concat(results.Values.SelectMany(result => result.Pending)));
    }

    private bool IsUnknownSummaryOrReport(NotificationPlanned notification)
    {
        if (primary.GetPending("").Any(known => known.Key == notification.Key))
        {
            return false;
        }

        return notification.Report is null
            ? notification.Alerts.Any(
                id => _alerts.ContainsKey(id) && primary.GetDeliveries(id).All(entry => entry.Receiver != notification.Receiver))
            : GetReportedUntilMs(other) > GetReportedUntilMs(primary);

        long GetReportedUntilMs(MergeSide side) =>
            side.Snapshot.Reports.FirstOrDefault(r => r.Receiver == notification.Receiver)?.UntilMs ?? 0;
    }

    /// <summary>A successful delivery by either seed takes precedence over any other outcome.</summary>
    private void MergeLog()
    {
        var logs = merged.Deliveries.Where(log => _alerts.ContainsKey(log.AlertId)).ToList();
        var logsByAlert = logs.Where(log => log.Items.Count > 0)
            .DistinctBy(log => (log.AlertId, log.Items[0].IsRecovery))
            .ToDictionary(log => (log.AlertId, log.Items[0].IsRecovery));
        foreach (var source in other.Snapshot.Deliveries.Where(log => _alerts.ContainsKey(log.AlertId)))
        {
            foreach (var entry in source.Items)
            {
                if (!logsByAlert.TryGetValue((source.AlertId, entry.IsRecovery), out var log))
                {
                    logs.Add(logsByAlert[(source.AlertId, entry.IsRecovery)] = log = new AlertDeliveries { AlertId = source.AlertId });
                }

                var known = log.Items.FirstOrDefault(item => item.Receiver == entry.Receiver && item.Recipients.Equals(entry.Recipients));
                if (known is null)
                {
                    log.Items.Add(entry.Clone());
                }
                else if (DeliveryLog.IsAccepted(entry.State) && !DeliveryLog.IsAccepted(known.State))
                {
                    log.Items[log.Items.IndexOf(known)] = entry;
                }
            }
        }

        var pending = merged.Notifications
            .SelectMany(notification => notification.Alerts, (notification, id) => (id, notification.Receiver))
            .ToHashSet();
        foreach (var log in logs)
        {
            foreach (var entry in log.Items.Where(e => e.State == DeliveryState.Sending && !pending.Contains((log.AlertId, e.Receiver))))
            {
                entry.State = DeliveryState.NotDelivered;
                entry.Error = CanceledReason;
            }
        }

        merged.Deliveries.Clear();
        merged.Deliveries.Add(logs);
    }

    /// <summary>The leader has made its own decision about the alerts that it knows.</summary>
    private void MergeDeferredAlerts()
    {
        foreach (var deferred in other.Snapshot.Held)
        {
            var ids = deferred.Alerts.Where(id => _alerts.ContainsKey(id) && primary.FindAlert(id) is null).ToList();
            if (merged.Held.FirstOrDefault(known => known.Receiver == deferred.Receiver) is { } known)
            {
                known.Alerts.Add(ids);
            }
            else if (ids.Count > 0)
            {
                merged.Held.Add(new NotificationDeferred { Receiver = deferred.Receiver, Alerts = { ids } });
            }
        }
    }
}
