using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.ControlPlane.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>
/// Serves the printable report at <c>/report?period=2026-11&amp;zone=Europe/Berlin</c> and its tables at <c>/report.csv</c>.
/// </summary>
internal sealed class ReportEndpoints(IActorRef router, TimeProvider time)
{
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
        var html = Encoding.UTF8.GetBytes(ReportRenderer.RenderPage(report, period, RenderNavigation(period)));
        await new CompressedResponse("text/html; charset=utf-8", html).SendAsync(context).ConfigureAwait(false);
    }

    private async Task HandleCsvAsync(HttpContext context)
    {
        UnknownInput.RejectQueryParameters(context, ["period", "zone", "table", "decimal"]);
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

    private Task<ReportResponse> QueryReportAsync(HttpContext context)
    {
        var period = context.Request.Query["period"].ToString();
        var zone = context.Request.Query["zone"].ToString();
        var previousMonth = ReportPeriod.FromTimestamp(
            ReportPeriodKind.Month, time.LocalTimeZone, time.GetUtcNow().ToUnixTimeMilliseconds())
            .Previous;
        var query = new ReportQuery { Period = period.Length > 0 ? period : previousMonth.Id, Zone = zone };
        return new ApiRequest(context, router, time).AskAsync<ReportResponse>(query, QueryTimeout);
    }

    private string RenderNavigation(ReportPeriod period)
    {
        var next = ReportPeriod.FromTimestamp(period.Kind, period.Zone, period.ToMs);
        var hasNext = next.FromMs < time.GetUtcNow().ToUnixTimeMilliseconds();
        var zone = Uri.EscapeDataString(period.Zone.Id);
        return $"""
            <div class="row">
              <a href="reports">← All reports</a>
              <span class="row end">{RenderPeriodLink(period.Previous, "Previous")}{(hasNext ? RenderPeriodLink(next, "Next") : "")}</span>
            </div>
            <div class="row jump small quiet">
              <span class="row">CSV: {RenderCsvLinks("")}</span>
              <span class="row">CSV with decimal commas: {RenderCsvLinks("&amp;decimal=comma")}</span>
            </div>
            """;

        string RenderPeriodLink(ReportPeriod target, string label) =>
            $"""<a class="btn" href="report?period={target.Id}&amp;zone={zone}">{label}</a>""";

        string RenderCsvLinks(string options) => string.Concat(ReportCsvWriter.TableNames.Select(
            table => $"""<a href="report.csv?period={period.Id}&amp;zone={zone}&amp;table={table}{options}">{table}</a>"""));
    }
}
