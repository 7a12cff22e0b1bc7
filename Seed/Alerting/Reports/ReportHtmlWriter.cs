namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>
/// Renders a report as HTML for email clients and standalone files. The output uses tables and inline styles because many email clients
/// support nothing else. Charts are drawn with colored cells, without scripts or images. All text is HTML-encoded.
/// </summary>
/// <param name="maxRows">The maximum number of rows per table.</param>
internal sealed class ReportHtmlWriter(ReportResponse report, ReportPeriod period, int maxRows)
    : ReportHtmlWriterBase(report, period, maxRows)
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

    public string Render()
    {
        Html.Append(
            $"""
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light"><title>{Encode(Period.Name)} report</title></head>
            <body style="{BodyStyle}">
            <div role="main" style="max-width:720px;margin:0 auto">
            <h1 style="font-size:22px;margin:0 0 2px">{Encode(Period.Name)} report</h1>
            <p style="margin:0 0 14px;{MutedStyle}">{ReportFormatter.FormatRange(Report, Period.Zone)}</p>

            """);
        AppendSections();
        return Html.Append("</div></body></html>\n").ToString();
    }

    protected override void AppendSummary(string singularNoun, IReadOnlyList<ReportedSubject> subjects)
    {
        Html.Append(
            $"""
            <table role="presentation" cellpadding="0" cellspacing="0" width="100%" style="margin:0 0 10px"><tr>
            <td style="{HeadlineStyle}">{RenderAvailability(subjects)}</td>
            <td width="100%" style="{MutedStyle}">{ReportFormatter.FormatTotals(subjects, singularNoun)}</td>
            </tr></table>
            {RenderDailyAvailability(ReportSections.GetDailyAvailability(subjects), 0)}

            """);
    }

    /// <summary>Renders one colored cell per day. Each cell has its percentage as a tooltip for accessibility.</summary>
    /// <param name="cellWidth">The cell width in pixels, or 0 for a full-width chart with day labels.</param>
    private string RenderDailyAvailability(IReadOnlyList<AvailabilityRatio> days, int cellWidth)
    {
        var html = new StringBuilder();
        html.Append(cellWidth == 0
            ? "<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"2\" width=\"100%\" style=\"table-layout:fixed;margin:0 0 16px;"
                + "font-size:10px;text-align:center\"><tr>"
            : "<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"1\" style=\"font-size:1px\"><tr>");
        foreach (var (i, ratio) in days.Index())
        {
            var color = GetColor(GetAvailabilityLevel(ratio));
            var title = DescribeDay(i, ratio);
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
                var day = Period.Start.AddDays(i).Day;
                html.Append($"<td>{(days.Count <= 7 || day % 5 == 0 || day == 1 ? day : "")}</td>");
            }
        }

        return html.Append("</tr></table>").ToString();
    }

    protected override string RenderBar(double ratio)
    {
        var filledWidth = (int)Math.Round(Math.Clamp(ratio, 0, 1) * 80);
        var color = GetColor(GetUsageLevel(ratio));
        return $"{ratio:0%}<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"0\" width=\"80\" style=\"font-size:1px\"><tr>"
            + (filledWidth > 0 ? $"<td width=\"{filledWidth}\" height=\"10\" bgcolor=\"{color}\">&nbsp;</td>" : "")
            + (filledWidth < 80 ? $"<td width=\"{80 - filledWidth}\" height=\"10\" bgcolor=\"{NoDataColor}\">&nbsp;</td>" : "")
            + "</tr></table>";
    }

    protected override void AppendTable(string title, string[] headers, IReadOnlyList<string[]> rows, string footnote)
    {
        Html.Append($"<h2 style=\"font-size:16px;margin:22px 0 4px;page-break-after:avoid\">{title}</h2>\n");
        if (rows.Count == 0)
        {
            Html.Append($"<p style=\"margin:0;{MutedStyle}\">{footnote}</p>\n");
            return;
        }

        Html.Append("<table cellpadding=\"0\" cellspacing=\"0\" width=\"100%\" style=\"border-collapse:collapse;font-size:14px\">"
            + "<thead style=\"page-break-after:avoid\"><tr>");
        foreach (var header in headers)
        {
            Html.Append($"<th align=\"left\" style=\"padding:2px 12px 4px 0;font-weight:500;{MutedStyle}\">{header}</th>");
        }

        Html.Append("</tr></thead>\n");
        foreach (var row in rows)
        {
            Html.Append("<tr style=\"page-break-inside:avoid\">");
            foreach (var (i, cell) in row.Index())
            {
                Html.Append(
                    $"<td style=\"{CellStyle}{(i == 0 ? ";font-weight:600;overflow-wrap:anywhere;min-width:64px" : "")}\">{cell}</td>");
            }

            Html.Append("</tr>\n");
        }

        Html.Append("</table>\n");
        if (footnote.Length > 0)
        {
            AppendNote(footnote);
        }
    }

    protected override void AppendNote(string text) => Html.Append($"<p style=\"margin:4px 0;{MutedStyle}\">{Encode(text)}</p>\n");

    protected override string RenderSecondaryText(string text) => $"<span style=\"font-size:12px;{MutedStyle}\">{Encode(text)}</span>";

    /// <summary>With wider cells, the table of a month with 31 days would not fit a 360 px phone.</summary>
    protected override string RenderDays(IReadOnlyList<AvailabilityRatio> days) => RenderDailyAvailability(days, 2);

    private static string GetColor(Level level) => level switch
    {
        Level.Good => GoodColor,
        Level.Warning => WarningColor,
        Level.Critical => CriticalColor,
        _ => NoDataColor,
    };
}
