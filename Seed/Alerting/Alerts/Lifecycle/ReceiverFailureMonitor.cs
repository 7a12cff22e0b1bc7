using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Alerts.Status;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;

/// <summary>Raises an alert for each receiver that has a failing recipient, and lists the undelivered alerts in its text.</summary>
internal sealed class ReceiverFailureMonitor(AlertsState state, AlertLifecycle lifecycle)
{
    private List<RecipientId> _previouslyFailing = [.. state.Notifications.Log.Failures.Keys];

    /// <returns>
    /// By the ID of each failure alert, the time at which the newest alert that could not be delivered to any recipient became due, or 0.
    /// Recipients that were notified of the failure before that time must be notified again.
    /// </returns>
    public Dictionary<string, long> Update(RuleSet rules, DeliveryStatus status, ClockReading now)
    {
        var receiverErrors = ReceiverStatusReader.GetReceiverErrors(state);
        var unannouncedSinceMs = receiverErrors.Select(receiverError => Fire(receiverError, status, now))
            .ToDictionary(StringComparer.Ordinal);
        foreach (var alert in state.OpenAlerts.Values.Where(a => a.Rule == Rule.ReceiverFailureRuleName).ToList())
        {
            var receiver = alert.Attributes.GetValueOrDefault(ReceiverFailureAlerts.ReceiverAttribute, "");
            if (receiverErrors.All(receiverError => receiverError.Receiver != receiver))
            {
                lifecycle.Resolve(alert, GetEndReason(receiver, rules), now);
            }
        }

        _previouslyFailing = [.. state.Notifications.Log.Failures.Keys];
        return unannouncedSinceMs;
    }

    private string GetEndReason(string receiver, RuleSet rules)
    {
        if (rules.PausedReceivers.Contains(receiver))
        {
            return "receiver paused";
        }

        if (!rules.Receivers.ContainsKey(receiver))
        {
            return "receiver removed";
        }

        var failed = _previouslyFailing.FindAll(recipient => recipient.Receiver == receiver);
        return failed.Count > 0 && !failed.Exists(rules.HasRecipient) ? "failing recipient removed" : "receiver recovered";
    }

    private (string AlertId, long UnannouncedSinceMs) Fire(ReceiverError receiverError, DeliveryStatus status, ClockReading now)
    {
        var notifications = state.Notifications;
        var stuck = notifications.Pending.Values
            .Where(p => p.Receiver == receiverError.Receiver)
            .Where(p => notifications.Log.Failures.GetValueOrDefault(RecipientId.Of(p)) is { IsConfirmed: true })
            .Where(p => status.IsStuck(p) || !status.Get(RecipientId.Of(p)).IsReachable)
            .SelectMany(notifications.GetOwedAlerts)
            .Where(alert => alert.Rule != Rule.ReceiverFailureRuleName)
            .DistinctBy(alert => alert.Id)
            .OrderByDescending(alert => alert.Severity)
            .ThenByDescending(alert => alert.FiredMs)
            .ToList();
        var text = $"receiver {receiverError.Receiver} is failing: {receiverError.Error}";
        if (stuck.Count > 0)
        {
            text += $"; not delivered: {SeedProblem.Summarize(stuck.Select(a => $"{a.Rule} on {AlertTargets.GetTitle(a)} ({a.Id})"))}";
        }

        var failureAlert = lifecycle.FireReceiverFailure(receiverError.Receiver, text, receiverError.SinceMs, now);
        return (failureAlert.Id, stuck.Select(alert => GetUnannouncedSinceMs(alert, status)).DefaultIfEmpty().Max());
    }

    private long GetUnannouncedSinceMs(AlertInfo alert, DeliveryStatus status)
    {
        var deliveries = state.Notifications.Log.GetView(alert.Id);
        var hasReachedNobody = deliveries.All(delivery => delivery.State is DeliveryState.Retrying or DeliveryState.NotDelivered);
        return hasReachedNobody && HasFailed(alert, status) ? deliveries.Min(delivery => delivery.TimeMs) : 0;
    }

    /// <summary>A new alert gets one attempt before other receivers are notified again, because the recipient may have recovered.</summary>
    private bool HasFailed(AlertInfo alert, DeliveryStatus status) => state.Notifications.GetGroups(alert.Id)
        .SelectMany(alertGroup => alertGroup.Records)
        .SelectMany(record => record.Pending)
        .Any(status.IsStuck);
}
