using ClusterMonitor.Seed.Web.Endpoints;
using Microsoft.AspNetCore.Http;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Handles the API requests that create, update and resolve status page incidents.</summary>
/// <param name="statusPage">The status page, or null if it is disabled.</param>
internal sealed class IncidentEndpoints(StatusPageService? statusPage, TimeProvider time)
{
    private StatusPageService RequiredStatusPage => statusPage is { Pages.IsEmpty: false } ? statusPage : throw new BadHttpRequestException(
        "the status page is disabled; set monitor.seed.web.status-page.enabled = on to enable it", StatusCodes.Status404NotFound);

    /// <summary>Returns all incidents, newest first.</summary>
    public Task<IEnumerable<IncidentDto>> ListAsync(ApiRequest request)
    {
        RejectScopedCaller(request);
        return Task.FromResult(
            RequiredStatusPage.Incidents.Current.Incidents.Reverse().Select(i => StatusPageMapper.ToDto(i, time.GetUtcNow())));
    }

    /// <summary>
    /// Creates an incident from a body such as <c>{"title": "Orders are slow", "text": "…", "services": ["Orders"], "alert": "a17"}</c>.
    /// Scheduled maintenance also specifies <c>from</c> and <c>for</c>.
    /// </summary>
    public Task<IncidentDto> CreateAsync(ApiRequest request, IncidentRequest body)
    {
        RejectScopedCaller(request);
        var now = time.GetUtcNow();
        var start = now;
        if (body.From is { Length: > 0 } from && !TimeParser.TryParse(from, time, out start))
        {
            throw new UserError($"\"from\" must be {TimeParser.ExpectedFormat}");
        }

        if (!Incident.IsValidStart(start))
        {
            throw new UserError($"\"from\" must be {Incident.ExpectedStart}");
        }

        DateTimeOffset? until = null;
        if (body.For is { Length: > 0 } durationText)
        {
            ApiRequest.ThrowIfUnitIsMissing(durationText);
            until = Incident.TryParseDuration(durationText, out var duration)
                ? start + duration
                : throw new UserError($"\"for\" must be {Incident.ExpectedDuration}");
        }

        var incident = new Incident(
            0,
            body.Title ?? "",
            StatusPageSettings.ValidateComponentNames(
                (body.Services ?? []).Select(s => s ?? ""), [.. RequiredStatusPage.Pages.SelectMany(p => p.ComponentNames).Distinct()]),
            body.Alert ?? "",
            start,
            until,
            null,
            [CreateUpdate(request, body.Text)]);
        return ApplyAsync(request, incidents => incidents.Open(incident, now));
    }

    /// <summary>Adds an update from a body such as <c>{"text": "A disk was full."}</c>.</summary>
    public Task<IncidentDto> UpdateAsync(ApiRequest request, TextRequest body) =>
        ApplyAsync(request, incidents => incidents.AddUpdate(GetIncidentId(request), CreateUpdate(request, body.Text)));

    /// <summary>Resolves an incident. The final update text is optional.</summary>
    public Task<IncidentDto> ResolveAsync(ApiRequest request, TextRequest body) =>
        ApplyAsync(request, incidents => incidents.Resolve(GetIncidentId(request), CreateUpdate(request, body.Text)));

    private static int GetIncidentId(ApiRequest request) =>
        int.TryParse(request.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0;

    private IncidentUpdate CreateUpdate(ApiRequest request, string? text) => new(time.GetUtcNow(), text ?? "", request.Caller.Name);

    private Task<IncidentDto> ApplyAsync(
        ApiRequest request, Func<IncidentsDocument, (IncidentsDocument Document, Incident Incident)> update)
    {
        RejectScopedCaller(request);
        return Task.FromResult(StatusPageMapper.ToDto(RequiredStatusPage.Incidents.Update(request.Caller.Name, update), time.GetUtcNow()));
    }

    private static void RejectScopedCaller(ApiRequest request)
    {
        if (request.Caller.Scope is not null)
        {
            throw new BadHttpRequestException(
                "incidents are not available to users and tokens that have a scope", StatusCodes.Status403Forbidden);
        }
    }
}
