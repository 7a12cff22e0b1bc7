using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>The part of the event-sourced alert state that tracks the delivered and pending notifications of each recipient.</summary>
/// <param name="findAlert">Returns an open or resolved alert, or null if it has expired.</param>
internal sealed class NotificationState(Func<string, AlertInfo?> findAlert)
{
    /// <summary>Covers the groups that can settle during a network partition, at about 1 KB of memory each.</summary>
    public const int MaxSettledGroups = 1_000;

    private readonly Queue<AlertGroupInfo> _settledGroups = new();
    private readonly Dictionary<string, AlertGroup> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<AlertGroup>> _groupsByAlert = new(StringComparer.Ordinal);
    private readonly Dictionary<string, NotificationPlanned> _pending = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _deferredAlerts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _lastDeliveryMs = new(StringComparer.Ordinal);

    /// <summary>The alert groups that have open alerts or undelivered resolved notifications.</summary>
    public IReadOnlyDictionary<string, AlertGroup> Groups => _groups;

    /// <summary>The notifications that have been neither accepted nor abandoned, by key.</summary>
    public IReadOnlyDictionary<string, NotificationPlanned> Pending => _pending;

    /// <summary>The IDs of the alerts deferred by quiet hours, keyed by receiver.</summary>
    public IReadOnlyDictionary<string, HashSet<string>> DeferredAlerts => _deferredAlerts;

    /// <summary>The time of the last successful delivery, keyed by receiver.</summary>
    public IReadOnlyDictionary<string, long> LastDeliveryMs => _lastDeliveryMs;

    public DeliveryLog Log { get; } = new(findAlert);

    public IReadOnlyList<AlertGroup> GetGroups(string alertId) => _groupsByAlert.TryGetValue(alertId, out var groups) ? groups : [];

    /// <summary>Returns null for a report or a summary of quiet hours, which belong to no group.</summary>
    public RecipientRecord? FindRecord(NotificationPlanned notification) =>
        _groups.GetValueOrDefault(notification.GroupId)?.FindRecord(RecipientId.Of(notification));

    /// <summary>
    /// Returns the sorted names of the receivers that accepted a notification about the alert for at least one recipient.
    /// </summary>
    public IEnumerable<string> GetNotifiedReceivers(string alertId) =>
        Log.GetView(alertId).Where(delivery => DeliveryLog.IsAccepted(delivery.State)).Select(delivery => delivery.Receiver).Distinct();

    public IReadOnlyList<AlertDelivery> GetRecoveryDeliveries(AlertInfo alert)
    {
        if (alert.State != AlertState.Resolved)
        {
            return [];
        }

        var owed = GetGroups(alert.Id).SelectMany(alertGroup => alertGroup.Records).Where(record => record.Contains(alert.Id));
        return Log.GetRecoveryView(alert, owed.Select(record => record.Recipient));
    }

    /// <summary>Returns the open alerts that a notification announces to its recipient for the first time.</summary>
    public IEnumerable<AlertInfo> GetOwedAlerts(NotificationPlanned notification) => notification.AnnouncesOpenAlerts()
        ? GetUnacceptedAlertIds(notification).Where(IsOpen).Select(id => findAlert(id)!)
        : [];

    public bool IsDueOrDeferred(string alertId) => Log.IsSentOrPending(alertId) || _deferredAlerts.Values.Any(ids => ids.Contains(alertId));

    /// <summary>An event can be applied twice if the journal did not confirm it.</summary>
    public void Apply(DeliveryEvent e, ClockReading now)
    {
        switch (e)
        {
            case GroupExtended grouped:
                Join(grouped.Joined, now);
                break;
            case NotificationAdded { Notification: var planned } when !_pending.ContainsKey(planned.Key):
                Plan(planned, now);
                break;
            case NotificationAccepted accepted when _pending.Remove(accepted.Key, out var notification):
                _lastDeliveryMs[notification.Receiver] = accepted.TimeMs;
                Accept(notification, accepted, now);
                break;
            case NotificationCanceled canceled when _pending.Remove(canceled.Key, out var notification):
                Cancel(notification, canceled);
                break;
            case NotificationClosed closed when _pending.Remove(closed.Key, out var notification):
                Close(notification, closed, now);
                break;
            case AlertsDeferred deferred:
                Defer(deferred.Receiver, deferred.AlertIds);
                break;
            case QuietHoursEnded ended:
                _deferredAlerts.Remove(ended.Receiver);
                break;
            case RecipientFailed failed:
                Log.SetFailure(failed.Failure);
                break;
            case RecipientFailureCleared cleared:
                Log.ClearFailure(cleared.Recipient);
                break;
            case RecipientRemoved removed when _groups.TryGetValue(removed.GroupId, out var alertGroup):
                alertGroup.Apply(removed, now);
                RemoveIfSettled(alertGroup);
                break;
        }
    }

    public void OnAlertResolved(string alertId)
    {
        foreach (var alertGroup in GetGroups(alertId).ToList())
        {
            RemoveIfSettled(alertGroup);
        }
    }

    public void Correct(ClockCorrection correction)
    {
        Log.Correct(correction);
        foreach (var (receiver, timeMs) in _lastDeliveryMs.ToList())
        {
            _lastDeliveryMs[receiver] = correction.Apply(timeMs);
        }
    }

    /// <summary>Must be called after the alerts have been loaded.</summary>
    public void Load(AlertsSnapshot snapshot, ClockReading now)
    {
        Log.Load(snapshot);
        foreach (var info in snapshot.SettledGroups)
        {
            _settledGroups.Enqueue(info);
        }

        foreach (var info in snapshot.Groups)
        {
            var alertGroup = new AlertGroup(info, now);
            _groups[info.Id] = alertGroup;
            IndexGroup(alertGroup, info.Alerts);
        }

        var currentIds = snapshot.Groups.Where(info => !AlertGroup.IsLegacy(info)).Select(info => info.Id).ToHashSet();
        foreach (var notification in snapshot.Notifications.OrderBy(p => p.TimeMs))
        {
            AddPending(notification, isLegacy: !currentIds.Contains(notification.GroupId), now);
            SetDeliveryState(notification, DeliveryState.Sending, notification.TimeMs);
        }

        foreach (var alertGroup in _groups.Values.Where(g => !currentIds.Contains(g.Id)).ToList())
        {
            AddLegacyDeliveries(alertGroup);
            RemoveIfSettled(alertGroup);
        }

        foreach (var deferred in snapshot.Held)
        {
            Defer(deferred.Receiver, deferred.Alerts);
        }

        foreach (var (receiver, timeMs) in snapshot.LastDeliveryMs)
        {
            _lastDeliveryMs[receiver] = timeMs;
        }
    }

    public void Save(AlertsSnapshot snapshot)
    {
        Log.Save(snapshot);
        snapshot.Groups.Add(_groups.Values.Select(alertGroup => alertGroup.ToProto()));
        snapshot.SettledGroups.Add(_settledGroups);
        snapshot.Notifications.Add(_pending.Values);
        snapshot.Held.Add(
            _deferredAlerts.Where(h => h.Value.Count > 0).Select(h => new NotificationDeferred { Receiver = h.Key, Alerts = { h.Value } }));
        snapshot.LastDeliveryMs.Add(_lastDeliveryMs);
    }

    private bool IsOpen(string alertId) => findAlert(alertId) is { State: not AlertState.Resolved };

    private void Join(AlertsGrouped joined, ClockReading now)
    {
        if (!_groups.TryGetValue(joined.Id, out var alertGroup))
        {
            alertGroup = new AlertGroup(new AlertGroupInfo { Id = joined.Id, Group = joined.Group, OpenedMs = joined.TimeMs }, now);
            _groups.Add(joined.Id, alertGroup);
        }

        alertGroup.AddAlerts(joined.Alerts, joined.TimeMs, now);
        IndexGroup(alertGroup, joined.Alerts);
    }

    private void Plan(NotificationPlanned planned, ClockReading now)
    {
        _deferredAlerts.GetValueOrDefault(planned.Receiver)?.ExceptWith(planned.Alerts);

        // A key is used twice if the notification is imported from the outbox of release 0.1.0.
        AddPending(planned, isLegacy: _groups.GetValueOrDefault(planned.GroupId)?.HasUsedKey(planned) == true, now);
        SetDeliveryState(planned, DeliveryState.Sending, planned.TimeMs);
    }

    private void Defer(string receiver, IEnumerable<string> alertIds)
    {
        _deferredAlerts.TryAdd(receiver, new HashSet<string>(StringComparer.Ordinal));
        _deferredAlerts[receiver].UnionWith(alertIds);
    }

    private IEnumerable<string> GetUnacceptedAlertIds(NotificationPlanned notification) =>
        FindRecord(notification) is { } record ? notification.Alerts.Where(id => !record.Accepted.Contains(id)) : notification.Alerts;

    private void AddPending(NotificationPlanned notification, bool isLegacy, ClockReading now)
    {
        _pending[notification.Key] = notification;
        if (notification.GroupId.Length == 0)
        {
            return;
        }

        if (!_groups.TryGetValue(notification.GroupId, out var alertGroup))
        {
            alertGroup = AlertGroup.FromNotification(notification, now);
            _groups.Add(alertGroup.Id, alertGroup);
            isLegacy = true;
        }

        var record = alertGroup.Add(notification, now);
        if (isLegacy)
        {
            record.UndoLegacyAcceptance(notification);
        }
    }

    /// <summary>Releases before 0.6.0 did not record when an alert was delivered.</summary>
    private void AddLegacyDeliveries(AlertGroup alertGroup)
    {
        foreach (var record in alertGroup.Records)
        {
            foreach (var alertId in record.Accepted.Where(id => findAlert(id) is not null))
            {
                Log.Set(alertId, record.Recipient, DeliveryState.Delivered, timeMs: 0);
            }
        }
    }

    private void Accept(NotificationPlanned notification, NotificationAccepted accepted, ClockReading now)
    {
        SetDeliveryState(notification, accepted.IsQueued ? DeliveryState.Accepted : DeliveryState.Delivered, accepted.TimeMs);
        var timeMs = accepted.TimeMs > 0 ? accepted.TimeMs : notification.TimeMs;
        FindRecord(notification)?.Accept(notification, timeMs, accepted.MessageId, now);
        RemoveIfSettled(_groups.GetValueOrDefault(notification.GroupId));
    }

    private void Cancel(NotificationPlanned notification, NotificationCanceled canceled)
    {
        SetDeliveryState(notification, DeliveryState.NotDelivered, notification.TimeMs, canceled);
        List<string> waivedAlertIds = canceled switch
        {
            NotificationRejected => [.. notification.Alerts],
            NotificationAbandoned when notification.GetKind() == NotificationKind.Resolved => [.. notification.Alerts],

            // Resolved alerts stay owed, and are reported as missed.
            NotificationAbandoned when notification.AnnouncesOpenAlerts() => [.. notification.Alerts.Where(IsOpen)],
            _ => [],
        };
        FindRecord(notification)?.Remove(notification, waivedAlertIds);
        RemoveIfSettled(_groups.GetValueOrDefault(notification.GroupId));
    }

    /// <summary>
    /// Releases before 0.3.0 recorded delivered and abandoned notifications identically. Their open alerts are recognized by the missing
    /// text parts. For resolved alerts the distinction is irrelevant, because nothing more is sent.
    /// </summary>
    private void Close(NotificationPlanned notification, NotificationClosed closed, ClockReading now)
    {
        if (closed.MessageId.Length > 0
            || notification.Alerts.Any(id => findAlert(id) is { State: not AlertState.Resolved, TextParts: null }))
        {
            Accept(notification, new NotificationAccepted(closed.Key, TimeMs: 0, closed.MessageId, IsQueued: false), now);
        }
        else if (notification.AnnouncesOpenAlerts())
        {
            Cancel(notification, new NotificationWithdrawn(closed.Key, Reason: ""));
        }
        else
        {
            Cancel(notification, new NotificationAbandoned(closed.Key, Reason: ""));
        }
    }

    private void SetDeliveryState(NotificationPlanned notification, DeliveryState state, long timeMs, NotificationCanceled? canceled = null)
    {
        if (notification.GetKind() == NotificationKind.Resolved)
        {
            SetRecoveryState(notification, state, timeMs, canceled?.Reason ?? "");
        }

        if (notification.OnlyUpdatesAlertState || (notification.GetKind() == NotificationKind.Reminder && !DeliveryLog.IsAccepted(state)))
        {
            return;
        }

        var recipient = RecipientId.Of(notification);
        foreach (var alertId in GetUnacceptedAlertIds(notification).Where(id => findAlert(id) is not null))
        {
            var error = canceled?.Causes.GetValueOrDefault(alertId) is { } cause ? Log.FormatReason(recipient, cause) : canceled?.Reason;
            Log.Set(alertId, recipient, state, timeMs, error ?? "");
        }
    }

    private void SetRecoveryState(NotificationPlanned notification, DeliveryState state, long timeMs, string error)
    {
        var recipient = RecipientId.Of(notification);
        foreach (var alertId in notification.Alerts.Where(id => findAlert(id) is not null))
        {
            // Without a reason, the outcome is unknown: releases before 0.3.0 recorded delivered and abandoned notifications identically.
            if (state == DeliveryState.NotDelivered && error.Length == 0)
            {
                Log.RemoveRecovery(alertId, recipient);
            }
            else
            {
                Log.Set(alertId, recipient, state, timeMs, error, isRecovery: true);
            }
        }
    }

    private void IndexGroup(AlertGroup alertGroup, IEnumerable<string> alerts)
    {
        foreach (var id in alerts)
        {
            if (!_groupsByAlert.TryGetValue(id, out var groups))
            {
                _groupsByAlert.Add(id, groups = []);
            }

            if (!groups.Contains(alertGroup))
            {
                groups.Add(alertGroup);
            }
        }
    }

    private void RemoveIfSettled(AlertGroup? alertGroup)
    {
        if (alertGroup is null || !alertGroup.Records.All(record => record.IsSettled) || alertGroup.AlertIds.Any(IsOpen))
        {
            return;
        }

        _groups.Remove(alertGroup.Id);
        _settledGroups.Enqueue(alertGroup.ToProto());
        if (_settledGroups.Count > MaxSettledGroups)
        {
            _settledGroups.Dequeue();
        }

        foreach (var id in alertGroup.AlertIds)
        {
            if (_groupsByAlert.TryGetValue(id, out var groups) && groups.Remove(alertGroup) && groups.Count == 0)
            {
                _groupsByAlert.Remove(id);
            }
        }
    }
}
