using ClusterMonitor.Seed.Reports;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web;

/// <summary>
/// <c>/report?period=2026-11&amp;zone=Europe/Berlin</c>, for reading and printing, and <c>/report.csv</c> with its tables.
/// </summary>
internal sealed class ReportPage(IActorRef door, TimeProvider time)
{
    /// <summary>As for other pages, but the page brings its styles along, as a mail does. It has no script, and none may run.</summary>
    private const string Policy =
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public void Map(WebApplication app)
    {
        app.MapGet("/report", PageAsync);
        app.MapGet("/report.csv", SheetAsync);
    }

    private async Task PageAsync(HttpContext http)
    {
        var report = await AskAsync(http).ConfigureAwait(false);
        var period = ReportMail.PeriodOf(report, time.LocalTimeZone);
        http.Response.Headers.ContentSecurityPolicy = Policy;
        await new CompressedResponse(
            "text/html; charset=utf-8",
            Encoding.UTF8.GetBytes(ReportMail.Page(report, time.LocalTimeZone, Links(period)))).SendAsync(http).ConfigureAwait(false);
    }

    private async Task SheetAsync(HttpContext http)
    {
        var name = http.Request.Query["table"].ToString() is { Length: > 0 } wanted ? wanted : ReportSheets.Nodes;
        if (!ReportSheets.Names.Contains(name))
        {
            throw new BadHttpRequestException($"table must be one of {string.Join(", ", ReportSheets.Names)}");
        }

        var report = await AskAsync(http).ConfigureAwait(false);
        var sheets = new ReportSheets(
            report, ReportMail.PeriodOf(report, time.LocalTimeZone).Zone, decimalComma: http.Request.Query["decimal"] == "comma");
        http.Response.Headers.ContentDisposition = $"attachment; filename=\"{name}-{report.Period}.csv\"";
        var csv = Encoding.UTF8.GetBytes(sheets.WriteFile(name));
        await new CompressedResponse("text/csv; charset=utf-8", csv).SendAsync(http).ConfigureAwait(false);
    }

    private Task<ReportAnswer> AskAsync(HttpContext http)
    {
        var period = http.Request.Query["period"].ToString();
        var zone = http.Request.Query["zone"].ToString();
        var last = ReportPeriod.At(ReportLength.Month, time.LocalTimeZone, time.GetUtcNow().ToUnixTimeMilliseconds()).Before;
        var query = new ReportQuery { Period = period.Length > 0 ? period : last.Id, Zone = zone };
        return door.AskAsync<ReportAnswer>(query, http.RequestAborted, Patience);
    }

    private string Links(ReportPeriod period)
    {
        var next = ReportPeriod.At(period.Length, period.Zone, period.ToMs);
        var hasNext = next.FromMs < time.GetUtcNow().ToUnixTimeMilliseconds();
        var zone = Uri.EscapeDataString(period.Zone.Id);
        var sheets = ReportSheets.Names.Select(n => Link(Sheet(n), $"{n} as CSV"));
        var withComma = ReportSheets.Names.Select(n => Link(Sheet(n) + "&amp;decimal=comma", n));
        return "<style>@media print{nav{display:none}}nav a{margin-right:14px;color:#2463a8}</style><nav style=\"margin:0 0 14px\">"
            + Link("./", "all nodes") + Link($"report?period={period.Before.Id}&amp;zone={zone}", $"← {period.Before.Id}")
            + (hasNext ? Link($"report?period={next.Id}&amp;zone={zone}", $"{next.Id} →") : "")
            + string.Concat(sheets) + "<br>CSV with decimal commas: " + string.Concat(withComma) + "</nav>";

        string Sheet(string table) => $"report.csv?period={period.Id}&amp;zone={zone}&amp;table={table}";

        static string Link(string address, string text) => $"<a href=\"{address}\">{text}</a>";
    }
}
