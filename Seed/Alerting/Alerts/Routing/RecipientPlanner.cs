using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Notifications.Delivery;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>The alerts of a group, as one planning run sees them.</summary>
/// <param name="Active">The open alerts that are neither acknowledged nor suppressed.</param>
internal sealed record GroupAlerts(AlertGroup Group, List<AlertInfo> Open, List<AlertInfo> Active);

/// <summary>The escalation step that currently includes a recipient.</summary>
/// <param name="RemindBeforeMs">A reminder is also due if the last notification was accepted before this wall-clock time.</param>
internal readonly record struct DueStep(int Number, long RepeatIntervalMs, long RemindBeforeMs);

/// <summary>
/// Computes the difference between what a recipient has accepted and the current alerts of a group, and keeps the recipient's pending
/// notifications equal to it. A notification keeps its key while its kind and alerts are the same. An instance serves one planning run.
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

    /// <summary>Withdraws the notifications of a recipient that is paused or no longer configured.</summary>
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

    /// <param name="step">The recipient's step, or null if the routes do not send the open alerts to it.</param>
    public void Plan(GroupAlerts alerts, RecipientId recipient, DueStep? step)
    {
        var record = alerts.Group.FindRecord(recipient);
        if (record is not null && IsAwaitingResult(record))
        {
            return;
        }

        var channel = rules.FindChannel(recipient.Receiver);
        var isOnCall = channel is { TracksIncidents: true };
        var current = step is { } due ? GetAnnouncement(alerts, record, due, isOnCall) : null;
        current = ApplyQuietHours(current, recipient.Receiver, record);
        Draft? recovery = null;
        if (record is not null)
        {
            if (channel is { AcceptsAcknowledgments: true })
            {
                current ??= GetAcknowledgment(alerts, record);
            }

            // An on-call service would keep escalating during quiet hours.
            recovery = GetRecovery(alerts, record, isOnCall);
            recovery = isOnCall ? recovery : ApplyQuietHours(recovery, recipient.Receiver, record);
            AbandonOutdated(record, current, recovery, mayHaveArrived: isOnCall || record.MayHaveArrived);
        }

        Add(current, alerts.Group, recipient, isOnCall);
        Add(recovery, alerts.Group, recipient, isOnCall);
    }

    private bool IsAwaitingResult(RecipientRecord record)
    {
        var isInFlight = record.Pending.Count > 0 && record.Pending.Any(scheduler.IsInFlight);
        HasSkippedRecipient |= isInFlight;
        return isInFlight;
    }

    private Draft? GetAnnouncement(GroupAlerts alerts, RecipientRecord? record, DueStep step, bool isOnCall)
    {
        // An alert whose data is missing is not announced, but remains owed if it was due before.
        var due = alerts.Active.FindAll(alert => alert.State == AlertState.Firing || record?.Owed.Contains(alert.Id) == true);
        if (due.Count == 0)
        {
            return null;
        }

        if (record?.AcceptedMonotonicMs is not { } acceptedMs)
        {
            return Draft.For(step.Number == 0 ? NotificationKind.Firing : NotificationKind.Escalation, step.Number, due);
        }

        if (record.IsAcknowledged)
        {
            return Draft.For(NotificationKind.Firing, step.Number, due);
        }

        var newAlerts = due.FindAll(alert => !record.Accepted.Contains(alert.Id));
        if (newAlerts.Count > 0)
        {
            // On-call services replace the alert text on update, so include the earlier alerts.
            return IsDue(acceptedMs + rules.Grouping.IntervalMs)
                ? Draft.For(NotificationKind.Firing, step.Number, isOnCall ? due : newAlerts)
                : null;
        }

        var isReminderDue = (step.RepeatIntervalMs > 0 && IsDue(acceptedMs + step.RepeatIntervalMs))
            || (record.AcceptedMs < step.RemindBeforeMs && IsDue(acceptedMs + rules.Grouping.IntervalMs));
        return isReminderDue ? Draft.For(NotificationKind.Reminder, step.Number, due) : null;
    }

    /// <summary>The service has one incident for the group, which must keep escalating while any alert needs attention.</summary>
    private static Draft? GetAcknowledgment(GroupAlerts alerts, RecipientRecord record)
    {
        if (record.IsAcknowledged || alerts.Active.Count > 0)
        {
            return null;
        }

        var acknowledged = alerts.Open.FindAll(alert => alert.Acknowledged is not null && record.Contains(alert.Id));
        return acknowledged.Count == 0
            ? null
            : Draft.For(NotificationKind.Acknowledged, record.Step, acknowledged) with { Severity = Severity.Info };
    }

    /// <summary>
    /// While the group is open, waiting for a quiet interval combines the recoveries of a rack in one message. An on-call service has one
    /// incident per group, which must stay open as long as any alert that it has or is due does.
    /// </summary>
    private Draft? GetRecovery(GroupAlerts alerts, RecipientRecord record, bool isOnCall)
    {
        var isGroupOpen = isOnCall
            ? alerts.Active.Count > 0 || alerts.Open.Exists(alert => record.Contains(alert.Id))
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

        if (isGroupOpen && resolved.Count > 0 && !record.Pending.Any(pending => pending.GetKind() == NotificationKind.Resolved))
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
            IsPartial = resolvedIds.Count < record.Accepted.Count + record.Owed.Count,
            IsMissed = !isOnCall && !record.MayHaveArrived && !resolvedIds.Exists(record.Accepted.Contains),
        };
    }

    private Draft? ApplyQuietHours(Draft? draft, string receiver, RecipientRecord? record)
    {
        if (draft is null || rules.QuietHoursByReceiver.GetValueOrDefault(receiver)?.ShouldDefer(draft.Severity, now.WallMs) != true)
        {
            return draft;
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

        return null;
    }

    /// <param name="mayHaveArrived">Whether a recovery is owed even for alerts that were muted before they were accepted.</param>
    private void AbandonOutdated(RecipientRecord record, Draft? current, Draft? recovery, bool mayHaveArrived)
    {
        if (record.Pending.Count == 0)
        {
            return;
        }

        var keptCurrent = record.Pending.FirstOrDefault(pending => current?.Matches(pending) == true);
        var keptRecovery = record.Pending.FirstOrDefault(pending => recovery?.Matches(pending) == true);
        foreach (var pending in record.Pending.Where(p => !ReferenceEquals(p, keptCurrent) && !ReferenceEquals(p, keptRecovery)).ToList())
        {
            var isDropped = pending.AnnouncesOpenAlerts()
                && !mayHaveArrived
                && state.Notifications.GetOwedAlerts(pending).Select(alert => alert.Id).Except(current?.AlertIds ?? []).Any();
            scheduler.Abandon(pending, cause: "", isStillOwed: !isDropped, now);
            if (isDropped)
            {
                // Quiet hours now defer the alerts that were owed until this moment.
                ScheduleRunAt(now.MonotonicMs);
            }
        }
    }

    private void Add(Draft? draft, AlertGroup alertGroup, RecipientId recipient, bool isOnCall)
    {
        var record = alertGroup.FindRecord(recipient);
        if (draft is null || record?.Pending.Any(draft.Matches) == true)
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
            OnlyUpdatesIncident = draft.Kind == NotificationKind.Acknowledged || (draft.Kind == NotificationKind.Resolved && isOnCall),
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

        public bool Matches(PagePlanned notification) => notification.GetKind() == Kind
            && notification.IsPartial == IsPartial
            && notification.Alerts.Count == AlertIds.Count
            && (notification.Alerts.SequenceEqual(AlertIds) || !notification.Alerts.Except(AlertIds).Any());
    }
}
