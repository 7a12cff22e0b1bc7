using ClusterMonitor.Seed.Alerts.Notify;

namespace ClusterMonitor.Seed.Reports;

/// <summary>A report as mail, page and file have it.</summary>
internal static class ReportMail
{
    /// <summary>Rows of a list in a mail: Gmail cuts off what is longer than 102 KB.</summary>
    private const int MostOfMail = 15;

    private const int MostOfPage = 1_000;

    public static WrittenReport Write(ReportAnswer report, TimeZoneInfo local, bool decimalComma = false)
    {
        var period = PeriodOf(report, local);
        var outages = report.Nodes.Concat(report.Services).Sum(t => t.Outages);
        var share = ReportFormatter.Percent(ReportFormatter.Availability(report.Nodes.Concat(report.Services)));
        return new WrittenReport(
            $"Report about {period.Name}: {share} available, {ReportFormatter.Count(outages, "outage")}",
            new ReportText(report, period, MostOfMail).Write(),
            new ReportHtml(report, period, MostOfMail).Write(),
            new ReportSheets(report, period.Zone, decimalComma).All());
    }

    /// <summary>The page for browsers and printers, with longer lists.</summary>
    /// <param name="links">Links above it, as HTML.</param>
    public static string Page(ReportAnswer report, TimeZoneInfo local, string links = "") =>
        new ReportHtml(report, PeriodOf(report, local), MostOfPage, links).Write();

    /// <param name="local">The seed's time zone, which may have no name that can be found.</param>
    public static ReportPeriod PeriodOf(ReportAnswer report, TimeZoneInfo local) =>
        ReportPeriod.TryZone(report.Zone, local, out var zone) && ReportPeriod.TryParse(report.Period, zone, out var period)
            ? period
            : throw new InvalidDataException($"a report about \"{report.Period}\" in \"{report.Zone}\" can't be read");
}
