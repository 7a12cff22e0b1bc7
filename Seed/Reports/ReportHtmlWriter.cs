using System.Web;

namespace ClusterMonitor.Seed.Reports;

/// <summary>
/// Renders a report as HTML for email clients, browsers and printing. The output uses tables and inline styles because many email clients
/// support nothing else. Charts are drawn with colored cells, without scripts or images. All text is HTML-encoded.
/// </summary>
/// <param name="maxRows">The maximum number of rows per table.</param>
/// <param name="navigationHtml">The HTML for the navigation links shown above the report in a browser.</param>
internal sealed class ReportHtmlWriter(ReportAnswer report, ReportPeriod period, int maxRows, string navigationHtml = "")
{
    private const string GoodColor = "#2f9e5b";
    private const string WarningColor = "#e0a100";
    private const string CriticalColor = "#c9352b";
    private const string NoDataColor = "#d5d9de";
    private const string MutedStyle = "color:#5c6670";

    /// <summary>Browsers omit background colors when printing unless print-color-adjust is set.</summary>
    private const string BodyStyle = "margin:0;padding:16px;background:#fff;color:#1c2126;"
        + "font:15px/1.45 system-ui,-apple-system,'Segoe UI',Roboto,Arial,sans-serif;"
        + "-webkit-print-color-adjust:exact;print-color-adjust:exact";

    private const string HeadlineStyle = "font-size:26px;font-weight:600;white-space:nowrap;padding-right:14px";
    private const string CellStyle = "padding:5px 12px 5px 0;border-top:1px solid #e3e6ea;vertical-align:top";

    private readonly StringBuilder _html = new();
    private readonly ReportSections _sections = new(report, maxRows);

    private TimeZoneInfo Zone => period.Zone;

    public string Render()
    {
        _html.Append(
            $"""
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light"><title>{Encode(period.Name)} report</title></head>
            <body style="{BodyStyle}">
            <div role="main" style="max-width:720px;margin:0 auto">{navigationHtml}
            <h1 style="font-size:22px;margin:0 0 2px">{Encode(period.Name)} report</h1>
            <p style="margin:0 0 14px;{MutedStyle}">{ReportFormatter.FormatRange(report, Zone)}</p>

            """);
        AppendSummary("node", report.Nodes);
        AppendSummary("check", report.Services);
        foreach (var note in _sections.GetNotes(Zone))
        {
            _html.Append($"<p style=\"margin:4px 0;{MutedStyle}\">{Encode(note)}</p>\n");
        }

        AppendTable("Availability", _sections.Downtime, ["Name", "Downtime", "Availability", "By day"], t =>
            [
                Encode(t.Name), $"{FormatDuration(t.DownMs)}<br>{RenderSecondaryText(ReportFormatter.FormatCount(t.Outages, "outage"))}",
                ReportFormatter.FormatPercent(ReportFormatter.GetAvailability(t)), RenderDailyAvailability([.. t.Days], 3),
            ],
            "No outages.");
        AppendTable("Longest outages", _sections.Outages, ["Name", "Duration", "Started"], o =>
            [
                Encode(o.Name), FormatDuration(o.ToMs - o.FromMs) + (o.Lasts ? report.Lasts ? ", ongoing" : ", ongoing at period end" : ""),
                $"{ReportFormatter.FormatShortTime(o.FromMs, Zone)}<br>{RenderSecondaryText(o.Reason)}",
            ]);
        AppendTable("Alerts", _sections.Rules, ["Rule", "Severity", "Alerts", "Affected", "Longest"], r =>
            [Encode(r.Rule), ((Severity)r.Severity).Word(), $"{r.Alerts:N0}", $"{r.Nodes:N0}", FormatDuration(r.LongestMs)], "No alerts.");
        AppendTable("Disk forecast", _sections.Disks, ["Node", "Disk", "Used", "Projected full"], d =>
            [Encode(d.Node), Encode(d.Mountpoint), RenderBar(d.Used), ReportFormatter.FormatDiskFullDate(d, Zone)],
            "No disks are projected to fill up within a year.");
        if (_sections.HasQuotas)
        {
            AppendTable("Traffic quotas", _sections.Traffic, ["Node", "Traffic", "Quota", "Used"], n =>
                [
                    Encode(n.Name), ReportFormatter.FormatBytes(n.CountedBytes), ReportFormatter.FormatBytes(n.QuotaBytes),
                    RenderBar(n.CountedBytes / n.QuotaBytes),
                ]);
        }
        else
        {
            AppendTable("Top nodes by traffic", _sections.Traffic, ["Node", "Received", "Sent"], n =>
                [Encode(n.Name), ReportFormatter.FormatBytes(n.ReceivedBytes), ReportFormatter.FormatBytes(n.SentBytes)]);
        }

        return _html.Append("</div></body></html>\n").ToString();
    }

    private void AppendSummary(string singularNoun, IReadOnlyList<ReportedThing> subjects)
    {
        if (subjects.Count == 0)
        {
            return;
        }

        _html.Append(
            $"""
            <table role="presentation" cellpadding="0" cellspacing="0" width="100%" style="margin:0 0 10px"><tr>
            <td style="{HeadlineStyle}">{ReportFormatter.FormatPercent(ReportFormatter.GetAvailability(subjects))}</td>
            <td width="100%" style="{MutedStyle}">{ReportFormatter.FormatTotals(subjects, singularNoun)}</td>
            </tr></table>
            {RenderDailyAvailability(ReportSections.GetDailyAvailability(subjects), 0)}

            """);
    }

    /// <summary>Renders one colored cell per day. Each cell has its percentage as a tooltip for accessibility.</summary>
    /// <param name="cellWidth">The cell width in pixels, or 0 for a full-width chart with day labels.</param>
    private string RenderDailyAvailability(IReadOnlyList<double> days, int cellWidth)
    {
        var html = new StringBuilder();
        html.Append(cellWidth == 0
            ? "<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"2\" width=\"100%\" style=\"table-layout:fixed;margin:0 0 16px;"
                + "font-size:10px;text-align:center\"><tr>"
            : "<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"1\" style=\"font-size:1px\"><tr>");
        foreach (var (i, ratio) in days.Index())
        {
            var color = double.IsNaN(ratio) ? NoDataColor : ratio >= 0.99999 ? GoodColor : ratio >= 0.99 ? WarningColor : CriticalColor;
            var title =
                $"{period.Start.AddDays(i).ToString("d MMM", CultureInfo.InvariantCulture)}: {ReportFormatter.FormatPercent(ratio)}";
            html.Append(cellWidth == 0
                ? $"<td height=\"22\" bgcolor=\"{color}\" title=\"{title}\">&nbsp;</td>"
                : $"<td width=\"{cellWidth}\" height=\"14\" bgcolor=\"{color}\" title=\"{title}\">&nbsp;</td>");
        }

        if (cellWidth == 0)
        {
            html.Append($"</tr><tr style=\"{MutedStyle}\">");
            for (var i = 0; i < days.Count; i++)
            {
                // Label only some of the days so that the chart fits on small screens.
                var day = period.Start.AddDays(i).Day;
                html.Append($"<td>{(days.Count <= 7 || day % 5 == 0 || day == 1 ? day : "")}</td>");
            }
        }

        return html.Append("</tr></table>").ToString();
    }

    /// <summary>Renders a ratio as a percentage with a bar.</summary>
    private static string RenderBar(double ratio)
    {
        if (!double.IsFinite(ratio))
        {
            return "";
        }

        var filledWidth = (int)Math.Round(Math.Clamp(ratio, 0, 1) * 80);
        var color = ratio >= 0.95 ? CriticalColor : ratio >= 0.8 ? WarningColor : GoodColor;
        return $"{ratio:0%}<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"0\" width=\"80\" style=\"font-size:1px\"><tr>"
            + (filledWidth > 0 ? $"<td width=\"{filledWidth}\" height=\"10\" bgcolor=\"{color}\">&nbsp;</td>" : "")
            + (filledWidth < 80 ? $"<td width=\"{80 - filledWidth}\" height=\"10\" bgcolor=\"{NoDataColor}\">&nbsp;</td>" : "")
            + "</tr></table>";
    }

    /// <param name="renderCells">Returns the HTML for each cell of a row.</param>
    /// <param name="emptyText">The text to show if there are no rows, or an empty string to omit the section.</param>
    private void AppendTable<T>(
        string title, (IReadOnlyList<T> Rows, int More) list, string[] headers, Func<T, string[]> renderCells, string emptyText = "")
    {
        if (list.Rows.Count == 0 && emptyText.Length == 0)
        {
            return;
        }

        _html.Append($"<h2 style=\"font-size:16px;margin:22px 0 4px;page-break-after:avoid\">{title}</h2>\n");
        if (list.Rows.Count == 0)
        {
            _html.Append($"<p style=\"margin:0;{MutedStyle}\">{emptyText}</p>\n");
            return;
        }

        _html.Append("<table cellpadding=\"0\" cellspacing=\"0\" width=\"100%\" style=\"border-collapse:collapse;font-size:14px\">"
            + "<thead style=\"page-break-after:avoid\"><tr>");
        foreach (var header in headers)
        {
            _html.Append($"<th align=\"left\" style=\"padding:2px 12px 4px 0;font-weight:500;{MutedStyle}\">{header}</th>");
        }

        _html.Append("</tr></thead>\n");
        foreach (var row in list.Rows)
        {
            _html.Append("<tr style=\"page-break-inside:avoid\">");
            foreach (var (i, cell) in renderCells(row).Index())
            {
                _html.Append(
                    $"<td style=\"{CellStyle}{(i == 0 ? ";font-weight:600;overflow-wrap:anywhere;min-width:64px" : "")}\">{cell}</td>");
            }

            _html.Append("</tr>\n");
        }

        _html.Append("</table>\n");
        if (list.More > 0)
        {
            var csvHint = typeof(T) == typeof(ReportedOutage) && report.OutagesLeftOut > 0 ? "" : " in the CSV export";
            _html.Append($"<p style=\"margin:4px 0;{MutedStyle}\">and {list.More:N0} more{csvHint}</p>\n");
        }
    }

    private static string FormatDuration(long ms) => ReportFormatter.FormatDuration(ms).Replace(" ", "&nbsp;", StringComparison.Ordinal);

    private static string RenderSecondaryText(string text) => $"<span style=\"font-size:12px;{MutedStyle}\">{Encode(text)}</span>";

    private static string Encode(string text) => HttpUtility.HtmlEncode(text);
}
