using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>Requests one delivery attempt. The response is <see cref="AttemptCompleted"/>.</summary>
/// <param name="Keys">The keys of the planned notifications that the attempt delivers. A summary covers several.</param>
internal sealed record SendNotification(Notification Notification, ImmutableArray<string> Keys)
{
    public RecipientId Recipient => new(Notification.Receiver, Notification.Recipient);
}

internal sealed record UpdateReceivers(ReceiverSet Receivers);

/// <param name="Result">The result, or null if the attempt could not be started and must be requested again.</param>
internal sealed record AttemptCompleted(RecipientId Recipient, ImmutableArray<string> Keys, DeliveryResult? Result);
