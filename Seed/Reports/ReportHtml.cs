using System.Web;

namespace ClusterMonitor.Seed.Reports;

/// <summary>
/// A report as a page for mail readers, browsers and printers: tables with styles of their own, as many mail readers know nothing else. Its
/// charts are cells with a colour. No script, no image; every text is encoded. Pure.
/// </summary>
/// <param name="most">Rows of a list.</param>
/// <param name="links">Links above it in a browser, as HTML.</param>
internal sealed class ReportHtml(ReportAnswer report, ReportPeriod period, int most, string links = "")
{
    private const string Good = "#2f9e5b";
    private const string Fair = "#e0a100";
    private const string Bad = "#c9352b";
    private const string None = "#d5d9de";
    private const string Grey = "color:#5c6670";

    /// <summary>Browsers print no colours unless they are told to.</summary>
    private const string Body = "margin:0;padding:16px;background:#fff;color:#1c2126;"
        + "font:15px/1.45 system-ui,-apple-system,'Segoe UI',Roboto,Arial,sans-serif;"
        + "-webkit-print-color-adjust:exact;print-color-adjust:exact";

    private const string Number = "font-size:26px;font-weight:600;white-space:nowrap;padding-right:14px";
    private const string Cell = "padding:5px 12px 5px 0;border-top:1px solid #e3e6ea;vertical-align:top";

    private readonly StringBuilder _html = new();
    private readonly ReportParts _parts = new(report, most);

    private TimeZoneInfo Zone => period.Zone;

    public string Write()
    {
        _html.Append(
            $"""
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light"><title>Report about {Text(period.Name)}</title></head>
            <body style="{Body}">
            <div role="main" style="max-width:720px;margin:0 auto">{links}
            <h1 style="font-size:22px;margin:0 0 2px">Report about {Text(period.Name)}</h1>
            <p style="margin:0 0 14px;{Grey}">{ReportFormatter.Range(report, Zone)}</p>

            """);
        Summary("node", report.Nodes);
        Summary("service", report.Services);
        foreach (var remark in _parts.Remarks(Zone))
        {
            _html.Append($"<p style=\"margin:4px 0;{Grey}\">{Text(remark)}</p>\n");
        }

        List("Availability", _parts.Down, ["Name", "Down", "Available", "Each day"], t =>
            [
                Text(t.Name), $"{Length(t.DownMs)}<br>{Small(ReportFormatter.Count(t.Outages, "outage"))}",
                ReportFormatter.Percent(ReportFormatter.Availability(t)), Days([.. t.Days], 3),
            ],
            "Nothing was down.");
        List("Longest outages", _parts.Outages, ["Name", "Lasted", "Began"], o =>
            [
                Text(o.Name), Length(o.ToMs - o.FromMs) + (o.Lasts ? report.Lasts ? ", still down" : ", and on" : ""),
                $"{ReportFormatter.ShortTime(o.FromMs, Zone)}<br>{Small(o.Reason)}",
            ]);
        List("Alerts", _parts.Rules, ["Rule", "Severity", "Alerts", "On", "Longest"], r =>
            [Text(r.Rule), ((Severity)r.Severity).Word(), $"{r.Alerts:N0}", $"{r.Nodes:N0}", Length(r.LongestMs)], "There were no alerts.");
        List("Disks that fill", _parts.Disks, ["Node", "Disk", "Used", "Full"], d =>
            [Text(d.Node), Text(d.Mountpoint), Bar(d.Used), ReportFormatter.Full(d, Zone)],
            "None will be full within a year.");
        if (_parts.HasQuotas)
        {
            List("Traffic against the quota", _parts.Traffic, ["Node", "Counted", "Quota", "Used"], n =>
                [
                    Text(n.Name), ReportFormatter.Bytes(n.CountedBytes), ReportFormatter.Bytes(n.QuotaBytes),
                    Bar(n.CountedBytes / n.QuotaBytes),
                ]);
        }
        else
        {
            List("Most traffic", _parts.Traffic, ["Node", "Received", "Sent"], n =>
                [Text(n.Name), ReportFormatter.Bytes(n.ReceivedBytes), ReportFormatter.Bytes(n.SentBytes)]);
        }

        return _html.Append("</div></body></html>\n").ToString();
    }

    private void Summary(string what, IReadOnlyList<ReportedThing> things)
    {
        if (things.Count == 0)
        {
            return;
        }

        _html.Append(
            $"""
            <table role="presentation" cellpadding="0" cellspacing="0" width="100%" style="margin:0 0 10px"><tr>
            <td style="{Number}">{ReportFormatter.Percent(ReportFormatter.Availability(things))}</td>
            <td width="100%" style="{Grey}">{ReportFormatter.Counts(things, what)}</td>
            </tr></table>
            {Days(ReportParts.Days(things), 0)}

            """);
    }

    /// <summary>A cell for each day, green without an outage. Not everybody sees colours, so each has its number as title.</summary>
    /// <param name="width">Of a day in pixels; 0: all of the page, with the numbers of the days.</param>
    private string Days(IReadOnlyList<double> days, int width)
    {
        var html = new StringBuilder();
        html.Append(width == 0
            ? "<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"2\" width=\"100%\" style=\"table-layout:fixed;margin:0 0 16px;"
                + "font-size:10px;text-align:center\"><tr>"
            : "<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"1\" style=\"font-size:1px\"><tr>");
        foreach (var (i, share) in days.Index())
        {
            var colour = double.IsNaN(share) ? None : share >= 0.99999 ? Good : share >= 0.99 ? Fair : Bad;
            var title = $"{period.First.AddDays(i).ToString("d MMM", CultureInfo.InvariantCulture)}: {ReportFormatter.Percent(share)}";
            html.Append(width == 0
                ? $"<td height=\"22\" bgcolor=\"{colour}\" title=\"{title}\">&nbsp;</td>"
                : $"<td width=\"{width}\" height=\"14\" bgcolor=\"{colour}\" title=\"{title}\">&nbsp;</td>");
        }

        if (width == 0)
        {
            html.Append($"</tr><tr style=\"{Grey}\">");
            for (var i = 0; i < days.Count; i++)
            {
                // On a phone there is no room for all of them.
                var day = period.First.AddDays(i).Day;
                html.Append($"<td>{(days.Count <= 7 || day % 5 == 0 || day == 1 ? day : "")}</td>");
            }
        }

        return html.Append("</tr></table>").ToString();
    }

    /// <summary>A share as number and bar.</summary>
    private static string Bar(double share)
    {
        if (!double.IsFinite(share))
        {
            return "";
        }

        var full = (int)Math.Round(Math.Clamp(share, 0, 1) * 80);
        var colour = share >= 0.95 ? Bad : share >= 0.8 ? Fair : Good;
        return $"{share:0%}<table role=\"presentation\" cellpadding=\"0\" cellspacing=\"0\" width=\"80\" style=\"font-size:1px\"><tr>"
            + (full > 0 ? $"<td width=\"{full}\" height=\"10\" bgcolor=\"{colour}\">&nbsp;</td>" : "")
            + (full < 80 ? $"<td width=\"{80 - full}\" height=\"10\" bgcolor=\"{None}\">&nbsp;</td>" : "") + "</tr></table>";
    }

    /// <param name="cells">Those of a row, as HTML.</param>
    /// <param name="none">Text for an empty list; empty: it is left out.</param>
    private void List<T>(
        string title, (IReadOnlyList<T> Rows, int More) list, string[] heads, Func<T, string[]> cells, string none = "")
    {
        if (list.Rows.Count == 0 && none.Length == 0)
        {
            return;
        }

        _html.Append($"<h2 style=\"font-size:16px;margin:22px 0 4px;page-break-after:avoid\">{title}</h2>\n");
        if (list.Rows.Count == 0)
        {
            _html.Append($"<p style=\"margin:0;{Grey}\">{none}</p>\n");
            return;
        }

        _html.Append("<table cellpadding=\"0\" cellspacing=\"0\" width=\"100%\" style=\"border-collapse:collapse;font-size:14px\">"
            + "<thead style=\"page-break-after:avoid\"><tr>");
        foreach (var head in heads)
        {
            _html.Append($"<th align=\"left\" style=\"padding:2px 12px 4px 0;font-weight:500;{Grey}\">{head}</th>");
        }

        _html.Append("</tr></thead>\n");
        foreach (var row in list.Rows)
        {
            _html.Append("<tr style=\"page-break-inside:avoid\">");
            foreach (var (i, cell) in cells(row).Index())
            {
                _html.Append($"<td style=\"{Cell}{(i == 0 ? ";font-weight:600;overflow-wrap:anywhere;min-width:64px" : "")}\">{cell}</td>");
            }

            _html.Append("</tr>\n");
        }

        _html.Append("</table>\n");
        if (list.More > 0)
        {
            var where = typeof(T) == typeof(ReportedOutage) && report.OutagesLeftOut > 0 ? "" : ", in the tables for spreadsheets";
            _html.Append($"<p style=\"margin:4px 0;{Grey}\">and {list.More:N0} more{where}</p>\n");
        }
    }

    private static string Length(long ms) => ReportFormatter.Length(ms).Replace(" ", "&nbsp;", StringComparison.Ordinal);

    private static string Small(string text) => $"<span style=\"font-size:12px;{Grey}\">{Text(text)}</span>";

    private static string Text(string text) => HttpUtility.HtmlEncode(text);
}
