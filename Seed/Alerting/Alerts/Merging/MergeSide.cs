namespace ClusterMonitor.Seed.Alerting.Alerts.Merging;

/// <summary>An index of one of the two states in a merge, after <see cref="IdReconciler"/> has aligned their IDs.</summary>
internal sealed class MergeSide(AlertsSnapshot snapshot)
{
    private readonly ILookup<string, AlertInfo> _alerts = snapshot.Alerts.ToLookup(alert => alert.Id, StringComparer.Ordinal);

    private readonly ILookup<string, AlertGroupInfo> _groups =
        snapshot.Groups.Concat(snapshot.SettledGroups.Reverse()).ToLookup(info => info.Id, StringComparer.Ordinal);

    private readonly HashSet<string> _liveGroupIds = snapshot.Groups.Select(info => info.Id).ToHashSet(StringComparer.Ordinal);

    private readonly ILookup<string, NotificationPlanned> _pending =
        snapshot.Notifications.ToLookup(notification => notification.GroupId, StringComparer.Ordinal);

    private readonly ILookup<string, AlertDelivery> _deliveries = snapshot.Deliveries
        .SelectMany(alert => alert.Items, (alert, item) => (alert.AlertId, Item: item))
        .ToLookup(entry => entry.AlertId, entry => entry.Item, StringComparer.Ordinal);

    public AlertsSnapshot Snapshot => snapshot;

    public AlertInfo? FindAlert(string id) => _alerts[id].FirstOrDefault();

    /// <summary>Returns a live or settled group.</summary>
    public AlertGroupInfo? FindGroup(string id) => _groups[id].FirstOrDefault();

    public bool IsLive(string groupId) => _liveGroupIds.Contains(groupId);

    /// <param name="groupId">The group, or an empty string for reports and summaries.</param>
    public IEnumerable<NotificationPlanned> GetPending(string groupId) => _pending[groupId];

    public IEnumerable<AlertDelivery> GetDeliveries(string alertId) => _deliveries[alertId];

    public bool HasDelivery(string alertId, RecipientState record, bool isRecovery) => _deliveries[alertId].Any(
        entry => entry.IsRecovery == isRecovery && entry.Receiver == record.Receiver
            && entry.Recipients.FirstOrDefault("") == record.Recipient);

    public RecipientFailure? FindFailure(RecipientState record) =>
        snapshot.RecipientFailures.FirstOrDefault(failure => failure.Receiver == record.Receiver && failure.Recipient == record.Recipient);
}
