using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage.Journal;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>
/// The event-sourced alert state: open and recently resolved alerts, mutes, the audit log, and what each recipient has accepted.
/// The same events are applied during normal operation and recovery.
/// </summary>
internal sealed partial class AlertsState : IEventSourcedState
{
    public const int MaxResolvedAlerts = 10_000;
    public const int MaxAuditEntries = 1_000;
    public const int MaxEndedMutes = 10_000;

    /// <summary>The prefix in an action's user field that indicates that the action was started by a rule.</summary>
    public const string RuleUserPrefix = "rule ";

    private readonly Dictionary<string, AlertInfo> _openAlerts = new(StringComparer.Ordinal);
    private readonly Dictionary<AlertKey, string> _openIdsByKey = [];
    private readonly Dictionary<string, Mute> _mutes = new(StringComparer.Ordinal);
    private readonly Queue<MuteInfo> _endedMutes = new();
    private readonly Dictionary<string, string> _idsByMergedId = new(StringComparer.Ordinal);
    private readonly ResolvedAlertLog _resolvedAlerts = new(MaxResolvedAlerts);
    private readonly List<OperatorEvent> _auditLog = [];
    private readonly FlapDetector _flapDetector = new();
    private readonly Dictionary<string, long> _reportedUntilMs = new(StringComparer.Ordinal);

    public AlertsState()
    {
        Notifications = new NotificationState(Find);
        Evidence = new AlertEvidenceLog(_openAlerts.ContainsKey);
    }

    public IReadOnlyDictionary<string, AlertInfo> OpenAlerts => _openAlerts;

    /// <summary>The resolved alerts, oldest first.</summary>
    public IReadOnlyCollection<AlertInfo> ResolvedAlerts => _resolvedAlerts.Alerts;

    public IReadOnlyDictionary<string, Mute> Mutes => _mutes;

    public NotificationState Notifications { get; }

    public AlertEvidenceLog Evidence { get; }

    public IReadOnlyCollection<OperatorEvent> AuditLog => _auditLog;

    /// <summary>The end of the last reported period for each receiver, in Unix milliseconds.</summary>
    public IReadOnlyDictionary<string, long> ReportedUntilMs => _reportedUntilMs;

    public FlapDetector FlapDetector => _flapDetector;

    public StopActionTracker EvictedStopActions { get; } = new();

    public PendingTimerTable PendingTimers { get; } = new();

    public long LastAlertNumber { get; private set; }
    public long LastMuteNumber { get; private set; }
    public long LastGroupNumber { get; private set; }

    public static AlertKey GetKey(AlertInfo alert) => new(alert.Rule, alert.NodeId, alert.Instance);

    public AlertInfo? Find(AlertKey key) => _openIdsByKey.TryGetValue(key, out var id) ? _openAlerts[id] : null;

    /// <param name="id">The ID of an alert, or one of its <see cref="AlertInfo.MergedIds"/>.</param>
    public AlertInfo? Find(string id)
    {
        id = _idsByMergedId.GetValueOrDefault(id, id);
        return _openAlerts.GetValueOrDefault(id) ?? _resolvedAlerts.Find(id);
    }

    /// <summary>Returns the open and resolved alerts of a group, even if the group no longer exists.</summary>
    public List<AlertInfo> FindGroupMembers(string groupId) => Notifications.Groups.TryGetValue(groupId, out var alertGroup)
        ? [.. alertGroup.AlertIds.Select(Find).OfType<AlertInfo>()]
        : [.. ResolvedAlerts.Where(alert => alert.GroupIds.Contains(groupId))];

    /// <summary>Returns the remediation attempted for an alert, or null if there was none.</summary>
    public ActionRecord? FindRemediation(string alertId) => _auditLog.FindLast(d => IsRemediation(d) && d.AlertId == alertId)?.Action;

    /// <summary>Returns the number of remediations that a rule has run on a node since the given time.</summary>
    public int CountRemediationsSince(string rule, string nodeId, long sinceMs) =>
        _auditLog.Count(
            d => IsRemediation(d) && d.Attribution.TimeMs >= sinceMs && d.Action.NodeId == nodeId
                && d.Attribution.User == RuleUserPrefix + rule);

    public void Apply(IMessage e, ClockReading now)
    {
        switch (AlertEventMapper.ToEvent(e))
        {
            case AlertFired fired:
                Add(fired.Alert);
                break;
            case PendingTimers checkpoint:
                PendingTimers.Apply(checkpoint);
                break;
            case ClockCorrection correction:
                Correct(correction);
                break;
            case AlertEvidence evidence:
                Evidence.Set(evidence);
                break;
            case AlertChanged changed:
                ApplyChange(changed);
                break;
            case AlertAcknowledged acknowledged:
                Acknowledge(acknowledged);
                break;
            case MuteChanged mute:
                ApplyChange(mute, now);
                break;
            case DeliveryEvent delivery:
                Apply(delivery, now);
                break;
            case ActionRecord action:
                RecordAuditEntry(action);
                break;
        }
    }

    public void Load(IMessage saved, ClockReading now)
    {
        var snapshot = (AlertsSnapshot)saved;
        LastAlertNumber = snapshot.LastAlert;
        LastMuteNumber = snapshot.LastMute;
        LastGroupNumber = snapshot.LastGroup;
        foreach (var alert in snapshot.Alerts)
        {
            Add(alert);
            if (alert.State == AlertState.Resolved)
            {
                MoveToResolved(alert);
            }
        }

        foreach (var mute in snapshot.Mutes)
        {
            _mutes[mute.Id] = new Mute(mute, now);
        }

        foreach (var mute in snapshot.EndedMutes)
        {
            _endedMutes.Enqueue(mute);
        }

        foreach (var evidence in snapshot.Evidence)
        {
            Evidence.Set(evidence);
        }

        // Releases before 0.7.0 recorded the members of a group only in the group.
        foreach (var alertGroup in snapshot.Groups)
        {
            RecordGroup(alertGroup.Id, alertGroup.Alerts);
        }

        Notifications.Load(snapshot, now);
        PendingTimers.Apply(snapshot.PendingTimers ?? new PendingTimers());
        _auditLog.AddRange(snapshot.OperatorEvents);
        foreach (var stop in snapshot.Stops)
        {
            EvictedStopActions.Apply(stop);
        }

        foreach (var reportsSent in snapshot.Reports)
        {
            _reportedUntilMs[reportsSent.Receiver] = reportsSent.UntilMs;
        }
    }

    public IMessage ToSnapshot(ClockReading now)
    {
        var snapshot = new AlertsSnapshot { LastAlert = LastAlertNumber, LastMute = LastMuteNumber, LastGroup = LastGroupNumber };
        snapshot.Alerts.Add(ResolvedAlerts);
        snapshot.Alerts.Add(_openAlerts.Values);
        snapshot.Mutes.Add(_mutes.Values.Select(s => s.Info));
        snapshot.EndedMutes.Add(_endedMutes);
        snapshot.Evidence.Add(Evidence.All);
        snapshot.OperatorEvents.Add(_auditLog);
        snapshot.Stops.Add(EvictedStopActions.All);
        snapshot.Reports.Add(_reportedUntilMs.Select(r => new ReportsSent { Receiver = r.Key, UntilMs = r.Value }));
        Notifications.Save(snapshot);
        snapshot.PendingTimers = PendingTimers.ToSnapshot();
        return snapshot;
    }

    public static bool IsCreationOf(OperatorEvent entry, MuteInfo mute) =>
        Equals(entry.Attribution, mute.Set) && entry.Description.EndsWith($"({mute.Id})", StringComparison.Ordinal);

    /// <summary>Returns the number of an ID such as a17, or 0 if it has none.</summary>
    public static long ParseIdNumber(string id) =>
        id.Length > 1
            && long.TryParse(
                id.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    private void Apply(DeliveryEvent e, ClockReading now)
    {
        Notifications.Apply(e, now);
        switch (e)
        {
            case GroupExtended { Joined: var joined }:
                LastGroupNumber = Math.Max(LastGroupNumber, ParseIdNumber(joined.Id));
                RecordGroup(joined.Id, joined.Alerts);
                break;
            case AlertsDeferred deferred:
                RecordDeferral(deferred);
                break;
            case ReportsPlanned reports:
                _reportedUntilMs[reports.Receiver] = reports.UntilMs;
                break;
        }
    }

    private void Add(AlertInfo alert)
    {
        LastAlertNumber = Math.Max(LastAlertNumber, ParseIdNumber(alert.Id));
        _openAlerts[alert.Id] = alert;
        _openIdsByKey[GetKey(alert)] = alert.Id;
        _flapDetector.Add(GetKey(alert), alert.FiredMs);
        foreach (var mergedId in alert.MergedIds)
        {
            _idsByMergedId[mergedId] = alert.Id;
        }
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
            AlertTextComposer.SetNodeName(alert, changed.Node);
        }

        if (changed.Severity != Severity.Unspecified)
        {
            alert.Severity = changed.Severity;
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
            alert.Cause = changed.Cause;
            alert.SuppressionReason = changed.SuppressionReason;
            alert.ClearDelayMs = changed.ClearDelayMs;
            alert.IsEndUnobserved = changed.IsEndUnobserved;
            alert.Notified.Add(Notifications.GetNotifiedReceivers(alert.Id));
            alert.ReceiversRecorded = true;
            MoveToResolved(alert);
            Notifications.OnAlertResolved(alert.Id);
        }
        else if (changed.SuppressionReason.Length > 0)
        {
            AddDelayReason(alert, changed.SuppressionReason);
        }
    }

    private void RecordGroup(string groupId, IEnumerable<string> alertIds)
    {
        foreach (var alert in alertIds.Select(Find).OfType<AlertInfo>().Where(alert => !alert.GroupIds.Contains(groupId)))
        {
            // Clone because subscribers still reference the previous instance.
            var member = new AlertInfo(alert) { GroupIds = { groupId } };
            if (_openAlerts.ContainsKey(alert.Id))
            {
                _openAlerts[alert.Id] = member;
            }
            else
            {
                _resolvedAlerts.Replace(member);
            }
        }
    }

    private void RecordDeferral(AlertsDeferred deferred)
    {
        foreach (var id in deferred.AlertIds.Where(_openAlerts.ContainsKey))
        {
            _openAlerts[id] = _openAlerts[id].Clone();
            AddDelayReason(_openAlerts[id], DelayReasons.FormatQuietHours(deferred.Receiver));
        }
    }

    private static void AddDelayReason(AlertInfo alert, string reason)
    {
        if (alert.DelayReasons.Count < DelayReasons.MaxCount && !alert.DelayReasons.Contains(reason))
        {
            alert.DelayReasons.Add(reason);
        }
    }

    private void MoveToResolved(AlertInfo alert)
    {
        _openAlerts.Remove(alert.Id);
        if (_openIdsByKey.TryGetValue(GetKey(alert), out var id) && id == alert.Id)
        {
            _openIdsByKey.Remove(GetKey(alert));
        }

        // An alert that an isolated seed sent to nobody may describe that seed's network, so it is no evidence of flapping.
        if (alert is { NeedsConfirmation: true, Notified.Count: 0 })
        {
            _flapDetector.Remove(GetKey(alert), alert.FiredMs);
        }

        if (_resolvedAlerts.Add(alert) is { } expired)
        {
            Notifications.Log.Remove(expired.Id);
            Evidence.Remove(expired.Id);
            foreach (var mergedId in expired.MergedIds)
            {
                _idsByMergedId.Remove(mergedId);
            }
        }
    }

    private void Acknowledge(AlertAcknowledged acknowledged)
    {
        if (_openAlerts.TryGetValue(acknowledged.Id, out var alert))
        {
            alert = alert.Clone();
            alert.Acknowledged = acknowledged.Undone ? null : acknowledged.Attribution;
            alert.UnacknowledgedMs = acknowledged.Undone ? acknowledged.Attribution.TimeMs : alert.UnacknowledgedMs;
            _openAlerts[alert.Id] = alert;
            RecordAuditEntry(
                acknowledged.Attribution,
                acknowledged.Undone ? $"unacknowledged {alert.Id}" : $"acknowledged {alert.Id}",
                alert.Id);
        }
    }

    private void ApplyChange(MuteChanged changed, ClockReading now)
    {
        var info = changed.Mute;
        LastMuteNumber = Math.Max(LastMuteNumber, ParseIdNumber(info.Id));
        if (changed.Ended is { } auditInfo)
        {
            _mutes.Remove(info.Id);
            _endedMutes.Enqueue(new MuteInfo { Id = info.Id, Set = new Attribution { TimeMs = info.Set?.TimeMs ?? 0 } });
            if (_endedMutes.Count > MaxEndedMutes)
            {
                _endedMutes.Dequeue();
            }

            if (auditInfo.User.Length > 0)
            {
                RecordAuditEntry(auditInfo, $"unmuted {Mute.Describe(info)} ({info.Id})", info.AlertId);
            }
        }
        else
        {
            if (!_mutes.ContainsKey(info.Id))
            {
                RecordAuditEntry(
                    info.Set,
                    $"muted {Mute.Describe(info)} for {Durations.Format(info.UntilMs - info.FromMs)} ({info.Id})",
                    info.AlertId);
            }

            _mutes[info.Id] = new Mute(info, now);
        }
    }

    private static bool IsRemediation(OperatorEvent entry) =>
        entry.Action is not null && entry.Attribution.User.StartsWith(RuleUserPrefix, StringComparison.Ordinal);

    private void RecordAuditEntry(Attribution auditInfo, string description, string alertId) =>
        Add(new OperatorEvent { Attribution = auditInfo, Description = description, AlertId = alertId });

    /// <summary>Records an action as a single audit entry, which is updated when the action completes.</summary>
    private void RecordAuditEntry(ActionRecord action)
    {
        var entry = new OperatorEvent
        {
            Attribution = action.Attribution,
            Description = ActionText.Format(action),
            AlertId = action.Alert,
            Action = action,
        };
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

    private void Add(OperatorEvent entry)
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
