namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Renders a report as a printable page with the style sheet and theme of the web UI.</summary>
/// <param name="maxRows">The maximum number of rows per table.</param>
internal sealed class ReportPageWriter(ReportResponse report, ReportPeriod period, int maxRows)
    : ReportHtmlWriterBase(report, period, maxRows)
{
    public string Render(string navigationHtml)
    {
        Html.Append(
            $"""
            <!doctype html>
            <html lang="en">
            <head>
              <meta charset="utf-8">
              <meta name="viewport" content="width=device-width, initial-scale=1">
              <title>{Encode(Period.Name)} report</title>
              <link rel="icon" href="icon.svg">
              <link rel="stylesheet" href="look.css">
              <link rel="stylesheet" href="css/report.css">
              <script src="js/theme.js"></script>
            </head>
            <body>
            <main>
            <nav class="stack tight" aria-label="Reports">{navigationHtml}</nav>
            <div class="head">
              <div><h1>{Encode(Period.Name)} report</h1><p>{ReportFormatter.FormatRange(Report, Period.Zone)}</p></div>
            </div>

            """);
        AppendSections();
        return Html.Append("</main>\n</body>\n</html>\n").ToString();
    }

    protected override void AppendSummary(string singularNoun, IReadOnlyList<ReportedSubject> subjects)
    {
        var days = ReportSections.GetDailyAvailability(subjects);
        var lastDay = Period.Start.AddDays(Math.Max(0, days.Count - 1));
        Html.Append(
            $"""
            <section class="card body stack tight">
              <div class="row">
                <b class="total">{RenderAvailability(subjects)}</b>
                <span class="quiet">{ReportFormatter.FormatTotals(subjects, singularNoun)}</span>
              </div>
              {RenderDays(days)}
              <div class="scale"><span>{Period.Start:d MMM}</span><span>{lastDay:d MMM}</span></div>
            </section>

            """);
    }

    protected override void AppendNote(string text) => Html.Append($"<p class=\"quiet\">{Encode(text)}</p>\n");

    protected override void AppendTable(string title, string[] headers, IReadOnlyList<string[]> rows, string footnote)
    {
        Html.Append($"<section class=\"card\"><header><h2>{title}</h2></header>\n");
        if (rows.Count > 0)
        {
            Html.Append("<table><thead><tr>").AppendJoin("", headers.Select(header => $"<th>{header}</th>")).Append("</tr></thead>\n");
            foreach (var row in rows)
            {
                Html.Append("<tr>").AppendJoin("", row.Select(cell => $"<td>{cell}</td>")).Append("</tr>\n");
            }

            Html.Append("</table>\n");
        }

        Html.Append(footnote.Length > 0 ? $"<footer>{footnote}</footer>" : "").Append("</section>\n");
    }

    protected override string RenderDays(IReadOnlyList<AvailabilityRatio> days)
    {
        var bars = days.Select((ratio, i) => (Level: GetAvailabilityLevel(ratio), Text: DescribeDay(i, ratio))).ToList();
        var outages = bars.Where(bar => bar.Level is Level.Warning or Level.Critical).Select(bar => bar.Text);
        return $"<div class=\"bars\" role=\"img\" aria-label=\"Days with outages: {string.Join(", ", outages.DefaultIfEmpty("none"))}\">"
            + string.Concat(bars.Select(bar => $"<i class=\"{GetTone(bar.Level)}\" title=\"{bar.Text}\"></i>")) + "</div>";
    }

    protected override string RenderBar(double ratio) => string.Create(
        CultureInfo.InvariantCulture,
        $"{ratio:0%}<meter class=\"{GetTone(GetUsageLevel(ratio))}\" value=\"{ratio:0.###}\" aria-hidden=\"true\"></meter>");

    protected override string RenderSecondaryText(string text) => $"<span class=\"small quiet\">{Encode(text)}</span>";

    private static string GetTone(Level level) => level switch
    {
        Level.Good => "ok",
        Level.Warning => "warn",
        Level.Critical => "crit",
        _ => "off",
    };
}
