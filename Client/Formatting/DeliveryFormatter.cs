namespace ClusterMonitor.Client.Formatting;

/// <summary>Formats the outcome of an alert's notifications consistently across all views.</summary>
internal static class DeliveryFormatter
{
    public static bool IsFailure(AlertDelivery delivery) => delivery.State is DeliveryState.Retrying or DeliveryState.NotDelivered;

    /// <summary>Returns the deliveries of the first notification, followed by those of the resolved notification.</summary>
    public static IEnumerable<AlertDelivery> GetAll(AlertInfo alert) => alert.Deliveries.Concat(alert.RecoveryDeliveries);

    /// <summary>Returns all deliveries with failures first, so that truncation cannot hide a failure behind a success.</summary>
    public static IEnumerable<AlertDelivery> OrderByUrgency(AlertInfo alert) => GetAll(alert).OrderBy(delivery => delivery.State switch
    {
        DeliveryState.Retrying => 0,
        DeliveryState.NotDelivered => 1,
        DeliveryState.Delivered or DeliveryState.Accepted => 3,
        _ => 2,
    });

    public static string FormatState(DeliveryState state) => state switch
    {
        DeliveryState.Sending => "sending",
        DeliveryState.Retrying => "retrying",
        DeliveryState.Delivered => "delivered",
        DeliveryState.Accepted => "accepted",
        DeliveryState.NotDelivered => "not delivered",
        DeliveryState.Waiting => "waiting",
        _ => "unknown",
    };

    /// <summary>Returns the state and the notification that it applies to, for example <c>resolution delivered</c>.</summary>
    public static string FormatState(AlertDelivery delivery) => (delivery.IsRecovery ? "resolution " : "") + FormatState(delivery.State);

    /// <summary>Returns what delayed the first notification, for example <c>muted by ann (s3)</c>, or an empty string.</summary>
    public static string FormatDelayReason(AlertInfo alert) => string.Join(", then ", alert.DelayReasons);

    /// <summary>Returns the receiver, followed by the recipients if the delivery does not apply to all of them.</summary>
    public static string FormatTarget(AlertInfo alert, AlertDelivery delivery)
    {
        if (delivery.Recipients.Count > 0)
        {
            return $"{delivery.Receiver} ({string.Join(", ", delivery.Recipients)})";
        }

        // The seed omits the recipients for scoped callers and in very long lists.
        var isPartial = GetAll(alert).Count(other => other.Receiver == delivery.Receiver && other.IsRecovery == delivery.IsRecovery) > 1;
        return isPartial ? $"{delivery.Receiver} (some recipients)" : delivery.Receiver;
    }

    /// <summary>Returns the text that precedes the time of a delivery, for example <c>ops: retrying since</c>.</summary>
    public static string FormatLabel(AlertInfo alert, AlertDelivery delivery)
    {
        var suffix = delivery.State switch
        {
            _ when delivery.TimeMs == 0 => "",
            DeliveryState.Sending or DeliveryState.Retrying or DeliveryState.Waiting => " since",
            DeliveryState.NotDelivered => ", due at",
            _ when !delivery.IsRecovery && alert.ResolvedMs > 0 && delivery.TimeMs > alert.ResolvedMs => " after the alert resolved, at",
            _ => " at",
        };
        return $"{FormatTarget(alert, delivery)}: {FormatState(delivery)}{suffix}";
    }

    /// <summary>Formats a delivery without its error, for example <c>ops: retrying since 18:02:07</c>.</summary>
    public static string FormatOutcome(AlertInfo alert, AlertDelivery delivery, Clock clock)
    {
        var label = FormatLabel(alert, delivery);
        return delivery.TimeMs > 0 ? $"{label} {clock.FormatLongTime(delivery.TimeMs, stackalloc char[Quantity.BufferSize])}" : label;
    }

    public static string Format(AlertInfo alert, AlertDelivery delivery, Clock clock) =>
        FormatOutcome(alert, delivery, clock) + (delivery.Error.Length > 0 ? $": {delivery.Error}" : "");

    /// <summary>Lists the receivers by state, for example <c>retrying: ops; delivered: chat, mail</c>.</summary>
    /// <remarks>Recipients are omitted, because one address could push the other failing receivers out of a narrow column.</remarks>
    public static string Summarize(IEnumerable<AlertDelivery> deliveries) => string.Join(
        "; ",
        deliveries.GroupBy(delivery => FormatState(delivery), delivery => delivery.Receiver)
            .Select(receivers => $"{receivers.Key}: {string.Join(", ", receivers.Distinct())}"));
}
