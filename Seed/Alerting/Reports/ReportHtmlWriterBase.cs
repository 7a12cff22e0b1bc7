using System.Web;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Renders the report sections shared by the email and web page formats.</summary>
/// <param name="maxRows">The maximum number of rows per table.</param>
internal abstract class ReportHtmlWriterBase(ReportResponse report, ReportPeriod period, int maxRows)
{
    private readonly ReportSections _sections = new(report, maxRows);

    protected enum Level
    {
        NoData,
        Good,
        Warning,
        Critical,
    }

    protected StringBuilder Html { get; } = new();

    protected ReportResponse Report { get; } = report;

    protected ReportPeriod Period { get; } = period;

    private TimeZoneInfo Zone => Period.Zone;

    protected static string Encode(string text) => HttpUtility.HtmlEncode(text);

    protected static Level GetAvailabilityLevel(AvailabilityRatio ratio) => ratio.Value switch
    {
        double.NaN => Level.NoData,
        >= 0.99999 => Level.Good,
        >= 0.99 => Level.Warning,
        _ => Level.Critical,
    };

    protected static Level GetUsageLevel(double ratio) => ratio >= 0.95 ? Level.Critical : ratio >= 0.8 ? Level.Warning : Level.Good;

    protected string DescribeDay(int index, AvailabilityRatio ratio) =>
        $"{Period.Start.AddDays(index).ToString("d MMM", CultureInfo.InvariantCulture)}: {ratio.Format()}";

    protected string RenderAvailability(IReadOnlyList<ReportedSubject> subjects)
    {
        var ratio = ReportFormatter.GetAvailability(subjects);
        var percent = Quantity.Availability(ratio.Value, new char[Quantity.BufferSize]).ToString();
        return ratio.IsPartial ? $"{percent}<br>{RenderSecondaryText(ratio.FormatUnobserved())}" : percent;
    }

    protected void AppendSections()
    {
        foreach (var (noun, subjects) in new[] { ("node", Report.Nodes), ("check", Report.Checks) }.Where(s => s.Item2.Count > 0))
        {
            AppendSummary(noun, subjects);
        }

        foreach (var note in _sections.GetNotes(Zone))
        {
            AppendNote(note);
        }

        AppendSection("Availability", _sections.Downtime, ["Name", "Downtime", "Availability", "By day"], t =>
            [
                Encode(t.Name), $"{FormatDuration(t.DownMs)}<br>{RenderSecondaryText(ReportFormatter.FormatCount(t.Outages, "outage"))}",
                RenderAvailability([t]), RenderDays(ReportSections.GetDailyAvailability([t])),
            ],
            "No outages.");
        AppendSection("Longest outages", _sections.Outages, ["Name", "Duration", "Started"], o =>
            [
                Encode(o.Name),
                FormatDuration(o.ToMs - o.FromMs) + (o.IsOngoing ? Report.IsOngoing ? ", ongoing" : ", ongoing at period end" : ""),
                $"{ReportFormatter.FormatShortTime(o.FromMs, Zone)}<br>{RenderSecondaryText(o.Reason)}",
            ]);
        AppendSection("Alerts", _sections.Rules, ["Rule", "Severity", "Alerts", "Affected", "Longest"], r =>
            [Encode(r.Rule), ((Severity)r.Severity).ToName(), $"{r.Alerts:N0}", $"{r.Nodes:N0}", FormatDuration(r.LongestMs)],
                "No alerts.");
        AppendSection("Disk forecast", _sections.Disks, ["Node", "Disk", "Used", "Projected full"], d =>
            [Encode(d.Node), Encode(d.Mountpoint), RenderUsage(d.Used), ReportFormatter.FormatDiskFullDate(d, Zone)],
            "No disks are projected to fill up within a year.");
        if (_sections.HasQuotas)
        {
            AppendSection("Traffic quotas", _sections.Traffic, ["Node", "Traffic", "Quota", "Used"], n =>
                [
                    Encode(n.Name), ReportFormatter.FormatBytes(n.CountedBytes), ReportFormatter.FormatBytes(n.QuotaBytes),
                    RenderUsage(n.CountedBytes / n.QuotaBytes),
                ]);
        }
        else
        {
            AppendSection("Top nodes by traffic", _sections.Traffic, ["Node", "Received", "Sent"], n =>
                [Encode(n.Name), ReportFormatter.FormatBytes(n.ReceivedBytes), ReportFormatter.FormatBytes(n.SentBytes)]);
        }
    }

    protected abstract void AppendSummary(string singularNoun, IReadOnlyList<ReportedSubject> subjects);

    protected abstract void AppendNote(string text);

    /// <param name="rows">The HTML of the cells in each row.</param>
    /// <param name="footnote">The text to show below the table, or in place of an empty table. May be empty.</param>
    protected abstract void AppendTable(string title, string[] headers, IReadOnlyList<string[]> rows, string footnote);

    /// <summary>Renders the daily availability for a table cell.</summary>
    protected abstract string RenderDays(IReadOnlyList<AvailabilityRatio> days);

    /// <summary>Renders a finite ratio as a percentage with a bar.</summary>
    protected abstract string RenderBar(double ratio);

    protected abstract string RenderSecondaryText(string text);

    private static string FormatDuration(long ms) => ReportFormatter.FormatDuration(ms).Replace(" ", "&nbsp;", StringComparison.Ordinal);

    private string RenderUsage(double ratio) => double.IsFinite(ratio) ? RenderBar(ratio) : "";

    /// <param name="emptyText">The text to show if there are no rows, or an empty string to omit the section.</param>
    private void AppendSection<T>(
        string title, (IReadOnlyList<T> Rows, int More) list, string[] headers, Func<T, string[]> renderCells, string emptyText = "")
    {
        if (list.Rows.Count == 0 && emptyText.Length == 0)
        {
            return;
        }

        var csvHint = typeof(T) == typeof(ReportedOutage) && Report.OutagesLeftOut > 0 ? "" : " in the CSV export";
        var footnote = list.Rows.Count == 0 ? emptyText : list.More > 0 ? $"and {list.More:N0} more{csvHint}" : "";
        AppendTable(title, headers, [.. list.Rows.Select(renderCells)], footnote);
    }
}
