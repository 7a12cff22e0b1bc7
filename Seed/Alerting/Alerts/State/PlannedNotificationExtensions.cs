using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts.State;

internal static class PlannedNotificationExtensions
{
    public static NotificationKind GetKind(this NotificationPlanned notification) => (NotificationKind)notification.Kind;

    public static bool AnnouncesOpenAlerts(this NotificationPlanned notification) =>
        notification.GetKind() is NotificationKind.Firing or NotificationKind.Reminder or NotificationKind.Escalation;

    /// <summary>
    /// Returns true for resolved notifications and reports. Other notifications stay pending only while their alerts are open.
    /// </summary>
    public static bool CanExpire(this NotificationPlanned notification) =>
        notification.GetKind() is NotificationKind.Resolved or NotificationKind.Report;
}
