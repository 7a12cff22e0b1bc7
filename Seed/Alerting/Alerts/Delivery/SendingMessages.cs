using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>Requests one delivery attempt. The response is <see cref="AttemptCompleted"/>.</summary>
/// <param name="Keys">The keys of the planned notifications that the attempt delivers. A summary covers several.</param>
internal sealed record SendNotification(Notification Notification, ImmutableArray<string> Keys)
{
    public RecipientId Recipient => new(Notification.Receiver, Notification.Recipient);
}

internal sealed record UpdateReceivers(ReceiverSet Receivers);

/// <summary>Reports that the seed has lost or regained contact with all other seeds or with all agents.</summary>
internal sealed record IsolationChanged(bool HasLostPeers, bool HasLostAgents);

/// <summary>Reports that a receiver that was unreachable during an isolation accepts connections again.</summary>
/// <param name="Errors">The errors with which the connections had failed.</param>
internal sealed record ReceiverReconnected(string Receiver, IReadOnlySet<string> Errors);

/// <param name="Result">The result, or null if the attempt could not be started and must be requested again.</param>
internal sealed record AttemptCompleted(RecipientId Recipient, ImmutableArray<string> Keys, DeliveryResult? Result);
