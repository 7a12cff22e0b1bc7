using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>The alerts of a group at the time of a planning run.</summary>
/// <param name="Active">The open alerts that are neither acknowledged nor suppressed.</param>
internal sealed record GroupAlerts(AlertGroup Group, List<AlertInfo> Open, List<AlertInfo> Active);

/// <summary>Alerts that joined a group together, and whose escalation has reached a recipient.</summary>
/// <param name="Step">The first escalation step that includes the recipient.</param>
/// <param name="JoinedMs">The monotonic time at which the alerts joined the group.</param>
/// <param name="RemindBeforeMs">A reminder is also due if the last notification was accepted before this wall-clock time.</param>
internal sealed record DueAlerts(List<AlertInfo> Alerts, int Step, long JoinedMs, long RepeatIntervalMs, long RemindBeforeMs);

/// <summary>
/// Reconciles a recipient's pending notifications with the difference between the alerts it has accepted and the current alerts of a group.
/// A notification keeps its key as long as its kind, severity and alerts are unchanged.
/// </summary>
/// <param name="result">Collects the events for all recipients of the group.</param>
internal sealed class RecipientPlanner(GroupAlerts groupAlerts, RecipientId recipient, PlanningContext context, PlanResult result)
{
    private const int MaxRecoveryWaitIntervals = 4;

    private readonly FailedAttempts _failedAttempts = context.Status.GetFailedAttempts(recipient, groupAlerts.Group.Id);

    private AlertsState State => context.State;

    private ClockReading Now => context.Now;

    private long GroupIntervalMs => context.Rules.Grouping.IntervalMs;

    /// <param name="due">The alerts that the routes currently send to the recipient.</param>
    public void Plan(List<DueAlerts> due)
    {
        var record = groupAlerts.Group.FindRecord(recipient);
        if (record is not null && context.IsAwaitingResult(record))
        {
            result.IsAwaitingResult = true;
            return;
        }

        var channel = context.Rules.FindChannel(recipient.Receiver);
        var isOnCall = channel is { TracksAlertState: true };
        List<Draft> drafts = due.Count > 0 ? GetAnnouncements(due, record, isOnCall) : [];
        if (record is not null)
        {
            var needsAttention = due.Count > 0 || groupAlerts.Active.Exists(alert => record.Contains(alert.Id));
            if (channel is { AcceptsAcknowledgments: true } && !needsAttention && GetAcknowledgment(record) is { } acknowledgment)
            {
                drafts.Add(acknowledgment);
            }

            if (GetRecovery(record, isOnCall, needsAttention) is { } recovery)
            {
                drafts.Add(recovery);
            }
        }

        if (context.Rules.QuietHoursByReceiver.TryGetValue(recipient.Receiver, out var quiet))
        {
            // Incident updates bypass quiet hours, because the on-call service would otherwise keep escalating.
            drafts.RemoveAll(draft => !draft.UpdatesAlertState(isOnCall) && TryDefer(draft, quiet, record));
        }

        if (record is { Pending.Count: > 0 })
        {
            CancelOutdated(record, drafts, mayHaveArrived: isOnCall || _failedAttempts.MayHaveArrived);
        }

        foreach (var draft in drafts.Where(draft => record?.Pending.Any(draft.Matches) != true))
        {
            result.Events.Add(new NotificationAdded(CreateNotification(draft, record, isOnCall)));
        }
    }

    private List<Draft> GetAnnouncements(List<DueAlerts> due, RecipientRecord? record, bool isOnCall)
    {
        // An alert with missing data is announced only if it was already due before.
        var alerts = due.SelectMany(batch => batch.Alerts)
            .Where(alert => alert.State == AlertState.Firing || record?.Owed.Contains(alert.Id) == true)
            .ToList();
        List<Draft> drafts = [];
        if (record is not null && _failedAttempts.Rejected != RejectedAlerts.None)
        {
            var parts = alerts.ToLookup(alert => record.Owed.Contains(alert.Id) ? _failedAttempts.Rejected.GetPart(alert.Id) : 0);
            drafts.AddRange(parts.Where(part => part.Key > 0).Select(part => Draft.ForFirst(due[0].Step, [.. part])));
            alerts = [.. parts[0]];
        }

        if (GetAnnouncement(alerts, due, record, isOnCall) is { } announcement)
        {
            drafts.Add(announcement);
        }

        return drafts;
    }

    private Draft? GetAnnouncement(List<AlertInfo> alerts, List<DueAlerts> due, RecipientRecord? record, bool isOnCall)
    {
        if (alerts.Count == 0)
        {
            return null;
        }

        var step = due[0].Step;
        if (record?.AcceptedMonotonicMs is not { } acceptedMs)
        {
            return Draft.ForFirst(step, alerts);
        }

        if (record.IsAcknowledged)
        {
            return Draft.For(NotificationKind.Firing, step, alerts);
        }

        var notifiedSeverity = record.GetNotifiedSeverity();
        var newAlerts = alerts.FindAll(alert => !record.Accepted.Contains(alert.Id) || alert.Severity > notifiedSeverity);
        if (newAlerts.Count > 0)
        {
            // On-call services replace the alert text on update, so include the earlier alerts.
            return IsDue(acceptedMs + GroupIntervalMs) ? Draft.ForFirst(step, isOnCall ? alerts : newAlerts) : null;
        }

        var repeated = GetRepeatedAlerts(due, record.AcceptedMs, acceptedMs).Select(alert => alert.Id).ToHashSet(StringComparer.Ordinal);
        var reminded = alerts.FindAll(alert => repeated.Contains(alert.Id));
        return reminded.Count > 0 ? Draft.For(NotificationKind.Reminder, step, reminded) : null;
    }

    /// <summary>
    /// Reminders follow the shortest interval. An alert with a longer interval is included whenever another one of its intervals has ended.
    /// </summary>
    private IEnumerable<AlertInfo> GetRepeatedAlerts(List<DueAlerts> due, long acceptedWallMs, long acceptedMs)
    {
        if (due.Exists(batch => acceptedWallMs < batch.RemindBeforeMs) && IsDue(acceptedMs + GroupIntervalMs))
        {
            return due.SelectMany(batch => batch.Alerts);
        }

        var repeating = due.FindAll(batch => batch.RepeatIntervalMs > 0);
        if (repeating.Count == 0 || !IsDue(acceptedMs + repeating.Min(batch => batch.RepeatIntervalMs)))
        {
            return [];
        }

        return repeating.Where(batch => CountIntervals(batch, Now.MonotonicMs) > CountIntervals(batch, acceptedMs))
            .SelectMany(batch => batch.Alerts);

        static double CountIntervals(DueAlerts batch, long untilMs) =>
            Math.Floor((double)(untilMs - batch.JoinedMs) / batch.RepeatIntervalMs);
    }

    /// <summary>The service has one incident for the group, which must keep escalating while any alert needs attention.</summary>
    private Draft? GetAcknowledgment(RecipientRecord record)
    {
        if (record.IsAcknowledged)
        {
            return null;
        }

        var acknowledged = groupAlerts.Open.FindAll(alert => alert.Acknowledged is not null && record.Contains(alert.Id));
        return acknowledged.Count == 0
            ? null
            : Draft.For(NotificationKind.Acknowledged, record.Step, acknowledged) with { Severity = Severity.Info };
    }

    /// <summary>
    /// While the group is open, waits until no alert has resolved for an interval, so that related recoveries are sent in one message. An
    /// on-call service has one incident per group, which must stay open while any alert that was delivered to it or is due is open.
    /// </summary>
    private Draft? GetRecovery(RecipientRecord record, bool isOnCall, bool needsAttention)
    {
        var isGroupOpen = isOnCall
            ? needsAttention || groupAlerts.Open.Exists(alert => record.Contains(alert.Id))
            : groupAlerts.Open.Count > 0;
        if (isGroupOpen && (isOnCall || groupAlerts.Open.Count == groupAlerts.Group.AlertIds.Count))
        {
            return null;
        }

        var resolvedIds = record.AlertIds.Where(id => !State.OpenAlerts.ContainsKey(id)).ToList();
        var resolved = resolvedIds.Select(State.Find).OfType<AlertInfo>().ToList();
        if (resolvedIds.Count == 0)
        {
            return null;
        }

        var isAlreadyOwed = resolvedIds.Exists(record.Owed.Contains) || record.Pending.Any(p => p.GetKind() == NotificationKind.Resolved);
        if (isGroupOpen && resolved.Count > 0 && !isAlreadyOwed)
        {
            // The absolute value limits the delay after the clock was set back.
            var agesMs = resolved.ConvertAll(alert => Math.Abs(Now.WallMs - alert.ResolvedMs));
            var waitMs = Math.Min(GroupIntervalMs - agesMs.Min(), (MaxRecoveryWaitIntervals * GroupIntervalMs) - agesMs.Max());
            if (!IsDue(Now.MonotonicMs + waitMs))
            {
                return null;
            }
        }

        return Draft.For(NotificationKind.Resolved, record.Step, resolved) with
        {
            AlertIds = resolvedIds,
            IsPartial = record.AlertIds.Any(id => State.OpenAlerts.ContainsKey(id) && !_failedAttempts.Rejected.IsUnacceptable(id)),
            IsMissed = !isOnCall && !_failedAttempts.MayHaveArrived && !resolvedIds.Exists(record.Accepted.Contains),
        };
    }

    private bool TryDefer(Draft draft, QuietHours quiet, RecipientRecord? record)
    {
        if (!quiet.ShouldDefer(draft.Severity, Now.WallMs))
        {
            return false;
        }

        result.ScheduleRunAt(Now.MonotonicMs + QuietHoursPlanner.RecheckMs);
        var deferredByOtherAddresses = result.Events.OfType<AlertsDeferred>().Where(e => e.Receiver == recipient.Receiver);
        var deferred = draft.AlertIds
            .Where(id => record?.Contains(id) != true)
            .Except(State.Notifications.DeferredAlerts.GetValueOrDefault(recipient.Receiver) ?? [])
            .Except(deferredByOtherAddresses.SelectMany(e => e.AlertIds))
            .ToList();
        if (deferred.Count > 0)
        {
            result.Events.Add(new AlertsDeferred(recipient.Receiver, deferred));
        }

        return true;
    }

    /// <param name="mayHaveArrived">
    /// Whether to send a resolved notification even for alerts that were muted before they were delivered.
    /// </param>
    private void CancelOutdated(RecipientRecord record, List<Draft> drafts, bool mayHaveArrived)
    {
        var current = drafts.ConvertAll(draft => record.Pending.FirstOrDefault(draft.Matches));
        foreach (var pending in record.Pending.Where(p => !current.Exists(kept => ReferenceEquals(kept, p))))
        {
            var omitted = State.Notifications.GetOwedAlerts(pending).ExceptBy(drafts.SelectMany(d => d.AlertIds), a => a.Id).ToList();
            var reason = context.FormatReason(pending, cause: "");
            if (omitted.Count == 0 || mayHaveArrived)
            {
                result.Events.Add(new NotificationWithdrawn(pending.Key, reason) { Causes = GetOmissionCauses(omitted) });
                continue;
            }

            result.Events.Add(new NotificationAbandoned(pending.Key, reason) { Causes = GetOmissionCauses(omitted) });

            // Run again, so that quiet hours can defer the alerts that are no longer owed.
            result.ScheduleRunAt(Now.MonotonicMs);
        }
    }

    private Dictionary<string, string> GetOmissionCauses(List<AlertInfo> omitted) => omitted
        .Select(alert => (alert.Id, Cause: DescribeOmission(alert)))
        .Where(alert => alert.Cause.Length > 0)
        .ToDictionary(alert => alert.Id, alert => $"alert {alert.Cause}", StringComparer.Ordinal);

    private string DescribeOmission(AlertInfo alert) =>
        alert.Acknowledged is null ? context.Suppressions.Get(alert.Id).Describe() : "acknowledged";

    private NotificationPlanned CreateNotification(Draft draft, RecipientRecord? record, bool isOnCall)
    {
        var plannedCount = result.Events.OfType<NotificationAdded>().Count(e => e.Notification.Receiver == recipient.Receiver);
        var notification = new NotificationPlanned
        {
            Key = groupAlerts.Group.GetNextNotificationKey(recipient.Receiver, context.Ids, plannedCount),
            Receiver = recipient.Receiver,
            Recipient = recipient.Address,
            Kind = (int)draft.Kind,
            GroupId = groupAlerts.Group.Id,
            Alerts = { draft.AlertIds },
            TimeMs = Now.WallMs,
            Step = draft.Step,
            Severity = draft.Severity,
            FirstMessage = record?.FirstMessageId ?? "",
            EarlierSeverities = { record?.Severities ?? [] },
            IsPartial = draft.IsPartial,
            IsMissed = draft.IsMissed,
            OnlyUpdatesAlertState = draft.UpdatesAlertState(isOnCall),
        };
        notification.Title = NotificationBuilder.FormatTitle(notification, State);
        return notification;
    }

    private bool IsDue(long monotonicMs)
    {
        if (Now.MonotonicMs < monotonicMs)
        {
            result.ScheduleRunAt(monotonicMs);
            return false;
        }

        return true;
    }

    private sealed record Draft(NotificationKind Kind, int Step, Severity Severity, List<string> AlertIds)
    {
        public bool IsPartial { get; init; }

        public bool IsMissed { get; init; }

        public static Draft For(NotificationKind kind, int step, List<AlertInfo> alerts) =>
            new(kind, step, alerts.Count == 0 ? Severity.Info : alerts.Max(alert => alert.Severity), alerts.ConvertAll(alert => alert.Id));

        public static Draft ForFirst(int step, List<AlertInfo> alerts) =>
            For(step == 0 ? NotificationKind.Firing : NotificationKind.Escalation, step, alerts);

        public bool UpdatesAlertState(bool isOnCall) =>
            Kind == NotificationKind.Acknowledged || (Kind == NotificationKind.Resolved && isOnCall);

        public bool Matches(NotificationPlanned notification) => notification.GetKind() == Kind
            && notification.IsPartial == IsPartial
            && (notification.Severity == Severity || !notification.AnnouncesOpenAlerts())
            && notification.Alerts.Count == AlertIds.Count
            && (notification.Alerts.SequenceEqual(AlertIds) || !notification.Alerts.Except(AlertIds).Any());
    }
}
