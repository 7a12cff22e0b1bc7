using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Routing;

/// <summary>
/// Determines which alerts of a group are due for which recipients. <see cref="RecipientPlanner"/> then plans the notifications of each
/// recipient.
/// </summary>
internal sealed class NotificationPlanner(AlertGroup alertGroup, PlanningContext context)
{
    private readonly PlanResult _result = new();

    public PlanResult Plan()
    {
        var open = context.GetOpenAlerts(alertGroup);
        var alerts = new GroupAlerts(alertGroup, open, open.FindAll(context.Suppressions.IsActive));
        var dueAlerts = GetDueAlerts(alerts.Active);
        foreach (var record in alertGroup.Records.Where(record => context.Rules.HasRecipient(record.Recipient)))
        {
            dueAlerts.TryAdd(record.Recipient, []);
        }

        foreach (var (recipient, due) in dueAlerts)
        {
            new RecipientPlanner(alerts, recipient, context, _result).Plan(due);
        }

        return _result;
    }

    /// <summary>
    /// Returns the alerts whose escalation has reached each recipient. Each alert follows its own routes, because the policies within a
    /// group can diverge after a route, a severity or a shift has changed.
    /// </summary>
    private OrderedDictionary<RecipientId, List<DueAlerts>> GetDueAlerts(List<AlertInfo> active)
    {
        var batches =
            from alert in active
            let destination = context.Routes.FindDestination(alert, alertGroup)
            where destination is not null
            group alert by (destination.GroupKey, destination.Policy, JoinedMs: alertGroup.GetJoinedMonotonicMs(alert.Id));
        OrderedDictionary<RecipientId, List<DueAlerts>> dueAlerts = [];
        foreach (var batch in batches)
        {
            var destination = context.Routes.FindDestination(batch.First(), alertGroup)!;
            foreach (var (recipient, due) in FollowSteps([.. batch], destination).DistinctBy(d => d.Recipient))
            {
                dueAlerts.TryAdd(recipient, []);
                dueAlerts[recipient].Add(due);
            }
        }

        return dueAlerts;
    }

    /// <summary>Returns the recipients of the escalation steps that are due for alerts that joined a group together.</summary>
    private IEnumerable<(RecipientId Recipient, DueAlerts Due)> FollowSteps(List<AlertInfo> alerts, Destination destination)
    {
        var joinedMs = alertGroup.GetJoinedMonotonicMs(alerts[0].Id);
        var remindBeforeMs = alerts.Max(alert => context.RemindBeforeMs.GetValueOrDefault(alert.Id));
        var hasPreviousStepFailed = false;
        foreach (var (number, step) in destination.Steps.Index())
        {
            var dueMs = joinedMs + step.AfterMs;
            if (number > 0 && context.Now.MonotonicMs < dueMs && !hasPreviousStepFailed && !HasReachedStep(alerts, number))
            {
                _result.ScheduleRunAt(dueMs);
                yield break;
            }

            hasPreviousStepFailed = true;
            foreach (var receiver in step.Receivers)
            {
                var due = number == 0 && destination.GroupKey != alertGroup.GroupKey
                    ? alerts.FindAll(alert => !IsServedElsewhere(alert, receiver))
                    : alerts;
                foreach (var recipient in context.Rules.GetRecipients(receiver).Select(address => new RecipientId(receiver, address)))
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

    private bool HasReachedStep(List<AlertInfo> alerts, int step) =>
        alertGroup.Records.Any(record => record.Step >= step && alerts.Exists(alert => record.Contains(alert.Id)));

    private bool IsServedElsewhere(AlertInfo alert, string receiver) => !alertGroup.IsAddressedTo(receiver, alert.Id)
        && context.Notifications.GetGroups(alert.Id).Any(other => other.IsAddressedTo(receiver, alert.Id));

    /// <summary>An address is notified of its own receiver's failure only if it is healthy and another address is unreachable.</summary>
    private bool IsAboutOwnFailure(List<AlertInfo> alerts, RecipientId recipient)
    {
        var isAboutOwnReceiver = alerts.TrueForAll(alert => ReceiverFailureAlerts.GetReceiver(alert) == recipient.Receiver);
        return isAboutOwnReceiver
            && (context.Notifications.Log.Failures.ContainsKey(recipient) || !context.Status.HasUnreachableRecipient(recipient.Receiver));
    }

    /// <summary>Returns true if delivery of an open alert to the recipient is failing. Failed reminders are ignored.</summary>
    private bool IsUnreached(RecipientRecord? record) => record is { Owed.Count: > 0 }
        && record.Pending.Any(pending => pending.AnnouncesOpenAlerts() && context.Status.IsStuck(pending));
}
