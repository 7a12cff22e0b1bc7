namespace ClusterMonitor.Client.Formatting;

/// <summary>Formats the delivery status of a receiver consistently across all views.</summary>
internal static class ReceiverStatusFormatter
{
    public static bool IsFailing(ReceiverStatus status) => status.FailingSinceMs > 0;

    public static string FormatSuccess(ReceiverStatus? status) =>
        DeliveryFormatter.FormatState(status is { OnlyQueues: true } ? DeliveryState.Accepted : DeliveryState.Delivered);

    /// <summary>Returns the text that precedes the failure time, or the last delivery time if there is no failure.</summary>
    public static string FormatLabel(ReceiverStatus status) => status switch
    {
        _ when IsFailing(status) => "failing since",
        { LastDeliveryMs: > 0 } => FormatSuccess(status),
        { Queued: > 0 } => DeliveryFormatter.FormatState(DeliveryState.Sending),
        _ => "no alerts sent yet",
    };

    public static string Format(ReceiverStatus status, Clock clock)
    {
        var timeMs = IsFailing(status) ? status.FailingSinceMs : status.LastDeliveryMs;
        var label = FormatLabel(status);
        return timeMs > 0 ? $"{label} {clock.FormatShortTime(timeMs, stackalloc char[Quantity.BufferSize])}" : label;
    }

    /// <summary>Formats the undelivered counts, for example <c>3 alerts, 1 notification</c>. Empty if there are none.</summary>
    public static string FormatOwed(ReceiverStatus status)
    {
        (int Count, string Noun)[] counts = [(status.OwedAlerts, "alert"), (status.Queued, "notification")];
        return string.Join(", ", counts.Where(owed => owed.Count > 0).Select(owed => Quantity.FormatCount(owed.Count, owed.Noun)));
    }
}
