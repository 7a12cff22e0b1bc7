using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.Public;

/// <summary>Lets operators open, update and end public incidents.</summary>
/// <param name="page">The public page; null: it is off.</param>
internal sealed class ApiIncidents(PublicPage? page, TimeProvider time)
{
    private PublicPage Page => page ?? throw new BadHttpRequestException(
        "there is no public page: monitor.seed.web.public.enabled switches it on", StatusCodes.Status404NotFound);

    /// <summary>All, the newest first.</summary>
    public Task<IEnumerable<IncidentDto>> ListAsync(ApiRequest request) =>
        Task.FromResult(Page.Incidents.Read().Incidents.Reverse().Select(i => PublicJson.Of(i, time.GetUtcNow())));

    /// <summary>
    /// <c>{"title": "Orders are slow", "text": "…", "services": ["Orders"], "alert": "a17"}</c>; a maintenance has <c>from</c> and
    /// <c>for</c>.
    /// </summary>
    public Task<IncidentDto> OpenAsync(ApiRequest request, IncidentRequest body)
    {
        var now = time.GetUtcNow();
        var begin = now;
        if (body.From is { Length: > 0 } from && !TimeParser.TryParse(from, time, out begin))
        {
            throw new UserError($"from must be {TimeParser.Hint}");
        }

        var opened = new Incident(
            0,
            body.Title ?? "",
            PublicSettings.Known((body.Services ?? []).Select(s => s ?? ""), Page.Settings.Names),
            body.Alert ?? "",
            begin,
            body.For is { Length: > 0 } length ? begin.AddMilliseconds(ApiRequest.Ms(length)) : null,
            null,
            [Update(request, body.Text)]);
        return ChangeAsync(book => book.Open(opened, now));
    }

    /// <summary><c>{"text": "A disk was full."}</c>.</summary>
    public Task<IncidentDto> UpdateAsync(ApiRequest request, TextRequest body) =>
        ChangeAsync(book => book.Update(Id(request), Update(request, body.Text)));

    /// <summary>A last text may be left out.</summary>
    public Task<IncidentDto> EndAsync(ApiRequest request, TextRequest body) =>
        ChangeAsync(book => book.End(Id(request), Update(request, body.Text)));

    private static int Id(ApiRequest request) =>
        int.TryParse(request.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0;

    private IncidentUpdate Update(ApiRequest request, string? text) => new(time.GetUtcNow(), text ?? "", request.Guest.Name);

    private Task<IncidentDto> ChangeAsync(Func<StatusIncidents, (StatusIncidents Book, Incident Incident)> change) =>
        Task.FromResult(PublicJson.Of(Page.Incidents.Update(change), time.GetUtcNow()));
}
