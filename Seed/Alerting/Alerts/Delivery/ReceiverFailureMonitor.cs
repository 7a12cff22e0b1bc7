using ClusterMonitor.Seed.Alerting.Alerts.Lifecycle;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications.Delivery;
using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>Raises an alert for each receiver that has a failing recipient, and lists the undelivered alerts in its text.</summary>
internal sealed class ReceiverFailureMonitor(AlertsState state, AlertLifecycle lifecycle, DeliveryScheduler scheduler)
{
    private readonly Dictionary<string, long> _unannouncedSinceMs = new(StringComparer.Ordinal);
    private List<RecipientId> _previouslyFailing = [.. state.Notifications.Log.Failures.Keys];

    /// <summary>
    /// Returns the time at which the newest alert that could not be delivered to any recipient became due, or 0. Recipients that were
    /// notified of the failure before that time must be notified again.
    /// </summary>
    public long GetLatestUnannouncedMs(AlertInfo failureAlert) => _unannouncedSinceMs.GetValueOrDefault(failureAlert.Id);

    /// <summary>Creates failure records for the alerts raised by releases before 0.6.0, which would otherwise be resolved.</summary>
    public void AdoptLegacyAlerts(RuleSet rules, ClockReading now)
    {
        foreach (var receiver in rules.Receivers.Keys.Except(state.Notifications.Log.Failures.Keys.Select(r => r.Receiver)).ToList())
        {
            if (state.Find(AlertLifecycle.GetReceiverFailureKey(receiver)) is not { } alert)
            {
                continue;
            }

            foreach (var address in rules.GetRecipients(receiver))
            {
                var failure = new RecipientFailure
                {
                    Receiver = receiver,
                    Recipient = address,
                    Error = ReceiverStatusReader.GetLegacyError(alert),
                    SinceMs = alert.SinceMs,
                    TimeMs = now.WallMs,
                    MayHaveArrived = true,
                    IsConfirmed = true,
                };
                lifecycle.Emit(new AlertChanged { RecipientFailure = failure }, now);
            }
        }
    }

    public void Update(RuleSet rules, ClockReading now)
    {
        _unannouncedSinceMs.Clear();
        var troubles = ReceiverStatusReader.GetTroubles(state);
        foreach (var trouble in troubles)
        {
            Fire(trouble, now);
        }

        foreach (var alert in state.OpenAlerts.Values.Where(a => a.Rule == Rule.ReceiverFailureRuleName).ToList())
        {
            var receiver = alert.Attributes.GetValueOrDefault(AlertLifecycle.ReceiverAttribute, "");
            if (troubles.All(trouble => trouble.Receiver != receiver))
            {
                lifecycle.Resolve(alert, GetEndReason(receiver, rules), now);
            }
        }

        _previouslyFailing = [.. state.Notifications.Log.Failures.Keys];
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

    private void Fire(ReceiverTrouble trouble, ClockReading now)
    {
        var notifications = state.Notifications;
        var stuck = notifications.Pending.Values
            .Where(p => p.Receiver == trouble.Receiver)
            .Where(p => notifications.Log.Failures.GetValueOrDefault(RecipientId.Of(p)) is { IsConfirmed: true })
            .Where(p => scheduler.IsStuck(p) || !scheduler.IsReachable(RecipientId.Of(p)))
            .SelectMany(notifications.GetOwedAlerts)
            .Where(alert => alert.Rule != Rule.ReceiverFailureRuleName)
            .DistinctBy(alert => alert.Id)
            .OrderByDescending(alert => alert.Severity)
            .ThenByDescending(alert => alert.FiredMs)
            .ToList();
        var text = $"receiver {trouble.Receiver} is failing: {trouble.Error}";
        if (stuck.Count > 0)
        {
            text += $"; not delivered: {SeedProblem.Summarize(stuck.Select(a => $"{a.Rule} on {AlertTargets.GetTitle(a)} ({a.Id})"))}";
        }

        var failureAlert = lifecycle.FireReceiverFailure(trouble.Receiver, text, trouble.SinceMs, now);
        _unannouncedSinceMs[failureAlert.Id] = stuck.Select(GetUnannouncedSinceMs).DefaultIfEmpty().Max();
    }

    private long GetUnannouncedSinceMs(AlertInfo alert)
    {
        var deliveries = state.Notifications.Log.GetView(alert.Id);
        var hasReachedNobody = deliveries.All(delivery => delivery.State is DeliveryState.Retrying or DeliveryState.NotDelivered);
        return hasReachedNobody && HasFailed(alert) ? deliveries.Min(delivery => delivery.TimeMs) : 0;
    }

    /// <summary>A new alert gets one attempt before other receivers are notified again, because the recipient may have recovered.</summary>
    private bool HasFailed(AlertInfo alert) => state.Notifications.GetGroups(alert.Id)
        .SelectMany(alertGroup => alertGroup.Records)
        .SelectMany(record => record.Pending)
        .Any(scheduler.IsStuck);
}
