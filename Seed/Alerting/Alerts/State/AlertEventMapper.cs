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
        AlertsGrouped grouped => grouped.Joined,
        NotificationPlanned planned => planned.Notification,
        NotificationAccepted accepted => new PageTaken
        {
            Key = accepted.Key,
            DeliveredMs = accepted.TimeMs,
            MessageId = accepted.MessageId,
            IsQueued = accepted.IsQueued,
        },
        NotificationCanceled canceled => new PageTaken
        {
            Key = canceled.Key,
            Reason = canceled.Reason,
            Causes = { canceled.Causes.ToDictionary() },
            IsStillOwed = canceled is NotificationWithdrawn,
            IsUnacceptable = canceled is NotificationRejected,
        },
        NotificationClosed closed => new PageTaken { Key = closed.Key, MessageId = closed.MessageId },
        AlertsDeferred deferred => new PageHeld { Receiver = deferred.Receiver, Alerts = { deferred.AlertIds } },
        QuietHoursEnded ended => new PageHeld { Receiver = ended.Receiver },
        RecipientFailed failed => new AlertChanged { RecipientFailure = failed.Failure },
        RecipientFailureCleared { Recipient: var (receiver, address) } =>
            new AlertChanged { RecipientFailure = new RecipientFailure { Receiver = receiver, Recipient = address } },
        RecipientRemoved removed => new AlertChanged
        {
            RecipientsChanged = new RecipientsChanged
            {
                Incident = removed.GroupId,
                Receiver = removed.Recipient.Receiver,
                Removed = removed.Recipient.Address,
                Successors = { removed.Successors },
            },
        },
        ReportsPlanned reports => new ReportsTold { Receiver = reports.Receiver, UntilMs = reports.UntilMs },
        _ => throw new ArgumentException($"unsupported event: {e.GetType().Name}", nameof(e)),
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
        IncidentJoined joined => new AlertsGrouped(joined),
        PagePlanned planned => new NotificationPlanned(planned),
        PageTaken outcome => ToEvent(outcome),
        PageHeld { Alerts.Count: 0 } held => new QuietHoursEnded(held.Receiver),
        PageHeld held => new AlertsDeferred(held.Receiver, held.Alerts),
        ReportsTold reports => new ReportsPlanned(reports.Receiver, reports.UntilMs),
        AlertChanged { RecipientFailure: { Error: "" } cleared } =>
            new RecipientFailureCleared(new RecipientId(cleared.Receiver, cleared.Recipient)),
        AlertChanged { RecipientFailure: { } failure } => new RecipientFailed(failure),
        AlertChanged { RecipientsChanged: { } change } =>
            new RecipientRemoved(change.Incident, new RecipientId(change.Receiver, change.Removed), change.Successors),
        AlertChanged { PendingTimers: { } checkpoint } => checkpoint,
        AlertChanged { Correction: { } correction } => correction,
        AlertChanged { Evidence: { } evidence } => evidence,
        _ => message,
    };

    private static DeliveryEvent ToEvent(PageTaken outcome) => outcome switch
    {
        { DeliveredMs: > 0 } => new NotificationAccepted(outcome.Key, outcome.DeliveredMs, outcome.MessageId, outcome.IsQueued),
        { Reason: "" } => new NotificationClosed(outcome.Key, outcome.MessageId),
        { IsUnacceptable: true } => new NotificationRejected(outcome.Key, outcome.Reason) { Causes = outcome.Causes },
        { IsStillOwed: true } => new NotificationWithdrawn(outcome.Key, outcome.Reason) { Causes = outcome.Causes },
        _ => new NotificationAbandoned(outcome.Key, outcome.Reason) { Causes = outcome.Causes },
    };
}
