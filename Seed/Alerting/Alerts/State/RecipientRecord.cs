using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>Tracks the delivered and undelivered alerts of one alert group for one recipient.</summary>
internal sealed class RecipientRecord
{
    private readonly HashSet<string> _accepted;
    private readonly HashSet<string> _owed;
    private readonly List<NotificationPlanned> _pending = [];

    public RecipientRecord(RecipientState recipientState, ClockReading now)
    {
        Recipient = new RecipientId(recipientState.Receiver, recipientState.Recipient);
        _accepted = new HashSet<string>(recipientState.Alerts, StringComparer.Ordinal);
        _owed = new HashSet<string>(recipientState.Owed, StringComparer.Ordinal);
        Step = recipientState.Step;
        FirstMessageId = recipientState.FirstMessage;
        Severities = [.. recipientState.Severities];
        IsAcknowledged = recipientState.IsAcknowledged;
        if (recipientState.TimeMs > 0)
        {
            SetAcceptedTime(recipientState.TimeMs, now);
        }
    }

    public RecipientId Recipient { get; }

    /// <summary>The alerts that the recipient has accepted as firing, and not yet as resolved.</summary>
    public IReadOnlySet<string> Accepted => _accepted;

    /// <summary>The alerts that were due but have not been delivered. If one of them resolves, it is reported as missed.</summary>
    public IReadOnlySet<string> Owed => _owed;

    public IEnumerable<string> AlertIds => _accepted.Concat(_owed);

    /// <summary>The planned notifications that will bring the recipient up to date with the current alerts.</summary>
    public IReadOnlyList<NotificationPlanned> Pending => _pending;

    public bool IsSettled => _accepted.Count + _owed.Count + _pending.Count == 0;

    /// <summary>The time from which the group interval and the reminders are measured, or 0 if nothing has been accepted.</summary>
    public long AcceptedMs { get; private set; }

    public long? AcceptedMonotonicMs { get; private set; }

    /// <summary>The escalation step, where 0 refers to the initial receivers.</summary>
    public int Step { get; private set; }

    /// <summary>The ID that the service assigned to the first message, or an empty string.</summary>
    public string FirstMessageId { get; private set; }

    /// <summary>
    /// The severity of the first notification and of each later one that raised it. Planned notifications count, because one that timed
    /// out may have opened an incident.
    /// </summary>
    public ImmutableArray<Severity> Severities { get; private set; }

    /// <summary>Whether the service has accepted an acknowledgment, and has stopped escalating.</summary>
    public bool IsAcknowledged { get; private set; }

    public bool Contains(string alertId) => _accepted.Contains(alertId) || _owed.Contains(alertId);

    /// <summary>Returns the highest severity, not counting the pending notifications, or null if it was not recorded.</summary>
    public Severity? GetNotifiedSeverity()
    {
        var pending = _pending.Find(notification => notification.AnnouncesOpenAlerts());
        IReadOnlyList<Severity> severities = pending is null ? Severities : pending.EarlierSeverities;
        return severities.Count > 0 ? severities[^1] : null;
    }

    /// <summary>Returns the alerts that the recipient will consider firing after its pending notifications are delivered.</summary>
    public IEnumerable<string> GetExpectedAlertIds()
    {
        var alertIds = _owed.Count == 0 ? _accepted : AlertIds;
        foreach (var pending in _pending)
        {
            if (pending.GetKind() == NotificationKind.Resolved)
            {
                alertIds = alertIds.Except(pending.Alerts);
            }
        }

        return alertIds;
    }

    public void Add(NotificationPlanned notification)
    {
        _pending.Add(notification);
        Step = notification.Step;
        if (!notification.AnnouncesOpenAlerts())
        {
            return;
        }

        if (notification.GetKind() != NotificationKind.Reminder)
        {
            _owed.UnionWith(notification.Alerts.Where(id => !_accepted.Contains(id)));
        }

        if (Severities.All(severity => severity < notification.Severity))
        {
            Severities = Severities.Add(notification.Severity);
        }
    }

    /// <summary>Corrects a record of a release before 0.6.0, which counted a notification as accepted when it was planned.</summary>
    public void UndoLegacyAcceptance(NotificationPlanned pending)
    {
        if (pending.GetKind() is NotificationKind.Firing or NotificationKind.Escalation)
        {
            _accepted.ExceptWith(pending.Alerts);
            _owed.UnionWith(pending.Alerts);
            if (_accepted.Count == 0)
            {
                AcceptedMs = 0;
                AcceptedMonotonicMs = null;
            }
        }
        else if (pending.GetKind() == NotificationKind.Resolved)
        {
            _accepted.UnionWith(pending.Alerts.Where(id => !_owed.Contains(id)));
        }
    }

    public void Accept(NotificationPlanned notification, long timeMs, string messageId, ClockReading now)
    {
        _pending.Remove(notification);
        if (FirstMessageId.Length == 0)
        {
            FirstMessageId = messageId;
        }

        if (notification.GetKind() == NotificationKind.Acknowledged)
        {
            IsAcknowledged = true;
            return;
        }

        _owed.ExceptWith(notification.Alerts);
        if (_owed.Count == 0)
        {
            // Release memory. An alert storm creates tens of thousands of records, most of which never use these collections again.
            _owed.Clear();
            _owed.TrimExcess();
            _pending.TrimExcess();
        }

        if (notification.AnnouncesOpenAlerts())
        {
            _accepted.UnionWith(notification.Alerts);
        }
        else
        {
            _accepted.ExceptWith(notification.Alerts);
        }

        // A partial recovery must not postpone the reminders for the remaining alerts.
        if (!notification.IsPartial)
        {
            IsAcknowledged = false;
            SetAcceptedTime(timeMs, now);
        }
    }

    /// <param name="waivedAlertIds">The alerts for which this kind of notification no longer needs to be sent.</param>
    public void Remove(NotificationPlanned notification, IReadOnlyCollection<string> waivedAlertIds)
    {
        _pending.Remove(notification);
        if (notification.GetKind() == NotificationKind.Resolved)
        {
            _accepted.ExceptWith(waivedAlertIds);
        }

        _owed.ExceptWith(waivedAlertIds);
    }

    public RecipientState ToProto() => new()
    {
        Receiver = Recipient.Receiver,
        Recipient = Recipient.Address,
        TimeMs = AcceptedMs,
        Alerts = { _accepted },
        Owed = { _owed },
        Step = Step,
        FirstMessage = FirstMessageId,
        Severities = { Severities },
        IsAcknowledged = IsAcknowledged,
    };

    private void SetAcceptedTime(long timeMs, ClockReading now)
    {
        AcceptedMs = timeMs;
        AcceptedMonotonicMs = AlertGroup.ToMonotonic(timeMs, now);
    }
}
