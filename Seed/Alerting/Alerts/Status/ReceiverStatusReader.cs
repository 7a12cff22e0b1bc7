using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;

namespace ClusterMonitor.Seed.Alerting.Alerts.Status;

/// <summary>Derives the delivery status of each receiver from the replicated state, so that all seeds report the same status.</summary>
internal static class ReceiverStatusReader
{
    public static ReceiverStatusList Read(AlertsState state, RuleSet rules)
    {
        var pending = state.Notifications.Pending.Values.ToLookup(notification => notification.Receiver);
        var failures = state.Notifications.Log.Failures.Values.ToLookup(failure => failure.Receiver);
        var statuses = new ReceiverStatusList();
        foreach (var name in rules.Receivers.Keys)
        {
            var status = new ReceiverStatus
            {
                Name = name,
                LastDeliveryMs = state.Notifications.LastDeliveryMs.GetValueOrDefault(name),
                OnlyQueues = rules.FindChannel(name) is { OnlyQueues: true },
                Queued = CountMessages(pending[name]),
                OwedAlerts = pending[name].SelectMany(state.Notifications.GetOwedAlerts).DistinctBy(alert => alert.Id).Count(),
            };
            if (failures.Contains(name))
            {
                var receiverError = ToReceiverError(failures[name]);
                status.Error = receiverError.Error;
                status.FailingSinceMs = receiverError.SinceMs;
            }

            if (failures[name].Count() < rules.GetRecipients(name).Length)
            {
                status.FailingRecipients.Add(failures[name].Select(failure => failure.Recipient).Order(StringComparer.Ordinal));
            }

            statuses.Items.Add(status);
        }

        return statuses;
    }

    /// <summary>Returns the receivers that have a confirmed failure, sorted by name.</summary>
    public static IReadOnlyList<ReceiverError> GetReceiverErrors(AlertsState state) =>
    [
        .. state.Notifications.Log.Failures.Values
            .Where(failure => failure.IsConfirmed)
            .GroupBy(failure => failure.Receiver)
            .OrderBy(receiver => receiver.Key, StringComparer.Ordinal)
            .Select(ToReceiverError),
    ];

    /// <summary>Counts the missed alerts of each recipient as one message, because they are merged into a summary.</summary>
    private static int CountMessages(IEnumerable<NotificationPlanned> pending) =>
        pending.DistinctBy(notification => notification.IsMissed ? notification.Recipient : notification.Key).Count();

    private static ReceiverError ToReceiverError(IEnumerable<RecipientFailure> failures)
    {
        var sorted = failures.OrderBy(failure => failure.Recipient, StringComparer.Ordinal).ToList();
        return new ReceiverError
        {
            Receiver = sorted[0].Receiver,
            Error = SeedProblem.Summarize(sorted.GroupBy(failure => failure.Error, failure => failure.Recipient).Select(Describe)),
            SinceMs = sorted.Min(failure => failure.SinceMs),
        };

        static string Describe(IGrouping<string, string> addresses) => addresses.All(address => addresses.Key.Contains(address))
            ? addresses.Key
            : $"{string.Join(", ", addresses)}: {addresses.Key}";
    }
}
