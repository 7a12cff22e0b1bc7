using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

/// <summary>
/// Converts between events, each of which has one meaning, and the messages that store and replicate them. Several events share a message
/// type, because a seed that has not been upgraded yet could not recover a new one. Other events are their own messages.
/// </summary>
internal static class AlertEventMapper
{
    public static IMessage ToMessage(DeliveryEvent e) => e switch
    {
        GroupExtended grouped => grouped.Joined,
        NotificationAdded planned => planned.Notification,
        NotificationAccepted accepted => new NotificationCompleted
        {
            Key = accepted.Key,
            DeliveredMs = accepted.TimeMs,
            MessageId = accepted.MessageId,
            IsQueued = accepted.IsQueued,
        },
        NotificationCanceled canceled => new NotificationCompleted
        {
            Key = canceled.Key,
            Reason = canceled.Reason,
            Causes = { canceled.Causes.ToDictionary() },
            IsStillOwed = canceled is NotificationWithdrawn,
            IsUnacceptable = canceled is NotificationRejected,
        },
        NotificationClosed closed => new NotificationCompleted { Key = closed.Key, MessageId = closed.MessageId },
        AlertsDeferred deferred => new NotificationDeferred { Receiver = deferred.Receiver, Alerts = { deferred.AlertIds } },
        QuietHoursEnded ended => new NotificationDeferred { Receiver = ended.Receiver },
        RecipientFailed failed => new AlertChanged { RecipientFailure = failed.Failure },
        RecipientFailureCleared { Recipient: var (receiver, address) } =>
            new AlertChanged { RecipientFailure = new RecipientFailure { Receiver = receiver, Recipient = address } },
        RecipientRemoved removed => new AlertChanged
        {
            RecipientsChanged = new RecipientsChanged
            {
                GroupId = removed.GroupId,
                Receiver = removed.Recipient.Receiver,
                Removed = removed.Recipient.Address,
                Successors = { removed.Successors },
            },
        },
        ReportsPlanned reports => new ReportsSent { Receiver = reports.Receiver, UntilMs = reports.UntilMs },
    };

    public static IMessage ToMessage(IMessage e) => e switch
    {
        PendingTimers checkpoint => new AlertChanged { PendingTimers = checkpoint },
        ClockCorrection correction => new AlertChanged { Correction = correction },
        AlertEvidence evidence => new AlertChanged { Evidence = evidence },
        _ => e,
    };

    /// <summary>Returns the event in a message of this or any earlier release.</summary>
    public static object ToEvent(IMessage message) => message switch
    {
        AlertsGrouped joined => new GroupExtended(joined),
        NotificationPlanned planned => new NotificationAdded(planned),
        NotificationCompleted outcome => ToEvent(outcome),
        NotificationDeferred { Alerts.Count: 0 } held => new QuietHoursEnded(held.Receiver),
        NotificationDeferred held => new AlertsDeferred(held.Receiver, held.Alerts),
        ReportsSent reports => new ReportsPlanned(reports.Receiver, reports.UntilMs),
        AlertChanged { RecipientFailure: { Error: "" } cleared } =>
            new RecipientFailureCleared(new RecipientId(cleared.Receiver, cleared.Recipient)),
        AlertChanged { RecipientFailure: { } failure } => new RecipientFailed(failure),
        AlertChanged { RecipientsChanged: { } change } =>
            new RecipientRemoved(change.GroupId, new RecipientId(change.Receiver, change.Removed), change.Successors),
        AlertChanged { PendingTimers: { } checkpoint } => checkpoint,
        AlertChanged { Correction: { } correction } => correction,
        AlertChanged { Evidence: { } evidence } => evidence,
        _ => message,
    };

    private static DeliveryEvent ToEvent(NotificationCompleted outcome) => outcome switch
    {
        { DeliveredMs: > 0 } => new NotificationAccepted(outcome.Key, outcome.DeliveredMs, outcome.MessageId, outcome.IsQueued),
        { Reason: "" } => new NotificationClosed(outcome.Key, outcome.MessageId),
        { IsUnacceptable: true } => new NotificationRejected(outcome.Key, outcome.Reason) { Causes = outcome.Causes },
        { IsStillOwed: true } => new NotificationWithdrawn(outcome.Key, outcome.Reason) { Causes = outcome.Causes },
        _ => new NotificationAbandoned(outcome.Key, outcome.Reason) { Causes = outcome.Causes },
    };
}
