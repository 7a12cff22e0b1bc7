using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>A group of alerts that share notifications, with a record of what each recipient has accepted.</summary>
internal sealed class AlertGroup
{
    private readonly Dictionary<RecipientId, RecipientRecord> _records = [];
    private readonly Dictionary<string, int> _lastNumberByReceiver = new(StringComparer.Ordinal);
    private readonly HashSet<string> _alertIds = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (long WallMs, long MonotonicMs)> _joinTimes = new(StringComparer.Ordinal);
    private readonly ImmutableDictionary<string, string> _alertIdsByAnnouncedId;
    private readonly string _keyId;
    private long _announcedMs;
    private bool _hasUnannouncedAlerts;

    public AlertGroup(AlertGroupInfo info, ClockReading now)
    {
        Id = info.Id;
        _keyId = info.KeyId.Length > 0 ? info.KeyId : info.Id;
        _alertIdsByAnnouncedId = info.AnnouncedIds.ToImmutableDictionary();
        GroupKey = info.Group;
        OpenedAtMs = info.OpenedMs;
        OpenedMonotonicMs = ToMonotonic(info.OpenedMs, now);
        _alertIds.UnionWith(info.Alerts);
        foreach (var (alertId, joinedMs) in info.JoinedMs)
        {
            _joinTimes[alertId] = (joinedMs, ToMonotonic(joinedMs, now));
        }

        foreach (var recipientState in info.Records)
        {
            Add(recipientState, now);
        }

        foreach (var recipientState in info.Receivers)
        {
            _lastNumberByReceiver[recipientState.Receiver] = recipientState.Count;
            if (!HasRecord(recipientState.Receiver) && (IsLegacy(info) || recipientState.Alerts.Count > 0))
            {
                Add(recipientState, now);
            }
        }

        if (info.Receivers.Count > 0)
        {
            SetAnnouncedTime(info.AnnouncedMs > 0 ? info.AnnouncedMs : info.OpenedMs, now);
        }
    }

    /// <summary>The group ID, such as <c>i12</c>.</summary>
    public string Id { get; }

    /// <summary>The grouping key shared by all alerts in the group.</summary>
    public string GroupKey { get; }

    /// <summary>The time at which the group was opened, in Unix milliseconds.</summary>
    public long OpenedAtMs { get; }

    public long OpenedMonotonicMs { get; }

    /// <summary>The time at which the newest alerts were first due, or null if no notification has been planned.</summary>
    public long? AnnouncedMonotonicMs { get; private set; }

    public IReadOnlyCollection<string> AlertIds => _alertIds;

    public IReadOnlyCollection<RecipientRecord> Records => _records.Values;

    /// <summary>Returns true if a release before 0.6.0 wrote the group, or if it has no notifications.</summary>
    public static bool IsLegacy(AlertGroupInfo info) => info.AnnouncedMs == 0;

    public static long ToMonotonic(long wallMs, ClockReading now) => now.MonotonicMs - Math.Max(0, now.WallMs - wallMs);

    public static int ParseKeyNumber(string key) =>
        int.TryParse(key.AsSpan(key.LastIndexOf('/') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Recreates the group of a notification. Releases before 0.6.0 deleted it before its last notification was sent.</summary>
    public static AlertGroup FromNotification(NotificationPlanned notification, ClockReading now)
    {
        var timeText = notification.Key.Split('/')[0].Split('-')[^1];
        if (!long.TryParse(timeText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var openedMs))
        {
            openedMs = notification.TimeMs;
        }

        return new AlertGroup(new AlertGroupInfo { Id = notification.GroupId, OpenedMs = openedMs }, now);
    }

    /// <summary>Returns the IDs by which the recipients know each alert that a merge has combined with another one.</summary>
    public ILookup<string, string> GetAnnouncedIds() =>
        _alertIdsByAnnouncedId.OrderBy(pair => pair.Key, NaturalOrder.Comparer).ToLookup(pair => pair.Value, pair => pair.Key);

    public RecipientRecord? FindRecord(RecipientId recipient) => _records.GetValueOrDefault(recipient);

    public bool HasRecord(string receiver) => _records.Keys.Any(recipient => recipient.Receiver == receiver);

    /// <summary>Returns true if the alert was delivered to, or is owed to, any recipient of the receiver.</summary>
    public bool IsAddressedTo(string receiver, string alertId) =>
        _records.Values.Any(record => record.Recipient.Receiver == receiver && record.Contains(alertId));

    /// <summary>
    /// Returns a unique key for the next notification to a receiver, such as <c>i12-18bcfe56800/ops/3</c>. The key includes a timestamp
    /// because group IDs are reused after switching to a new data directory. Receivers might otherwise discard new notifications as
    /// duplicates.
    /// </summary>
    /// <param name="skipped">The number of keys that were used for notifications which have not been added yet.</param>
    public string GetNextNotificationKey(string receiver, IdSequence ids, int skipped) =>
        $"{_keyId}-{OpenedAtMs:x}/{receiver}/{ids.Next(_lastNumberByReceiver.GetValueOrDefault(receiver), skipped)}";

    public bool HasUsedKey(NotificationPlanned notification) =>
        ParseKeyNumber(notification.Key) <= _lastNumberByReceiver.GetValueOrDefault(notification.Receiver, -1);

    /// <summary>Returns the time from which the escalation delays of an alert are measured.</summary>
    public long GetJoinedMonotonicMs(string alertId) =>
        _joinTimes.TryGetValue(alertId, out var joined) ? joined.MonotonicMs : OpenedMonotonicMs;

    public void AddAlerts(IEnumerable<string> alertIds, long timeMs, ClockReading now)
    {
        foreach (var alertId in alertIds)
        {
            if (_alertIds.Add(alertId) && timeMs != OpenedAtMs)
            {
                _joinTimes[alertId] = (timeMs, ToMonotonic(timeMs, now));
            }
        }

        _hasUnannouncedAlerts = true;
    }

    /// <returns>The record of the notification's recipient.</returns>
    public RecipientRecord Add(NotificationPlanned notification, ClockReading now)
    {
        _lastNumberByReceiver[notification.Receiver] =
            Math.Max(_lastNumberByReceiver.GetValueOrDefault(notification.Receiver), ParseKeyNumber(notification.Key));
        if (AnnouncedMonotonicMs is null
            || (_hasUnannouncedAlerts && notification.GetKind() is NotificationKind.Firing or NotificationKind.Escalation))
        {
            _hasUnannouncedAlerts = false;
            SetAnnouncedTime(notification.TimeMs, now);
        }

        var record = FindRecord(RecipientId.Of(notification)) ?? Add(
            new RecipientState
            {
                Receiver = notification.Receiver,
                Recipient = notification.Recipient,
                FirstMessage = notification.FirstMessage,
                Severities = { notification.EarlierSeverities },
            },
            now);
        record.Add(notification);
        return record;
    }

    public void Apply(RecipientRemoved removed, ClockReading now)
    {
        if (!_records.Remove(removed.Recipient, out var record))
        {
            return;
        }

        foreach (var successor in removed.Successors.Where(address => !_records.ContainsKey(removed.Recipient with { Address = address })))
        {
            Add(new RecipientState(record.ToProto()) { Recipient = successor }, now);
        }
    }

    public AlertGroupInfo ToProto() => new()
    {
        Id = Id,
        KeyId = _keyId == Id ? "" : _keyId,
        Group = GroupKey,
        OpenedMs = OpenedAtMs,
        AnnouncedMs = _announcedMs,
        Alerts = { _alertIds },
        JoinedMs = { _joinTimes.ToDictionary(joined => joined.Key, joined => joined.Value.WallMs) },
        AnnouncedIds = { _alertIdsByAnnouncedId },
        Records = { _records.Values.Where(record => !IsDescribedByMark(record)).Select(record => record.ToProto()) },
        Receivers = { _lastNumberByReceiver.Select(receiver => ToLegacyMark(receiver.Key, receiver.Value)) },
    };

    /// <summary>
    /// Returns true if the legacy mark fully describes the record. Omitting such records keeps the snapshots of large fleets small.
    /// </summary>
    private bool IsDescribedByMark(RecipientRecord record) =>
        record is { Recipient.Address: "", Accepted.Count: > 0, Owed.Count: 0, Pending.Count: 0, IsAcknowledged: false }
        && !_records.Keys.Any(other => other.Receiver == record.Recipient.Receiver && other.Address.Length > 0);

    /// <summary>Creates a mark that treats pending notifications as sent, which is what a mark means in a stored snapshot.</summary>
    private RecipientState ToLegacyMark(string receiver, int lastNumber)
    {
        var recipientState = new RecipientState { Receiver = receiver, Count = lastNumber };
        IEnumerable<string> alertIds = [];
        RecipientRecord? last = null;
        foreach (var record in _records.Values)
        {
            if (record.Recipient.Receiver == receiver)
            {
                alertIds = last is null ? record.GetExpectedAlertIds() : alertIds.Union(record.GetExpectedAlertIds());
                recipientState.TimeMs = Math.Max(recipientState.TimeMs, record.AcceptedMs > 0 ? record.AcceptedMs : _announcedMs);
                last = record;
            }
        }

        recipientState.Alerts.Add(alertIds);
        recipientState.Kind = (int)(recipientState.Alerts.Count == 0 ? NotificationKind.Resolved : NotificationKind.Firing);
        recipientState.Step = last?.Step ?? 0;
        recipientState.FirstMessage = last?.FirstMessageId ?? "";
        recipientState.Severities.Add(last?.Severities ?? []);
        return recipientState;
    }

    private RecipientRecord Add(RecipientState recipientState, ClockReading now)
    {
        var record = new RecipientRecord(recipientState, now);
        _records[record.Recipient] = record;
        return record;
    }

    private void SetAnnouncedTime(long timeMs, ClockReading now)
    {
        _announcedMs = timeMs;
        AnnouncedMonotonicMs = ToMonotonic(timeMs, now);
    }
}
