using ClusterMonitor.Seed.Alerting.Alerts.Delivery;
using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Alerting.Notifications.Delivery;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>
/// Groups alerts and determines which recipients to notify of each group. <see cref="RecipientPlanner"/> then plans the notifications of
/// each recipient. All decisions except the group wait and early escalation depend only on persisted state.
/// </summary>
internal sealed class NotificationPlanner(
    AlertsState state, AlertLifecycle lifecycle, DeliveryScheduler scheduler, ReceiverFailureMonitor receiverFailures)
{
    private readonly Dictionary<(string GroupKey, string Policy), long> _groupWaitStartMs = [];

    /// <summary>The deadline for the next planning run, in monotonic milliseconds.</summary>
    public long NextRunMs { get; private set; } = long.MaxValue;

    /// <summary>Whether the planner must run again when an attempt ends.</summary>
    public bool IsAwaitingResult { get; private set; }

    private NotificationState Notifications => state.Notifications;

    public void Plan(AlertSuppressions suppressions, ClockReading now)
    {
        NextRunMs = suppressions.NextRemediationWaitMs is var wait and < long.MaxValue ? now.MonotonicMs + wait : long.MaxValue;
        if (suppressions.Rules.HasSchedules)
        {
            // A handover can occur at the start of any minute.
            ScheduleRunAt(now.MonotonicMs + TimeSpan.MillisecondsPerMinute - (now.WallMs % TimeSpan.MillisecondsPerMinute));
        }

        var routes = new AlertRoutes(suppressions.CurrentRules);
        GroupAlerts(routes, suppressions, now);
        var recipients = new RecipientPlanner(state, lifecycle, scheduler, suppressions.Rules, now);
        foreach (var alertGroup in Notifications.Groups.Values.ToList())
        {
            PlanForGroup(alertGroup, recipients, routes, suppressions, now);
        }

        foreach (var receiver in Notifications.DeferredAlerts.Keys.ToList())
        {
            PlanQuietHoursSummary(receiver, suppressions, now);
        }

        ScheduleRunAt(recipients.NextRunMs);
        IsAwaitingResult = recipients.HasSkippedRecipient;
        foreach (var notification in Notifications.Pending.Values.Where(p => p.CanExpire() || p.Incident.Length == 0).ToList())
        {
            Review(notification, suppressions.Rules, now);
        }
    }

    /// <summary>Abandons an expired notification, or readdresses a report or summary to the current recipients of its receiver.</summary>
    private void Review(PagePlanned notification, RuleSet rules, ClockReading now)
    {
        var expiresInMs = notification.TimeMs + RetryPolicy.MaxAgeMs - now.RetentionTimeMs;
        var hasRecipient = rules.HasRecipient(RecipientId.Of(notification));
        if (hasRecipient && expiresInMs > 0 && !IsAboutExpiredAlerts(notification))
        {
            ScheduleRunAt(now.MonotonicMs + expiresInMs);
        }
        else if (scheduler.IsInFlight(notification))
        {
            IsAwaitingResult = true;
        }
        else if (!hasRecipient && notification.Incident.Length == 0)
        {
            Readdress(notification, rules, now);
        }
        else if (IsAboutExpiredAlerts(notification) || scheduler.IsStuck(notification))
        {
            scheduler.Abandon(notification, "expired", isStillOwed: false, now);
        }
    }

    /// <summary>Returns true if the recipient has accepted none of the alerts, and the history no longer has any of them.</summary>
    private bool IsAboutExpiredAlerts(PagePlanned notification) => Notifications.FindRecord(notification) is { } record
        && notification.Alerts.All(id => state.Find(id) is null && !record.Accepted.Contains(id));

    private void Readdress(PagePlanned notification, RuleSet rules, ClockReading now)
    {
        var isForAll = notification.Recipient.Length == 0 && rules.Receivers.ContainsKey(notification.Receiver);
        var reason = rules.PausedReceivers.Contains(notification.Receiver) ? RecipientPlanner.PausedReason : RecipientPlanner.RemovedReason;
        scheduler.Abandon(notification, reason, isStillOwed: isForAll, now);
        if (!isForAll)
        {
            return;
        }

        foreach (var (index, address) in rules.GetRecipients(notification.Receiver).Index())
        {
            var key = index == 0 ? notification.Key : $"{notification.Key}.{index}";
            lifecycle.Emit(new PagePlanned(notification) { Key = key, Recipient = address }, now);
        }
    }

    /// <summary>
    /// After quiet hours, sends one summary of the alerts that fired and resolved in the meantime. On-call services are skipped because
    /// they have no open alert to attach the summary to.
    /// </summary>
    private void PlanQuietHoursSummary(string receiver, AlertSuppressions suppressions, ClockReading now)
    {
        if (suppressions.Rules.QuietHoursByReceiver.TryGetValue(receiver, out var quiet) && quiet.ShouldDefer(Severity.Info, now.WallMs))
        {
            ScheduleRunAt(now.MonotonicMs + RecipientPlanner.QuietHoursRecheckMs);
            return;
        }

        var resolved = Notifications.DeferredAlerts[receiver].Select(state.Find).OfType<AlertInfo>()
            .Where(a => a.State == AlertState.Resolved)
            .ToList();
        var isOnCall = suppressions.Rules.FindChannel(receiver) is { TracksIncidents: true };
        if (resolved.Count > 0 && suppressions.Rules.Receivers.ContainsKey(receiver) && !isOnCall)
        {
            var severity = resolved.Max(a => a.Severity);
            lifecycle.Emit(
                new PagePlanned
                {
                    Key = $"quiet-{now.WallMs:x}/{receiver}/1",
                    Receiver = receiver,
                    Kind = (int)NotificationKind.Resolved,
                    TimeMs = now.WallMs,
                    Severity = severity,
                    Title = $"{NotificationBuilder.FormatTitle(NotificationKind.Resolved, severity, resolved)} (during quiet hours)",
                    Alerts = { resolved.OrderBy(a => a.FiredMs).Select(a => a.Id) },
                },
                now);
        }

        lifecycle.Emit(new PageHeld { Receiver = receiver }, now);
    }

    private void GroupAlerts(AlertRoutes routes, AlertSuppressions suppressions, ClockReading now)
    {
        var groups = new Dictionary<(string GroupKey, string Policy), List<string>>();
        foreach (var alert in state.OpenAlerts.Values.Where(suppressions.ShouldNotify))
        {
            foreach (var destination in routes.GetDestinations(alert).Where(d => !IsAlreadyGrouped(alert, d, routes)))
            {
                var key = (destination.GroupKey, destination.Policy);
                if (!groups.TryGetValue(key, out var alerts))
                {
                    groups.Add(key, alerts = []);
                }

                alerts.Add(alert.Id);
            }
        }

        foreach (var staleKey in _groupWaitStartMs.Keys.Where(g => !groups.ContainsKey(g)).ToList())
        {
            _groupWaitStartMs.Remove(staleKey);
        }

        if (groups.Count == 0)
        {
            return;
        }

        var existingGroups = Notifications.Groups.Values.ToLookup(g => g.GroupKey, StringComparer.Ordinal);
        var pendingDueTimes = suppressions.PendingAlerts
            .Where(p => p.DueMs <= now.MonotonicMs + suppressions.Rules.Grouping.MaxPendingWaitMs)
            .SelectMany(p => AlertRouter.GetDestinations(p.Alert, suppressions.CurrentRules).Select(d => (d.GroupKey, d.Policy, p.DueMs)))
            .ToLookup(p => (p.GroupKey, p.Policy), p => p.DueMs);
        foreach (var (key, alerts) in groups)
        {
            _groupWaitStartMs.TryAdd(key, now.MonotonicMs);
            var flushAtMs = GetFlushTimeMs(pendingDueTimes[key], _groupWaitStartMs[key], suppressions);
            if (now.MonotonicMs < flushAtMs)
            {
                ScheduleRunAt(flushAtMs);
                continue;
            }

            _groupWaitStartMs.Remove(key);
            var candidates = existingGroups[key.GroupKey].Where(alertGroup => HasPolicy(alertGroup, key.Policy, routes));
            var joined = new IncidentJoined
            {
                Id = FindJoinableGroup(candidates, suppressions, now) ?? $"i{state.LastGroupNumber + 1}",
                Group = key.GroupKey,
                TimeMs = now.WallMs,
            };
            joined.Alerts.Add(alerts);
            lifecycle.Emit(joined, now);
        }
    }

    /// <summary>
    /// Returns the time at which a group is flushed. The flush is delayed if pending alerts in the same group are about to fire.
    /// </summary>
    private static long GetFlushTimeMs(IEnumerable<long> pendingDueTimes, long waitStartMs, AlertSuppressions suppressions)
    {
        var grouping = suppressions.Rules.Grouping;
        var flushAtMs = waitStartMs + grouping.WaitMs;
        foreach (var dueMs in pendingDueTimes)
        {
            // Add a margin because the pending alert only fires on the next tick.
            var due = Math.Min(dueMs + grouping.WaitMs, waitStartMs + Math.Max(grouping.WaitMs, grouping.MaxPendingWaitMs));
            if (due > flushAtMs && dueMs <= waitStartMs + grouping.MaxPendingWaitMs)
            {
                flushAtMs = due;
            }
        }

        return flushAtMs;
    }

    /// <summary>Returns the ID of the newest joinable alert group, or null if there is none.</summary>
    private string? FindJoinableGroup(IEnumerable<AlertGroup> groups, AlertSuppressions suppressions, ClockReading now)
    {
        return groups.Where(IsJoinable).MaxBy(alertGroup => alertGroup.OpenedMonotonicMs)?.Id;

        // On-call services do not page for alerts that are added to an acknowledged incident.
        bool IsJoinable(AlertGroup alertGroup) =>
            (alertGroup.AnnouncedMonotonicMs is not { } last || now.MonotonicMs - last < suppressions.Rules.Grouping.IntervalMs)
            && GetOpenAlerts(alertGroup) is { Count: > 0 } open
            && open.TrueForAll(alert => alert.Acknowledged is null);
    }

    private List<AlertInfo> GetOpenAlerts(AlertGroup alertGroup) =>
        [.. alertGroup.AlertIds.Select(id => state.OpenAlerts.GetValueOrDefault(id)).OfType<AlertInfo>()];

    private bool HasPolicy(AlertGroup alertGroup, string policy, AlertRoutes routes) =>
        GetOpenAlerts(alertGroup).TrueForAll(alert => routes.FindDestination(alert, alertGroup)?.Policy == policy);

    private bool IsAlreadyGrouped(AlertInfo alert, Destination destination, AlertRoutes routes) =>
        Notifications.GetGroups(alert.Id).Any(alertGroup => routes.FindDestination(alert, alertGroup)?.GroupKey == destination.GroupKey
            || destination.Steps[0].Receivers.Any(receiver => alertGroup.IsAddressedTo(receiver, alert.Id)));

    private void PlanForGroup(
        AlertGroup alertGroup, RecipientPlanner recipients, AlertRoutes routes, AlertSuppressions suppressions, ClockReading now)
    {
        foreach (var record in alertGroup.Records.Where(record => !suppressions.Rules.HasRecipient(record.Recipient)).ToList())
        {
            recipients.Retire(alertGroup, record);
        }

        var open = GetOpenAlerts(alertGroup);
        var alerts = new GroupAlerts(alertGroup, open, open.FindAll(suppressions.IsActive));
        var dueAlerts = GetDueAlerts(alerts, routes, suppressions.Rules, now);
        foreach (var (recipient, due) in dueAlerts)
        {
            recipients.Plan(alerts, recipient, due);
        }

        foreach (var record in alertGroup.Records)
        {
            if (!dueAlerts.ContainsKey(record.Recipient) && suppressions.Rules.HasRecipient(record.Recipient))
            {
                recipients.Plan(alerts, record.Recipient, []);
            }
        }
    }

    /// <summary>
    /// Returns the alerts whose escalation has reached each recipient. Each alert follows its own routes, because the policies within a
    /// group can diverge after a route, a severity or a shift has changed.
    /// </summary>
    private OrderedDictionary<RecipientId, List<DueAlerts>> GetDueAlerts(
        GroupAlerts alerts, AlertRoutes routes, RuleSet rules, ClockReading now)
    {
        var alertGroup = alerts.Group;
        var batches =
            from alert in alerts.Active
            let destination = routes.FindDestination(alert, alertGroup)
            where destination is not null
            group alert by (destination.GroupKey, destination.Policy, JoinedMs: alertGroup.GetJoinedMonotonicMs(alert.Id));
        OrderedDictionary<RecipientId, List<DueAlerts>> dueAlerts = [];
        foreach (var batch in batches)
        {
            var destination = routes.FindDestination(batch.First(), alertGroup)!;
            foreach (var (recipient, due) in FollowSteps(alertGroup, [.. batch], destination, rules, now).DistinctBy(d => d.Recipient))
            {
                dueAlerts.TryAdd(recipient, []);
                dueAlerts[recipient].Add(due);
            }
        }

        return dueAlerts;
    }

    /// <summary>Returns the recipients of the escalation steps that are due for alerts that joined a group together.</summary>
    private IEnumerable<(RecipientId Recipient, DueAlerts Due)> FollowSteps(
        AlertGroup alertGroup, List<AlertInfo> alerts, Destination destination, RuleSet rules, ClockReading now)
    {
        var joinedMs = alertGroup.GetJoinedMonotonicMs(alerts[0].Id);
        var remindBeforeMs = alerts.Max(receiverFailures.GetLatestUnannouncedMs);
        var hasPreviousStepFailed = false;
        foreach (var (number, step) in destination.Steps.Index())
        {
            var dueMs = joinedMs + step.AfterMs;
            if (number > 0 && now.MonotonicMs < dueMs && !hasPreviousStepFailed && !HasReachedStep(alertGroup, alerts, number))
            {
                ScheduleRunAt(dueMs);
                yield break;
            }

            hasPreviousStepFailed = true;
            foreach (var receiver in step.Receivers)
            {
                var due = number == 0 && destination.GroupKey != alertGroup.GroupKey
                    ? alerts.FindAll(alert => !IsServedElsewhere(alert, receiver, alertGroup))
                    : alerts;
                foreach (var recipient in rules.GetRecipients(receiver).Select(address => new RecipientId(receiver, address)))
                {
                    if (due.Count > 0 && !IsAboutOwnFailure(due, recipient))
                    {
                        yield return (recipient, new DueAlerts(due, number, joinedMs, step.RepeatIntervalMs, remindBeforeMs));
                    }

                    hasPreviousStepFailed &= IsUnreached(alertGroup.FindRecord(recipient));
                }
            }
        }
    }

    private static bool HasReachedStep(AlertGroup alertGroup, List<AlertInfo> alerts, int step) =>
        alertGroup.Records.Any(record => record.Step >= step && alerts.Exists(alert => record.Contains(alert.Id)));

    private bool IsServedElsewhere(AlertInfo alert, string receiver, AlertGroup alertGroup) => !alertGroup.IsAddressedTo(receiver, alert.Id)
        && Notifications.GetGroups(alert.Id).Any(other => other.IsAddressedTo(receiver, alert.Id));

    /// <summary>An address is notified of its own receiver's failure only if it is healthy and another address is unreachable.</summary>
    private bool IsAboutOwnFailure(List<AlertInfo> alerts, RecipientId recipient)
    {
        var isAboutOwnReceiver = alerts.TrueForAll(alert => AlertLifecycle.GetFailedReceiver(alert) == recipient.Receiver);
        return isAboutOwnReceiver
            && (Notifications.Log.Failures.ContainsKey(recipient) || !scheduler.HasUnreachableRecipient(recipient.Receiver));
    }

    /// <summary>Returns true if delivery of an open alert to the recipient is failing. Failed reminders are ignored.</summary>
    private bool IsUnreached(RecipientRecord? record) => record is { Owed.Count: > 0 }
        && record.Pending.Any(pending => pending.AnnouncesOpenAlerts() && scheduler.IsStuck(pending));

    private void ScheduleRunAt(long monotonicMs) => NextRunMs = Math.Min(NextRunMs, monotonicMs);
}
