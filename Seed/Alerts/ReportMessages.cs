using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// alerts -> reports: write this report into the notification. Answered with <see cref="Notify.Sending.SendNotification"/>.
/// </summary>
internal sealed record GenerateReport(Notification Notification, ReportQuery Report);

/// <summary>alerts -> reports: the quotas of the rules' file.</summary>
internal sealed record QuotasKnown(ImmutableArray<TrafficQuota> Quotas);
