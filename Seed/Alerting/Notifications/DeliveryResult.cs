namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <param name="Reason">A one-line explanation for the operator. Usually empty on success.</param>
internal sealed record DeliveryResult(DeliveryOutcome Outcome, string Reason)
{
    /// <summary>The minimum retry delay requested by the server, if any.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>
    /// A variant of <see cref="Reason"/> without the server's response text, for restricted receivers. Null if the reason contains no such
    /// text.
    /// </summary>
    public string? RedactedReason { get; init; }

    /// <summary>The message ID assigned by the service, used to thread replies. Empty if the service returns none.</summary>
    public string MessageId { get; init; } = "";

    /// <summary>
    /// Whether the failure is a configuration error. A retry is unlikely to succeed, so the receiver is reported as failed immediately.
    /// </summary>
    public bool IsConfigError { get; init; }

    /// <summary>Whether the message may have been sent but no response was received, in which case a retry can cause a duplicate.</summary>
    public bool MayHaveArrived { get; init; }

    /// <summary>Whether no attempt was made, because <see cref="IChannel.ProbeAsync"/> has failed.</summary>
    public bool IsProbeFailure { get; init; }

    /// <summary>The exception that the channel threw, if any. Its message can contain secrets.</summary>
    public Exception? Exception { get; init; }

    /// <summary>The setting that is likely to fix the failure, if any. <see cref="Reason"/> also names it.</summary>
    public SettingSuggestion? Suggestion { get; init; }

    /// <summary>Creates a result for a recoverable failure that a different setting is likely to fix.</summary>
    /// <param name="alternative">Another way to apply the setting, which is appended to the reason.</param>
    public static DeliveryResult Retry(SettingSuggestion suggestion, string alternative = "") =>
        Retry($"{suggestion.Problem}, set {suggestion.Key} = {suggestion.Value}{alternative}") with { Suggestion = suggestion };

    public static DeliveryResult ConnectTimeout { get; } = Retry("timed out while connecting");

    public static DeliveryResult AwaitingConnection { get; } = Retry("waiting for a connection") with { IsProbeFailure = true };

    public static DeliveryResult Delivered(string details = "") => new(DeliveryOutcome.Delivered, details);

    /// <summary>Creates a result for a recoverable failure, such as a timeout, an overloaded server or a configuration error.</summary>
    public static DeliveryResult Retry(string reason, TimeSpan? retryAfter = null) =>
        new(DeliveryOutcome.Retry, reason) { RetryAfter = retryAfter };

    /// <summary>Creates a result for a rejection of this message or recipient that does not affect other messages.</summary>
    public static DeliveryResult Rejected(string reason) => new(DeliveryOutcome.Rejected, reason);
}

internal enum DeliveryOutcome
{
    Delivered,
    Retry,
    Rejected,
}

/// <param name="Problem">The failure and the case in which the setting applies, such as "no greeting; for port 465".</param>
internal sealed record SettingSuggestion(string Problem, string Key, string Value);
