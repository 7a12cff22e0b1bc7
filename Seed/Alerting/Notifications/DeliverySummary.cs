namespace ClusterMonitor.Seed.Alerting.Notifications;

internal sealed record RecipientResult(string Recipient, DeliveryResult Delivery)
{
    public bool IsDelivered => Delivery.Outcome == DeliveryOutcome.Delivered;
}

/// <summary>The results of one attempt for each recipient of a receiver.</summary>
/// <param name="OnlyQueues">See <see cref="IChannel.OnlyQueues"/>.</param>
internal sealed record DeliverySummary(ImmutableArray<RecipientResult> Results, bool OnlyQueues)
{
    public bool IsDelivered => Results.All(result => result.IsDelivered);

    public string SuccessWord => OnlyQueues ? "accepted" : "delivered";

    public SettingSuggestion? Suggestion =>
        Results.Select(result => result.Delivery.Suggestion).OfType<SettingSuggestion>().FirstOrDefault();

    /// <summary>Returns what the service has reported about a successful delivery, as a suffix that may be empty.</summary>
    public string FormatDetails() => FormatReasons(Results, delivery => delivery.Reason) is { Length: > 0 } details ? $"; {details}" : "";

    /// <summary>Lists the failed recipients with their errors, followed by the successful recipients.</summary>
    /// <param name="hideResponses">Whether to use <see cref="DeliveryResult.RedactedReason"/>.</param>
    public string FormatFailure(bool hideResponses)
    {
        var reasons = FormatReasons(
            Results.Where(result => !result.IsDelivered), delivery => (hideResponses ? delivery.RedactedReason : null) ?? delivery.Reason);
        var reached = Results.Where(result => result.IsDelivered).ToList();
        return reached.Count == 0 ? reasons : $"{reasons}; {SuccessWord} for {FormatRecipients(reached)}";
    }

    private static string FormatRecipients(IEnumerable<RecipientResult> results) =>
        string.Join(", ", results.Select(result => result.Recipient));

    /// <summary>Groups the recipients by reason. A single recipient is omitted, because the destination already includes it.</summary>
    private string FormatReasons(IEnumerable<RecipientResult> results, Func<DeliveryResult, string> getReason) => string.Join(
        "; ",
        results.GroupBy(result => getReason(result.Delivery), StringComparer.Ordinal)
            .Where(group => group.Key.Length > 0)
            .Select(group => Results.Length == 1 ? group.Key : $"{FormatRecipients(group)}: {group.Key}"));
}
