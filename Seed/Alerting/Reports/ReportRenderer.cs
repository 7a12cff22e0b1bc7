using ClusterMonitor.Seed.Alerting.Notifications;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Renders a report as an email or a standalone HTML page.</summary>
internal static class ReportRenderer
{
    /// <summary>Limits the rows per table, because Gmail clips messages larger than 102 KB.</summary>
    private const int MaxEmailRows = 15;

    private const int MaxHtmlRows = 1_000;

    public static RenderedReport RenderEmail(ReportResponse report, TimeZoneInfo localZone, bool decimalComma = false)
    {
        var period = ParsePeriod(report, localZone);
        var outageCount = report.Nodes.Concat(report.Checks).Sum(t => t.Outages);
        var availability = ReportFormatter.GetAvailability([.. report.Nodes, .. report.Checks]).Format(" availability");
        return new RenderedReport(
            $"{period.Name} report: {availability}, {ReportFormatter.FormatCount(outageCount, "outage")}",
            new ReportTextWriter(report, period, MaxEmailRows).Write(),
            new ReportHtmlWriter(report, period, MaxEmailRows).Render(),
            new ReportCsvWriter(report, period.Zone, decimalComma).CreateAttachments());
    }

    /// <summary>Renders the report as a self-contained file. The row limit is higher than for email.</summary>
    public static string RenderHtml(ReportResponse report, TimeZoneInfo localZone) =>
        new ReportHtmlWriter(report, ParsePeriod(report, localZone), MaxHtmlRows).Render();

    /// <summary>Renders the report as a page of the web UI.</summary>
    /// <param name="navigationHtml">The links shown above the report.</param>
    public static string RenderPage(ReportResponse report, ReportPeriod period, string navigationHtml) =>
        new ReportPageWriter(report, period, MaxHtmlRows).Render(navigationHtml);

    /// <param name="localZone">The seed's local time zone, whose ID may not be resolvable by name.</param>
    public static ReportPeriod ParsePeriod(ReportResponse report, TimeZoneInfo localZone) =>
        ReportPeriod.TryFindTimeZone(report.Zone, localZone, out var zone) && ReportPeriod.TryParse(report.Period, zone, out var period)
            ? period
            : throw new InvalidDataException($"invalid report period \"{report.Period}\" or time zone \"{report.Zone}\"");
}
