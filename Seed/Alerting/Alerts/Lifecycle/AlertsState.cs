using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;

/// <summary>
/// The event-sourced alert state: open and recently resolved alerts, silences, the audit log, alert groups and undelivered notifications.
/// The same events are applied during normal operation and recovery.
/// </summary>
internal sealed partial class AlertsState : IEventSourcedState
{
    public const int MaxResolvedAlerts = 10_000;
    private const int MaxAuditEntries = 1_000;

    /// <summary>The prefix in an action's user field that indicates that the action was started by a rule.</summary>
    public const string RuleUserPrefix = "rule ";

    private readonly Dictionary<string, AlertInfo> _openAlerts = new(StringComparer.Ordinal);
    private readonly Dictionary<AlertKey, string> _openIdsByKey = [];
    private readonly Dictionary<string, Silence> _silences = new(StringComparer.Ordinal);
    private readonly Dictionary<string, AlertGroup> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<AlertGroup>> _groupsByAlert = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PagePlanned> _pendingNotifications = new(StringComparer.Ordinal);
    private readonly ResolvedAlertLog _resolvedAlerts = new(MaxResolvedAlerts);
    private readonly List<AlertDeed> _auditLog = [];
    private readonly FlapDetector _flapDetector = new();
    private readonly Dictionary<string, HashSet<string>> _deferredAlerts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _reportedUntilMs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _lastDeliveryMs = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, AlertInfo> OpenAlerts => _openAlerts;

    /// <summary>The resolved alerts, oldest first.</summary>
    public IReadOnlyCollection<AlertInfo> ResolvedAlerts => _resolvedAlerts.Alerts;

    public IReadOnlyDictionary<string, Silence> Silences => _silences;

    /// <summary>The alert groups that have open alerts or whose resolved notifications have not been planned yet.</summary>
    public IReadOnlyDictionary<string, AlertGroup> Groups => _groups;

    /// <summary>The notifications that have been neither delivered nor abandoned, by key.</summary>
    public IReadOnlyDictionary<string, PagePlanned> PendingNotifications => _pendingNotifications;

    public IReadOnlyCollection<AlertDeed> AuditLog => _auditLog;

    /// <summary>The IDs of the alerts deferred by quiet hours, keyed by receiver.</summary>
    public IReadOnlyDictionary<string, HashSet<string>> DeferredAlerts => _deferredAlerts;

    /// <summary>The end of the last reported period for each receiver, in Unix milliseconds.</summary>
    public IReadOnlyDictionary<string, long> ReportedUntilMs => _reportedUntilMs;

    /// <summary>The time of the last successful delivery, keyed by receiver.</summary>
    public IReadOnlyDictionary<string, long> LastDeliveryMs => _lastDeliveryMs;

    public FlapDetector FlapDetector => _flapDetector;

    public StopActionTracker EvictedStopActions { get; } = new();

    public PendingTimerTable PendingTimers { get; } = new();

    public long LastAlertNumber { get; private set; }
    public long LastSilenceNumber { get; private set; }
    public long LastGroupNumber { get; private set; }

    public static AlertKey GetKey(AlertInfo alert) => new(alert.Rule, alert.NodeId, alert.Instance);

    public AlertInfo? Find(AlertKey key) => _openIdsByKey.TryGetValue(key, out var id) ? _openAlerts[id] : null;

    public AlertInfo? Find(string id) => _openAlerts.GetValueOrDefault(id) ?? _resolvedAlerts.Find(id);

    /// <summary>Returns the sorted names of the receivers that were notified of an open alert.</summary>
    public IEnumerable<string> GetNotifiedReceivers(string alertId) => _groupsByAlert.GetValueOrDefault(alertId, [])
        .SelectMany(i => i.LastNotifications.Where(r => r.Value.AlertIds.Contains(alertId)).Select(r => r.Key))
        .Distinct(StringComparer.Ordinal)
        .Order(StringComparer.Ordinal);

    /// <summary>Returns the remediation attempted for an alert, or null if there was none.</summary>
    public MachineAction? FindRemediation(string alertId) => _auditLog.FindLast(d => IsRemediation(d) && d.AlertId == alertId)?.Action;

    /// <summary>Returns the number of remediations that a rule has run on a node since the given time.</summary>
    public int CountRemediationsSince(string rule, string nodeId, long sinceMs) =>
        _auditLog.Count(
            d => IsRemediation(d) && d.Word.TimeMs >= sinceMs && d.Action.NodeId == nodeId && d.Word.Who == RuleUserPrefix + rule);

    public IReadOnlyList<AlertGroup> GetGroups(string alertId) => _groupsByAlert.GetValueOrDefault(alertId, []);

    public void Apply(IMessage e, ClockReading now)
    {
        switch (e)
        {
            case AlertFired fired:
                Add(fired.Alert);
                break;
            case AlertChanged { PendingTimers: { } checkpoint }:
                PendingTimers.Apply(checkpoint);
                break;
            case AlertChanged { Correction: { } correction }:
                Correct(correction);
                break;
            case AlertChanged changed:
                ApplyChange(changed);
                break;
            case AlertAcknowledged acknowledged:
                Acknowledge(acknowledged);
                break;
            case SilenceChanged silence:
                ApplyChange(silence, now);
                break;
            case IncidentJoined joined:
                AddToGroup(joined, now);
                break;
            case PagePlanned planned:
                _pendingNotifications[planned.Key] = planned;
                _deferredAlerts.GetValueOrDefault(planned.Receiver)?.ExceptWith(planned.Alerts);
                if (_groups.TryGetValue(planned.Incident, out var alertGroup))
                {
                    alertGroup.RecordNotification(planned, now);
                }

                _resolvedAlerts.AddReceiver(planned.Alerts, planned.Receiver);
                break;
            case PageTaken completed:
                CompleteNotification(completed);
                break;
            case PageHeld deferred:
                DeferAlerts(deferred);
                break;
            case ReportsTold reportsSent:
                _reportedUntilMs[reportsSent.Receiver] = reportsSent.UntilMs;
                break;
            case MachineAction action:
                RecordAuditEntry(action);
                break;
        }
    }

    public void Load(IMessage saved, ClockReading now)
    {
        var snapshot = (AlertsSnapshot)saved;
        LastAlertNumber = snapshot.LastAlert;
        LastSilenceNumber = snapshot.LastSilence;
        LastGroupNumber = snapshot.LastIncident;
        foreach (var alert in snapshot.Alerts)
        {
            Add(alert);
            if (alert.State == AlertState.Resolved)
            {
                MoveToResolved(alert);
            }
        }

        foreach (var silence in snapshot.Silences)
        {
            _silences[silence.Id] = new Silence(silence, now);
        }

        foreach (var alertGroup in snapshot.Incidents)
        {
            var restored = new AlertGroup(alertGroup, now);
            _groups[alertGroup.Id] = restored;
            IndexGroup(restored, restored.AlertIds);
        }

        foreach (var notification in snapshot.Pages)
        {
            _pendingNotifications[notification.Key] = notification;
        }

        PendingTimers.Apply(snapshot.PendingTimers ?? new PendingTimers());
        _auditLog.AddRange(snapshot.Deeds);
        foreach (var stop in snapshot.Stops)
        {
            EvictedStopActions.Apply(stop);
        }

        foreach (var deferred in snapshot.Held)
        {
            DeferAlerts(deferred);
        }

        foreach (var (receiver, timeMs) in snapshot.LastDeliveryMs)
        {
            _lastDeliveryMs[receiver] = timeMs;
        }

        foreach (var reportsSent in snapshot.Reports)
        {
            _reportedUntilMs[reportsSent.Receiver] = reportsSent.UntilMs;
        }
    }

    public IMessage ToSnapshot(ClockReading now)
    {
        var snapshot = new AlertsSnapshot { LastAlert = LastAlertNumber, LastSilence = LastSilenceNumber, LastIncident = LastGroupNumber };
        snapshot.Alerts.Add(ResolvedAlerts);
        snapshot.Alerts.Add(_openAlerts.Values);
        snapshot.Silences.Add(_silences.Values.Select(s => s.Info));
        snapshot.Incidents.Add(_groups.Values.Select(i => i.ToProto()));
        snapshot.Pages.Add(_pendingNotifications.Values);
        snapshot.Deeds.Add(_auditLog);
        snapshot.Stops.Add(EvictedStopActions.All);
        snapshot.Held.Add(
            _deferredAlerts.Where(h => h.Value.Count > 0).Select(h => new PageHeld { Receiver = h.Key, Alerts = { h.Value } }));
        snapshot.Reports.Add(_reportedUntilMs.Select(r => new ReportsTold { Receiver = r.Key, UntilMs = r.Value }));
        snapshot.LastDeliveryMs.Add(_lastDeliveryMs);
        snapshot.PendingTimers = PendingTimers.ToSnapshot();
        return snapshot;
    }

    /// <summary>Removes the alert groups whose resolved notifications have all been planned.</summary>
    public void RemoveResolvedGroups()
    {
        foreach (var alertGroup in _groups.Values.Where(i => i.IsFullyResolved && i.AlertIds.All(a => !_openAlerts.ContainsKey(a)))
            .ToList())
        {
            Remove(alertGroup);
        }
    }

    private static long ParseIdNumber(string id) =>
        id.Length > 1
            && long.TryParse(
                id.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    private void Add(AlertInfo alert)
    {
        LastAlertNumber = Math.Max(LastAlertNumber, ParseIdNumber(alert.Id));
        _openAlerts[alert.Id] = alert;
        _openIdsByKey[GetKey(alert)] = alert.Id;
        _flapDetector.Add(GetKey(alert), alert.FiredMs);
    }

    private void ApplyChange(AlertChanged changed)
    {
        if (!_openAlerts.TryGetValue(changed.Id, out var alert))
        {
            return;
        }

        // Clone because subscribers still reference the previous instance.
        alert = alert.Clone();
        alert.State = changed.State;
        alert.Flapping = changed.Flapping;
        if (changed.Node.Length > 0)
        {
            AlertRenamer.SetNodeName(alert, changed.Node);
        }

        if (changed.Text.Length > 0)
        {
            if (alert.FiredText.Length == 0)
            {
                alert.FiredText = alert.Text;
            }

            alert.UpdatedMs = changed.TimeMs;
            alert.Text = changed.Text;
            alert.TextParts = changed.TextParts;
            alert.Value = changed.Value;
        }

        _openAlerts[alert.Id] = alert;
        if (changed.State == AlertState.Resolved)
        {
            alert.ResolvedMs = changed.TimeMs;
            alert.Ended = changed.Ended;
            alert.ClearDelayMs = changed.ClearDelayMs;
            alert.IsEndUnobserved = changed.IsEndUnobserved;
            alert.Told.Add(GetNotifiedReceivers(alert.Id));
            alert.ReceiversRecorded = true;
            MoveToResolved(alert);
        }
    }

    private void MoveToResolved(AlertInfo alert)
    {
        _openAlerts.Remove(alert.Id);
        if (_openIdsByKey.TryGetValue(GetKey(alert), out var id) && id == alert.Id)
        {
            _openIdsByKey.Remove(GetKey(alert));
        }

        _resolvedAlerts.Add(alert);
    }

    private void Acknowledge(AlertAcknowledged acknowledged)
    {
        if (_openAlerts.TryGetValue(acknowledged.Id, out var alert))
        {
            alert = alert.Clone();
            alert.Acknowledged = acknowledged.Undone ? null : acknowledged.Word;
            _openAlerts[alert.Id] = alert;
            RecordAuditEntry(
                acknowledged.Word,
                acknowledged.Undone ? $"unacknowledged {alert.Id}" : $"acknowledged {alert.Id}",
                alert.Id);
        }
    }

    private void ApplyChange(SilenceChanged changed, ClockReading now)
    {
        var info = changed.Silence;
        LastSilenceNumber = Math.Max(LastSilenceNumber, ParseIdNumber(info.Id));
        if (changed.Ended is { } auditInfo)
        {
            _silences.Remove(info.Id);
            if (auditInfo.Who.Length > 0)
            {
                RecordAuditEntry(auditInfo, $"removed silence {info.Id}", info.AlertId);
            }
        }
        else
        {
            if (!_silences.ContainsKey(info.Id))
            {
                RecordAuditEntry(
                    info.Set,
                    $"silenced {Silence.Describe(info)} for {Durations.Say(info.UntilMs - info.FromMs)} ({info.Id})",
                    info.AlertId);
            }

            _silences[info.Id] = new Silence(info, now);
        }
    }

    private void AddToGroup(IncidentJoined joined, ClockReading now)
    {
        LastGroupNumber = Math.Max(LastGroupNumber, ParseIdNumber(joined.Id));
        if (!_groups.TryGetValue(joined.Id, out var alertGroup))
        {
            _groups.Add(
                joined.Id,
                alertGroup = new AlertGroup(new IncidentInfo { Id = joined.Id, Group = joined.Group, OpenedMs = joined.TimeMs }, now));
        }

        alertGroup.AddAlerts(joined.Alerts);
        IndexGroup(alertGroup, joined.Alerts);
    }

    /// <summary>
    /// Marks a notification as completed and assigns its message ID to queued follow-up notifications, so that they are posted in the same
    /// thread.
    /// </summary>
    private void CompleteNotification(PageTaken completed)
    {
        if (!_pendingNotifications.Remove(completed.Key, out var notification))
        {
            return;
        }

        if (completed.DeliveredMs > 0)
        {
            _lastDeliveryMs[notification.Receiver] = completed.DeliveredMs;
        }

        if (completed.MessageId.Length == 0)
        {
            return;
        }

        _groups.GetValueOrDefault(notification.Incident)?.RecordMessageId(notification.Receiver, completed.MessageId);
        foreach (var queued in _pendingNotifications.Values
            .Where(p => p.Incident == notification.Incident && p.Receiver == notification.Receiver && p.FirstMessage.Length == 0)
            .ToList())
        {
            // Clone because the journal may still be serializing the previous instance.
            var reply = queued.Clone();
            reply.FirstMessage = completed.MessageId;
            _pendingNotifications[queued.Key] = reply;
        }
    }

    private void DeferAlerts(PageHeld deferred)
    {
        if (deferred.Alerts.Count == 0)
        {
            _deferredAlerts.Remove(deferred.Receiver);
        }
        else
        {
            _deferredAlerts.TryAdd(deferred.Receiver, new HashSet<string>(StringComparer.Ordinal));
            _deferredAlerts[deferred.Receiver].UnionWith(deferred.Alerts);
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

    private void Remove(AlertGroup alertGroup)
    {
        _groups.Remove(alertGroup.Id);
        foreach (var id in alertGroup.AlertIds)
        {
            if (_groupsByAlert.TryGetValue(id, out var groups) && groups.Remove(alertGroup) && groups.Count == 0)
            {
                _groupsByAlert.Remove(id);
            }
        }
    }

    private static bool IsRemediation(AlertDeed entry) =>
        entry.Action is not null && entry.Word.Who.StartsWith(RuleUserPrefix, StringComparison.Ordinal);

    private void RecordAuditEntry(AlertWord auditInfo, string description, string alertId) =>
        Add(new AlertDeed { Word = auditInfo, What = description, AlertId = alertId });

    /// <summary>Records an action as a single audit entry, which is updated when the action completes.</summary>
    private void RecordAuditEntry(MachineAction action)
    {
        var entry = new AlertDeed { Word = action.Word, What = ActionWords.Say(action), AlertId = action.Alert, Action = action };
        var existingIndex = _auditLog.FindLastIndex(d => d.Action?.Id == action.Id);
        if (existingIndex < 0)
        {
            Add(entry);
        }
        else if (_auditLog[existingIndex].Action.EndedMs == 0) // Keep the first reported outcome.
        {
            _auditLog[existingIndex] = entry;
        }
    }

    private void Add(AlertDeed entry)
    {
        _auditLog.Add(entry);
        if (_auditLog.Count > MaxAuditEntries)
        {
            if (_auditLog[0].Action is { } evicted)
            {
                EvictedStopActions.Apply(evicted);
            }

            _auditLog.RemoveAt(0);
        }
    }
}
