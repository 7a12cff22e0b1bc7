namespace ClusterMonitor.Seed.Alerting.Reports;

internal static class ReportDtoFactory
{
    public static ReportDto Create(ReportResponse report, TimeZoneInfo zone) => new(
        report.Period,
        zone.Id,
        Json.ToTimestamp(report.FromMs),
        Json.ToTimestamp(report.ToMs),
        report.IsOngoing,
        report.Nodes.Select(node => CreateSubject(node, hasTraffic: true)),
        report.Checks.Select(check => CreateSubject(check, hasTraffic: false)),
        report.Outages.Select(o => new ReportOutageDto(
            o.Name, o.IsCheck ? "check" : "node", Json.ToTimestamp(o.FromMs), Json.ToTimestamp(o.ToMs), o.IsOngoing, o.Reason)),
        report.OutagesLeftOut,
        report.Rules.Select(r => new ReportRuleDto(r.Rule, ((Severity)r.Severity).ToName(), r.Alerts, r.Nodes, ToSeconds(r.LongestMs))),
        report.Disks.Select(d => new ReportDiskDto(
            d.Node, d.Mountpoint, Json.FiniteOrNull(d.Used), Json.FiniteOrNull(d.Before), Json.ToTimestamp(d.FullMs))),
        new ReportSections(report, maxRows: 0).GetNotes(zone));

    private static ReportSubjectDto CreateSubject(ReportedSubject subject, bool hasTraffic)
    {
        var availability = ReportFormatter.GetAvailability(subject);
        var hasQuota = subject.QuotaBytes > 0;
        return new ReportSubjectDto(
            subject.Name,
            Json.FiniteOrNull(availability.Value),
            Json.FiniteOrNull(availability.Unobserved),
            ToSeconds(subject.UpMs),
            ToSeconds(subject.DownMs),
            ToSeconds(subject.MaintenanceMs),
            ToSeconds(subject.OffMs),
            ToSeconds(subject.UnobservedMs),
            subject.Outages,
            ToSeconds(subject.LongestMs),
            subject.Alerts,
            hasTraffic ? Json.FiniteOrNull(subject.ReceivedBytes) : null,
            hasTraffic ? Json.FiniteOrNull(subject.SentBytes) : null,
            hasQuota ? subject.QuotaBytes : null,
            hasQuota ? Json.FiniteOrNull(subject.CountedBytes) : null);
    }

    private static double ToSeconds(long ms) => ms / 1000.0;
}
