using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Alerts.State;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.Delivery;

/// <summary>A planned notification that is ready to be sent, with the in-memory state of its delivery attempts.</summary>
internal sealed class QueuedNotification(NotificationPlanned planned)
{
    public NotificationPlanned Planned => planned;

    /// <summary>The rule and subject of each alert. An alert that fires again has the same key but another ID.</summary>
    public ImmutableArray<AlertKey> AlertKeys { get; init; } = [];

    public NodeChanges? Changes { get; init; }

    public RenderedReport? Report { get; init; }

    /// <summary>Orders notifications with the same <see cref="FailureCount"/>. Open alerts come first, by severity.</summary>
    public int Priority => planned.GetKind() switch
    {
        _ when FailedReceivers.Length > 0 => 2,
        NotificationKind.Firing or NotificationKind.Escalation => 3 + (int)planned.Severity,
        NotificationKind.Acknowledged => 3,
        NotificationKind.Resolved => 1,
        _ => 0,
    };

    /// <summary>The failing receivers that the notification reports, or an empty array if it has any other content.</summary>
    public ImmutableArray<string> FailedReceivers { get; init; } = [];

    /// <summary>Notifications with fewer failures are sent first, so that one which always fails does not block the others.</summary>
    public int FailureCount { get; set; }

    public bool HasFailed { get; set; }

    /// <summary>Whether the recipient has accepted another notification since this one first failed.</summary>
    public bool WasOvertaken { get; set; }

    /// <summary>Whether the last attempt was rejected. If so, the next one is delayed by <see cref="RetryPolicy.LongDelayMs"/>.</summary>
    public bool IsRejected { get; set; }

    /// <summary>Whether the notification can be part of a summary. After a rejection, each is sent alone to find the cause.</summary>
    public bool CanMerge { get; set; } = planned.IsMissed;

    public static QueuedNotification Create(
        NotificationPlanned planned, AlertsState state, NodeChanges? changes = null, RenderedReport? report = null)
    {
        var alerts = planned.Alerts.Select(state.Find).OfType<AlertInfo>().ToList();
        var reportsFailures = planned.AnnouncesOpenAlerts() && alerts.TrueForAll(alert => alert.Rule == Rule.ReceiverFailureRuleName);
        return new QueuedNotification(planned)
        {
            AlertKeys = [.. alerts.Select(AlertsState.GetKey)],
            FailedReceivers = reportsFailures ? [.. alerts.Select(ReceiverFailureAlerts.GetReceiver).OfType<string>()] : [],
            Changes = changes,
            Report = report,
        };
    }
}
