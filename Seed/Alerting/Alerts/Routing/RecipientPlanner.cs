using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Notifications.Delivery;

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
/// A notification keeps its key as long as its kind, severity and alerts are unchanged. Each instance serves one planning run.
/// </summary>
internal sealed class RecipientPlanner(
    AlertsState state, AlertLifecycle lifecycle, DeliveryScheduler scheduler, RuleSet rules, ClockReading now)
{
    public const long QuietHoursRecheckMs = 15_000;
    public const string PausedReason = "receiver paused";
    public const string RemovedReason = "recipient removed";

    private const int MaxRecoveryWaitIntervals = 4;

    /// <summary>The deadline for the next planning run, in monotonic milliseconds.</summary>
    public long NextRunMs { get; private set; } = long.MaxValue;

    /// <summary>Whether a recipient was skipped because the result of its attempt is not known yet.</summary>
    public bool HasSkippedRecipient { get; private set; }

    public void ScheduleRunAt(long monotonicMs) => NextRunMs = Math.Min(NextRunMs, monotonicMs);

    /// <summary>Abandons the notifications of a recipient that is paused or no longer configured.</summary>
    public void Retire(AlertGroup alertGroup, RecipientRecord record)
    {
        if (IsAwaitingResult(record))
        {
            return;
        }

        var (receiver, address) = record.Recipient;
        var isPaused = rules.PausedReceivers.Contains(receiver);
        var successors = address.Length == 0 && rules.Receivers.ContainsKey(receiver) ? rules.GetRecipients(receiver) : [];
        foreach (var pending in record.Pending.ToList())
        {
            scheduler.Abandon(pending, isPaused ? PausedReason : RemovedReason, isStillOwed: isPaused || !successors.IsEmpty, now);
        }

        if (!isPaused)
        {
            var change = new RecipientsChanged { Incident = alertGroup.Id, Receiver = receiver, Removed = address };
            change.Successors.Add(successors);
            lifecycle.Emit(new AlertChanged { RecipientsChanged = change }, now);
        }
    }

    /// <param name="due">The alerts that the routes currently send to the recipient.</param>
    public void Plan(GroupAlerts alerts, RecipientId recipient, List<DueAlerts> due)
    {
        var record = alerts.Group.FindRecord(recipient);
        if (record is not null && IsAwaitingResult(record))
        {
            return;
        }

        var channel = rules.FindChannel(recipient.Receiver);
        var isOnCall = channel is { TracksIncidents: true };
        List<Draft> drafts = due.Count > 0 ? GetAnnouncements(due, record, isOnCall) : [];
        if (record is not null)
        {
            AbandonUnacceptable(record);
            var needsAttention = due.Count > 0 || alerts.Active.Exists(alert => record.Contains(alert.Id));
            if (channel is { AcceptsAcknowledgments: true } && !needsAttention && GetAcknowledgment(alerts, record) is { } acknowledgment)
            {
                drafts.Add(acknowledgment);
            }

            if (GetRecovery(alerts, record, isOnCall, needsAttention) is { } recovery)
            {
                drafts.Add(recovery);
            }
        }

        if (rules.QuietHoursByReceiver.TryGetValue(recipient.Receiver, out var quiet))
        {
            // Incident updates bypass quiet hours, because the on-call service would otherwise keep escalating.
            drafts.RemoveAll(draft => !draft.UpdatesIncident(isOnCall) && TryDefer(draft, quiet, recipient.Receiver, record));
        }

        if (record is { Pending.Count: > 0 })
        {
            AbandonOutdated(record, drafts, mayHaveArrived: isOnCall || record.MayHaveArrived);
        }

        foreach (var draft in drafts)
        {
            Add(draft, alerts.Group, recipient, isOnCall);
        }
    }

    private bool IsAwaitingResult(RecipientRecord record)
    {
        var isInFlight = record.Pending.Count > 0 && record.Pending.Any(scheduler.IsInFlight);
        HasSkippedRecipient |= isInFlight;
        return isInFlight;
    }

    private List<Draft> GetAnnouncements(List<DueAlerts> due, RecipientRecord? record, bool isOnCall)
    {
        // An alert with missing data is announced only if it was already due before.
        var alerts = due.SelectMany(batch => batch.Alerts)
            .Where(alert => alert.State == AlertState.Firing || record?.Owed.Contains(alert.Id) == true)
            .ToList();
        List<Draft> drafts = [];
        if (record?.Rejected is { } rejected)
        {
            var parts = alerts.ToLookup(alert => record.Owed.Contains(alert.Id) ? rejected.GetPart(alert.Id) : 0);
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
            return IsDue(acceptedMs + rules.Grouping.IntervalMs) ? Draft.ForFirst(step, isOnCall ? alerts : newAlerts) : null;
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
        if (due.Exists(batch => acceptedWallMs < batch.RemindBeforeMs) && IsDue(acceptedMs + rules.Grouping.IntervalMs))
        {
            return due.SelectMany(batch => batch.Alerts);
        }

        var repeating = due.FindAll(batch => batch.RepeatIntervalMs > 0);
        if (repeating.Count == 0 || !IsDue(acceptedMs + repeating.Min(batch => batch.RepeatIntervalMs)))
        {
            return [];
        }

        return repeating.Where(batch => CountIntervals(batch, now.MonotonicMs) > CountIntervals(batch, acceptedMs))
            .SelectMany(batch => batch.Alerts);

        static double CountIntervals(DueAlerts batch, long untilMs) =>
            Math.Floor((double)(untilMs - batch.JoinedMs) / batch.RepeatIntervalMs);
    }

    /// <summary>The service has one incident for the group, which must keep escalating while any alert needs attention.</summary>
    private static Draft? GetAcknowledgment(GroupAlerts alerts, RecipientRecord record)
    {
        if (record.IsAcknowledged)
        {
            return null;
        }

        var acknowledged = alerts.Open.FindAll(alert => alert.Acknowledged is not null && record.Contains(alert.Id));
        return acknowledged.Count == 0
            ? null
            : Draft.For(NotificationKind.Acknowledged, record.Step, acknowledged) with { Severity = Severity.Info };
    }

    /// <summary>
    /// While the group is open, waits until no alert has resolved for an interval, so that related recoveries are sent in one message. An
    /// on-call service has one incident per group, which must stay open while any alert that was delivered to it or is due is open.
    /// </summary>
    private Draft? GetRecovery(GroupAlerts alerts, RecipientRecord record, bool isOnCall, bool needsAttention)
    {
        var isGroupOpen = isOnCall
            ? needsAttention || alerts.Open.Exists(alert => record.Contains(alert.Id))
            : alerts.Open.Count > 0;
        if (isGroupOpen && (isOnCall || alerts.Open.Count == alerts.Group.AlertIds.Count))
        {
            return null;
        }

        var resolvedIds = record.AlertIds.Where(id => !state.OpenAlerts.ContainsKey(id)).ToList();
        var resolved = resolvedIds.Select(state.Find).OfType<AlertInfo>().ToList();
        if (resolvedIds.Count == 0)
        {
            return null;
        }

        var isAlreadyOwed = resolvedIds.Exists(record.Owed.Contains) || record.Pending.Any(p => p.GetKind() == NotificationKind.Resolved);
        if (isGroupOpen && resolved.Count > 0 && !isAlreadyOwed)
        {
            // The absolute value limits the delay after the clock was set back.
            var agesMs = resolved.ConvertAll(alert => Math.Abs(now.WallMs - alert.ResolvedMs));
            var intervalMs = rules.Grouping.IntervalMs;
            if (!IsDue(now.MonotonicMs + Math.Min(intervalMs - agesMs.Min(), (MaxRecoveryWaitIntervals * intervalMs) - agesMs.Max())))
            {
                return null;
            }
        }

        return Draft.For(NotificationKind.Resolved, record.Step, resolved) with
        {
            AlertIds = resolvedIds,
            IsPartial = record.AlertIds.Any(id => state.OpenAlerts.ContainsKey(id) && record.Rejected?.IsUnacceptable(id) != true),
            IsMissed = !isOnCall && !record.MayHaveArrived && !resolvedIds.Exists(record.Accepted.Contains),
        };
    }

    private bool TryDefer(Draft draft, QuietHours quiet, string receiver, RecipientRecord? record)
    {
        if (!quiet.ShouldDefer(draft.Severity, now.WallMs))
        {
            return false;
        }

        ScheduleRunAt(now.MonotonicMs + QuietHoursRecheckMs);
        var deferred = draft.AlertIds
            .Where(id => record?.Contains(id) != true)
            .Except(state.Notifications.DeferredAlerts.GetValueOrDefault(receiver) ?? [])
            .ToList();
        if (deferred.Count > 0)
        {
            lifecycle.Emit(new PageHeld { Receiver = receiver, Alerts = { deferred } }, now);
        }

        return true;
    }

    /// <summary>
    /// Abandons resolved alerts whose content the recipient rejects. Their resolved notification would be rejected too, which would block
    /// the other recoveries of the group.
    /// </summary>
    private void AbandonUnacceptable(RecipientRecord record)
    {
        if (record.Rejected is not { } rejected || record.MayHaveArrived)
        {
            return;
        }

        foreach (var pending in record.Pending.Where(p => p.AnnouncesOpenAlerts()).ToList())
        {
            if (pending.Alerts is [var id] && rejected.IsUnacceptable(id) && record.Owed.Contains(id) && !state.OpenAlerts.ContainsKey(id))
            {
                scheduler.Abandon(pending, cause: "", isStillOwed: false, now, isUnacceptable: true);
            }
        }
    }

    /// <param name="mayHaveArrived">
    /// Whether to send a resolved notification even for alerts that were muted before they were delivered.
    /// </param>
    private void AbandonOutdated(RecipientRecord record, List<Draft> drafts, bool mayHaveArrived)
    {
        var current = drafts.ConvertAll(draft => record.Pending.FirstOrDefault(draft.Matches));
        foreach (var pending in record.Pending.Where(p => !current.Exists(kept => ReferenceEquals(kept, p))).ToList())
        {
            var omitted = state.Notifications.GetOwedAlerts(pending).ExceptBy(drafts.SelectMany(d => d.AlertIds), a => a.Id).ToList();
            var isDropped = omitted.Count > 0 && !mayHaveArrived;
            scheduler.Abandon(pending, cause: "", isStillOwed: !isDropped, now, causesByAlertId: GetOmissionCauses(omitted));
            if (isDropped)
            {
                // Run again, so that quiet hours can defer the alerts that were just removed from Owed.
                ScheduleRunAt(now.MonotonicMs);
            }
        }
    }

    private Dictionary<string, string> GetOmissionCauses(List<AlertInfo> omitted) => omitted
        .Select(alert => (alert.Id, Cause: alert.Acknowledged is null ? lifecycle.DescribeSuppression(alert.Id) : "acknowledged"))
        .Where(alert => alert.Cause.Length > 0)
        .ToDictionary(alert => alert.Id, alert => $"alert {alert.Cause}", StringComparer.Ordinal);

    private void Add(Draft draft, AlertGroup alertGroup, RecipientId recipient, bool isOnCall)
    {
        var record = alertGroup.FindRecord(recipient);
        if (record?.Pending.Any(draft.Matches) == true)
        {
            return;
        }

        var notification = new PagePlanned
        {
            Key = alertGroup.GetNextNotificationKey(recipient.Receiver),
            Receiver = recipient.Receiver,
            Recipient = recipient.Address,
            Kind = (int)draft.Kind,
            Incident = alertGroup.Id,
            Alerts = { draft.AlertIds },
            TimeMs = now.WallMs,
            Step = draft.Step,
            Severity = draft.Severity,
            FirstMessage = record?.FirstMessageId ?? "",
            EarlierSeverities = { record?.Severities ?? [] },
            IsPartial = draft.IsPartial,
            IsMissed = draft.IsMissed,
            OnlyUpdatesIncident = draft.UpdatesIncident(isOnCall),
        };
        notification.Title = NotificationBuilder.FormatTitle(notification, state);
        lifecycle.Emit(notification, now);
    }

    private bool IsDue(long monotonicMs)
    {
        if (now.MonotonicMs < monotonicMs)
        {
            ScheduleRunAt(monotonicMs);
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

        public bool UpdatesIncident(bool isOnCall) =>
            Kind == NotificationKind.Acknowledged || (Kind == NotificationKind.Resolved && isOnCall);

        public bool Matches(PagePlanned notification) => notification.GetKind() == Kind
            && notification.IsPartial == IsPartial
            && (notification.Severity == Severity || !notification.AnnouncesOpenAlerts())
            && notification.Alerts.Count == AlertIds.Count
            && (notification.Alerts.SequenceEqual(AlertIds) || !notification.Alerts.Except(AlertIds).Any());
    }
}
