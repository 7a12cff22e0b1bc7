using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>A change to the delivery record. <see cref="AlertEventMapper"/> converts it to and from its journal message.</summary>
internal closed record DeliveryEvent;

internal sealed record GroupExtended(AlertsGrouped Joined) : DeliveryEvent;

internal sealed record NotificationAdded(NotificationPlanned Notification) : DeliveryEvent;

/// <param name="MessageId">The ID that the service assigned, or an empty string.</param>
/// <param name="IsQueued">Whether the service only queues notifications, and does not report whether they arrive.</param>
internal sealed record NotificationAccepted(string Key, long TimeMs, string MessageId, bool IsQueued) : DeliveryEvent;

/// <summary>A pending notification will not be sent.</summary>
internal closed record NotificationCanceled(string Key, string Reason) : DeliveryEvent
{
    /// <summary>The reasons that apply to individual alerts instead of <see cref="Reason"/>, by alert ID.</summary>
    public IReadOnlyDictionary<string, string> Causes { get; init; } = ImmutableDictionary<string, string>.Empty;
}

/// <summary>The recipient is still owed the alerts, so another notification will cover them.</summary>
internal sealed record NotificationWithdrawn(string Key, string Reason) : NotificationCanceled(Key, Reason);

/// <summary>The recipient is no longer owed this notification. Alerts that resolved before it was sent are reported as missed.</summary>
internal sealed record NotificationAbandoned(string Key, string Reason) : NotificationCanceled(Key, Reason);

/// <summary>The recipient rejects the content of the alerts, so it gets no resolved notification for them either.</summary>
internal sealed record NotificationRejected(string Key, string Reason) : NotificationCanceled(Key, Reason);

/// <summary>A release before 0.6.0 delivered or abandoned a notification, and recorded neither a time nor a reason.</summary>
internal sealed record NotificationClosed(string Key, string MessageId) : DeliveryEvent;

/// <summary>The quiet hours of a receiver have deferred alerts.</summary>
internal sealed record AlertsDeferred(string Receiver, IReadOnlyList<string> AlertIds) : DeliveryEvent;

internal sealed record QuietHoursEnded(string Receiver) : DeliveryEvent;

/// <summary>A recipient has started to fail, or the details of its failure have changed.</summary>
internal sealed record RecipientFailed(RecipientFailure Failure) : DeliveryEvent;

internal sealed record RecipientFailureCleared(RecipientId Recipient) : DeliveryEvent;

/// <summary>A recipient of an open group is no longer configured.</summary>
/// <param name="Successors">The addresses that take over its record. Releases before 0.6.0 kept one record for a whole receiver.</param>
internal sealed record RecipientRemoved(string GroupId, RecipientId Recipient, IReadOnlyList<string> Successors) : DeliveryEvent;

/// <summary>The reports of a receiver have been planned for all periods that end by a time.</summary>
internal sealed record ReportsPlanned(string Receiver, long UntilMs) : DeliveryEvent;
