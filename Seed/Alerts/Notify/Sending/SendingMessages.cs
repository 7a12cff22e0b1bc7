namespace ClusterMonitor.Seed.Alerts.Notify.Sending;

// Messages between alerts and the sender of notifications.

/// <summary>alerts -> sender: deliver this notification. Its key identifies it: repeated, it is sent once.</summary>
internal sealed record SendNotification(Notification Notification);

/// <summary>alerts -> sender: these are the receivers from now on. Until it hears of receivers, the sender sends nothing.</summary>
internal sealed record UseReceivers(ReceiverSet Receivers);

/// <summary>alerts -> sender: another seed sends notifications from now on, also those that wait here.</summary>
internal sealed record StopSending;

/// <summary>sender -> alerts: what became of a notification or of a receiver.</summary>
internal abstract record DeliveryEvent;

/// <summary>The notification will not be tried again.</summary>
/// <param name="Remark">Why it was not delivered, or what the receiver's server remarked; may be empty.</param>
internal sealed record NotificationEnded(string Key, string Receiver, bool Delivered, string Remark) : DeliveryEvent
{
    /// <summary>As in <see cref="Delivery.MessageId"/>.</summary>
    public string MessageId { get; init; } = "";
}

/// <summary>Nothing reaches this receiver. Said once, and again when the error changes.</summary>
/// <param name="Error">One line without secrets.</param>
/// <param name="Since">Time of the first of its failures in a row.</param>
internal sealed record ReceiverFailed(string Receiver, string Error, DateTimeOffset Since) : DeliveryEvent;

/// <summary>A broken receiver works again, or was removed from the rules' file.</summary>
internal sealed record ReceiverRecovered(string Receiver) : DeliveryEvent;
