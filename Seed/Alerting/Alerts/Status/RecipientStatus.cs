using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Status;

/// <summary>What the attempts to reach a recipient have shown. It is not journaled, and is rebuilt after a restart.</summary>
internal sealed record RecipientStatus
{
    public static RecipientStatus Idle { get; } = new();

    /// <summary>The keys of the notifications whose attempt has no result yet.</summary>
    public ImmutableHashSet<string> InFlightKeys { get; init; } = [];

    /// <summary>The keys of the notifications that were rejected, or that wait for a recipient with a confirmed failure.</summary>
    public ImmutableHashSet<string> StuckKeys { get; init; } = [];

    /// <summary>Whether the recipient has no confirmed failure, or rejects only specific notifications.</summary>
    public bool IsReachable { get; init; } = true;

    /// <summary>Whether an early retry is about to show if the failure has ended.</summary>
    public bool IsProbing { get; init; }

    /// <summary>The failed attempts, by group ID.</summary>
    public ImmutableDictionary<string, FailedAttempts> FailedAttemptsByGroup { get; init; } = [];
}

/// <summary>What the failed attempts to send the owed alerts of one group to one recipient have shown.</summary>
/// <param name="MayHaveArrived">Whether an attempt ended without a response.</param>
internal sealed record FailedAttempts(bool MayHaveArrived, RejectedAlerts Rejected)
{
    public static FailedAttempts None { get; } = new(MayHaveArrived: false, RejectedAlerts.None);
}

/// <summary>The status of all recipients at the start of a planning run.</summary>
internal sealed class DeliveryStatus(IReadOnlyDictionary<RecipientId, RecipientStatus> recipients)
{
    public RecipientStatus Get(RecipientId recipient) => recipients.GetValueOrDefault(recipient, RecipientStatus.Idle);

    public FailedAttempts GetFailedAttempts(RecipientId recipient, string groupId) =>
        Get(recipient).FailedAttemptsByGroup.GetValueOrDefault(groupId, FailedAttempts.None);

    public bool IsInFlight(NotificationPlanned notification) => Get(RecipientId.Of(notification)).InFlightKeys.Contains(notification.Key);

    public bool IsStuck(NotificationPlanned notification) => Get(RecipientId.Of(notification)).StuckKeys.Contains(notification.Key);

    public bool HasUnreachableRecipient(string receiver) =>
        recipients.Any(recipient => recipient.Key.Receiver == receiver && recipient.Value is { IsReachable: false, IsProbing: false });
}
