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

/// <summary>Requests connection probes until one succeeds. The response is <see cref="ReceiverReached"/>.</summary>
internal sealed record ProbeReceiver(string Receiver);

/// <summary>Reports that a receiver accepts connections, and that attempts no longer wait for peers and agents.</summary>
internal sealed record ReceiverReached(string Receiver);

/// <param name="Result">The result, or null if the attempt could not be started and must be requested again.</param>
internal sealed record AttemptCompleted(RecipientId Recipient, ImmutableArray<string> Keys, DeliveryResult? Result)
{
    /// <summary>Whether the attempt was not started because it waits for <see cref="ReceiverReached"/>.</summary>
    public bool IsAwaitingConnection { get; init; }
}
