using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

/// <param name="Queued">The number of notifications that are awaiting delivery, counted once for each recipient.</param>
/// <param name="OwedAlerts">The number of open alerts that are awaiting delivery to at least one recipient.</param>
/// <param name="FailingRecipients">The failing email addresses or phone numbers. Empty if none or all of them are failing.</param>
/// <param name="OnlyQueues">Whether the service only queues notifications, and does not report whether they arrive.</param>
/// <param name="Label">The display text that precedes the failure time, or the last delivery time if there is no failure.</param>
/// <param name="OwedText">The display text for the undelivered alerts and notifications, or null if there are none.</param>
internal sealed record ReceiverStatusDto(
    string Name,
    DateTimeOffset? LastDelivery,
    string? Error,
    DateTimeOffset? FailingSince,
    int Queued,
    int? OwedAlerts,
    IEnumerable<string> FailingRecipients,
    bool OnlyQueues,
    string Label,
    string? OwedText)
{
    public static ReceiverStatusDto From(ReceiverStatus status) => new(
        status.Name,
        Json.ToTimestamp(status.LastDeliveryMs),
        Json.NullIfEmpty(status.Error),
        Json.ToTimestamp(status.FailingSinceMs),
        status.Queued,
        status.HasOwedAlerts ? status.OwedAlerts : null,
        status.FailingRecipients,
        status.OnlyQueues,
        ReceiverStatusFormatter.FormatLabel(status),
        Json.NullIfEmpty(ReceiverStatusFormatter.FormatOwed(status)));
}
