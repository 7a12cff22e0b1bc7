namespace ClusterMonitor.Client.Dtos;

/// <param name="Queued">The number of notifications that are awaiting delivery.</param>
internal sealed record ReceiverStatusDto(string Name, DateTimeOffset? LastDelivery, string? Error, DateTimeOffset? FailingSince, int Queued)
{
    public static ReceiverStatusDto From(ReceiverStatus status) => new(
        status.Name,
        Json.ToTimestamp(status.LastDeliveryMs),
        Json.NullIfEmpty(status.Error),
        Json.ToTimestamp(status.FailingSinceMs),
        status.Queued);
}
