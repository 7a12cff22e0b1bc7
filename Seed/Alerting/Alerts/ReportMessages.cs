using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Alerts;

/// <summary>Requests that a report be rendered for email. The response is <see cref="ReportGenerated"/>.</summary>
internal sealed record GenerateReport(ReportQuery Query);

internal sealed record ReportGenerated(ReportQuery Query, RenderedReport Report);

/// <summary>Provides the report generator with the traffic quotas from the rules file.</summary>
internal sealed record QuotasUpdated(ImmutableArray<TrafficQuota> Quotas);
