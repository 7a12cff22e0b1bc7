using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>Cancels the pending notifications that can no longer be delivered.</summary>
internal static class CancellationPlanner
{
    /// <summary>How long a report or a resolved notification is retried for a failing recipient.</summary>
    private const long MaxAgeMs = 3 * TimeSpan.MillisecondsPerDay;

    /// <summary>Cancels the notifications for paused and removed recipients, and those whose content a recipient rejects.</summary>
    public static PlanResult PlanRecipients(PlanningContext context)
    {
        var result = new PlanResult();
        foreach (var alertGroup in context.Notifications.Groups.Values)
        {
            foreach (var record in alertGroup.Records)
            {
                if (context.IsAwaitingResult(record))
                {
                    result.IsAwaitingResult = true;
                }
                else if (!context.Rules.HasRecipient(record.Recipient))
                {
                    result.Events.AddRange(Retire(alertGroup, record, context));
                }
                else if (record.Pending.Count > 0)
                {
                    result.Events.AddRange(RejectUnacceptable(alertGroup, record, context));
                }
            }
        }

        return result;
    }

    /// <summary>Abandons expired notifications, and readdresses reports and summaries to the current recipients.</summary>
    public static PlanResult PlanExpiry(PlanningContext context)
    {
        var result = new PlanResult();
        foreach (var notification in context.Notifications.Pending.Values.Where(p => p.CanExpire() || p.GroupId.Length == 0))
        {
            var expiresInMs = notification.TimeMs + MaxAgeMs - context.Now.RetentionTimeMs;
            var hasRecipient = context.Rules.HasRecipient(RecipientId.Of(notification));
            var isAboutExpiredAlerts = IsAboutExpiredAlerts(notification, context.State);
            if (hasRecipient && expiresInMs > 0 && !isAboutExpiredAlerts)
            {
                result.ScheduleRunAt(context.Now.MonotonicMs + expiresInMs);
            }
            else if (context.Status.IsInFlight(notification))
            {
                result.IsAwaitingResult = true;
            }
            else if (!hasRecipient && notification.GroupId.Length == 0)
            {
                result.Events.AddRange(Readdress(notification, context));
            }
            else if (isAboutExpiredAlerts || context.Status.IsStuck(notification))
            {
                result.Events.Add(new NotificationAbandoned(notification.Key, context.FormatReason(notification, "expired")));
            }
        }

        return result;
    }

    private static IEnumerable<DeliveryEvent> Retire(AlertGroup alertGroup, RecipientRecord record, PlanningContext context)
    {
        var isPaused = context.Rules.PausedReceivers.Contains(record.Recipient.Receiver);
        var successors = context.Rules.GetSuccessors(record.Recipient);
        foreach (var pending in record.Pending)
        {
            yield return CancelForMissingRecipient(pending, isStillOwed: isPaused || !successors.IsEmpty, context);
        }

        if (!isPaused)
        {
            yield return new RecipientRemoved(alertGroup.Id, record.Recipient, successors);
        }
    }

    /// <summary>The resolved notification of such an alert would be rejected too, and block the other recoveries of the group.</summary>
    private static IEnumerable<DeliveryEvent> RejectUnacceptable(AlertGroup alertGroup, RecipientRecord record, PlanningContext context)
    {
        var (mayHaveArrived, rejected) = context.Status.GetFailedAttempts(record.Recipient, alertGroup.Id);
        return from pending in record.Pending
               where !mayHaveArrived && pending.AnnouncesOpenAlerts() && pending.Alerts is [var id]
                   && rejected.IsUnacceptable(id) && record.Owed.Contains(id) && !context.State.OpenAlerts.ContainsKey(id)
               select new NotificationRejected(pending.Key, context.FormatReason(pending, cause: ""));
    }

    private static IEnumerable<DeliveryEvent> Readdress(NotificationPlanned notification, PlanningContext context)
    {
        var successors = context.Rules.GetSuccessors(RecipientId.Of(notification));
        yield return CancelForMissingRecipient(notification, isStillOwed: !successors.IsEmpty, context);
        foreach (var (index, address) in successors.Index())
        {
            var key = index == 0 ? notification.Key : $"{notification.Key}.{index}";
            yield return new NotificationAdded(new NotificationPlanned(notification) { Key = key, Recipient = address });
        }
    }

    private static NotificationCanceled CancelForMissingRecipient(
        NotificationPlanned notification, bool isStillOwed, PlanningContext context)
    {
        var cause = context.Rules.PausedReceivers.Contains(notification.Receiver) ? "receiver paused" : "recipient removed";
        var reason = context.FormatReason(notification, cause);
        return isStillOwed ? new NotificationWithdrawn(notification.Key, reason) : new NotificationAbandoned(notification.Key, reason);
    }

    /// <summary>Returns true if the recipient has accepted none of the alerts, and the history no longer has any of them.</summary>
    private static bool IsAboutExpiredAlerts(NotificationPlanned notification, AlertsState state) =>
        state.Notifications.FindRecord(notification) is { } record
        && notification.Alerts.All(id => state.Find(id) is null && !record.Accepted.Contains(id));
}
