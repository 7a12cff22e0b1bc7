using ClusterMonitor.Seed.Auth;
using ClusterMonitor.Seed.Reports;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>
/// Serves the printable report at <c>/report?period=2026-11&amp;zone=Europe/Berlin</c> and its tables at <c>/report.csv</c>.
/// </summary>
internal sealed class ReportEndpoints(IActorRef router, TimeProvider time)
{
    /// <summary>Unlike other pages, the report allows inline styles because the email version uses them. Scripts are not allowed.</summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'";

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromMinutes(5);

    public void Map(WebApplication app)
    {
        app.MapGet("/report", HandleHtmlAsync).RequirePermission(Permission.Read);
        app.MapGet("/report.csv", HandleCsvAsync).RequirePermission(Permission.Read);
    }

    private async Task HandleHtmlAsync(HttpContext context)
    {
        var report = await QueryReportAsync(context).ConfigureAwait(false);
        var period = ReportRenderer.ParsePeriod(report, time.LocalTimeZone);
        context.Response.Headers.ContentSecurityPolicy = ContentSecurityPolicy;
        await new CompressedResponse(
            "text/html; charset=utf-8",
            Encoding.UTF8.GetBytes(ReportRenderer.RenderHtml(report, time.LocalTimeZone, RenderNavigation(period)))).SendAsync(context)
            .ConfigureAwait(false);
    }

    private async Task HandleCsvAsync(HttpContext context)
    {
        var name = context.Request.Query["table"].ToString() is { Length: > 0 } requestedTable
            ? requestedTable
            : ReportCsvWriter.NodesTableName;
        if (!ReportCsvWriter.TableNames.Contains(name))
        {
            throw new BadHttpRequestException($"table must be one of {string.Join(", ", ReportCsvWriter.TableNames)}");
        }

        var report = await QueryReportAsync(context).ConfigureAwait(false);
        var csvWriter = new ReportCsvWriter(
            report,
            ReportRenderer.ParsePeriod(report, time.LocalTimeZone).Zone,
            useDecimalComma: context.Request.Query["decimal"] == "comma");
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"{name}-{report.Period}.csv\"";
        var csv = Encoding.UTF8.GetBytes(csvWriter.WriteWithBom(name));
        await new CompressedResponse("text/csv; charset=utf-8", csv).SendAsync(context).ConfigureAwait(false);
    }

    private Task<ReportAnswer> QueryReportAsync(HttpContext context)
    {
        var period = context.Request.Query["period"].ToString();
        var zone = context.Request.Query["zone"].ToString();
        var previousMonth = ReportPeriod.FromTimestamp(
            ReportPeriodKind.Month, time.LocalTimeZone, time.GetUtcNow().ToUnixTimeMilliseconds())
            .Previous;
        var query = new ReportQuery { Period = period.Length > 0 ? period : previousMonth.Id, Zone = zone };
        return new ApiRequest(context, router, time).AskAsync<ReportAnswer>(query, QueryTimeout);
    }

    private string RenderNavigation(ReportPeriod period)
    {
        var next = ReportPeriod.FromTimestamp(period.Kind, period.Zone, period.ToMs);
        var hasNext = next.FromMs < time.GetUtcNow().ToUnixTimeMilliseconds();
        var zone = Uri.EscapeDataString(period.Zone.Id);
        var csvLinks = ReportCsvWriter.TableNames.Select(n => RenderLink(GetCsvUrl(n), $"{n} (CSV)"));
        var decimalCommaLinks = ReportCsvWriter.TableNames.Select(n => RenderLink(GetCsvUrl(n) + "&amp;decimal=comma", n));
        return "<style>@media print{nav{display:none}}nav a{margin-right:14px;color:#2463a8}</style><nav style=\"margin:0 0 14px\">"
            + RenderLink("./", "All nodes") + RenderLink($"report?period={period.Previous.Id}&amp;zone={zone}", $"← {period.Previous.Id}")
            + (hasNext ? RenderLink($"report?period={next.Id}&amp;zone={zone}", $"{next.Id} →") : "")
            + string.Concat(csvLinks) + "<br>CSV with decimal commas: " + string.Concat(decimalCommaLinks) + "</nav>";

        string GetCsvUrl(string table) => $"report.csv?period={period.Id}&amp;zone={zone}&amp;table={table}";

        static string RenderLink(string url, string text) => $"<a href=\"{url}\">{text}</a>";
    }
}
