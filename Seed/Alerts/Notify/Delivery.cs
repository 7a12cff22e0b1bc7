namespace ClusterMonitor.Seed.Alerts.Notify;

/// <param name="Why">One line for the operator; empty when delivered without a remark.</param>
internal sealed record Delivery(DeliveryOutcome Outcome, string Why)
{
    /// <summary>When the other side names a time before which another attempt is no use.</summary>
    public TimeSpan? NotBefore { get; init; }

    /// <summary><see cref="Why"/> without the words of the other side, for those who may not read them; null: it has none.</summary>
    public string? Status { get; init; }

    /// <summary>The service's id of the message, so that later ones can answer it; empty: it has none.</summary>
    public string MessageId { get; init; } = "";

    /// <summary>Retrying is unlikely to help, so the receiver is reported as broken at once.</summary>
    public bool IsConfigError { get; init; }

    public static Delivery Delivered(string remark = "") => new(DeliveryOutcome.Delivered, remark);

    /// <summary>It may pass later: nobody answers, the server is busy, or the operator's settings are wrong and will be mended.</summary>
    public static Delivery Retry(string why, TimeSpan? notBefore = null) => new(DeliveryOutcome.Retry, why) { NotBefore = notBefore };

    /// <summary>This notification will never pass: trying again would only annoy.</summary>
    public static Delivery Rejected(string why) => new(DeliveryOutcome.Rejected, why);
}

internal enum DeliveryOutcome
{
    Delivered,
    Retry,
    Rejected,
}
