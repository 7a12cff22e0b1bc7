namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>Identifies a destination whose deliveries succeed or fail independently of other destinations.</summary>
/// <param name="Address">One of the receiver's <see cref="IChannel.Recipients"/>.</param>
internal readonly record struct RecipientId(string Receiver, string Address)
{
    public static RecipientId Of(NotificationPlanned notification) => new(notification.Receiver, notification.Recipient);

    public override string ToString() => Address.Length == 0 ? Receiver : $"{Receiver} ({Address})";
}
