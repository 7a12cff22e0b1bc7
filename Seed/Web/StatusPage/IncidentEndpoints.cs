using ClusterMonitor.Seed.Web.Endpoints;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Handles the incident endpoints by sending requests to the request pipeline.</summary>
internal sealed class IncidentEndpoints(TimeProvider time)
{
    /// <summary>Returns all incidents, newest first.</summary>
    public Task<IEnumerable<IncidentDto>> ListAsync(ApiRequest request) => SendAsync(request, new ListIncidents());

    /// <summary>
    /// Creates an incident from a body such as <c>{"title": "Orders are slow", "text": "…", "services": ["Orders"], "alert": "a17"}</c>.
    /// Scheduled maintenance also specifies <c>from</c> and <c>for</c>.
    /// </summary>
    public Task<IncidentDto> CreateAsync(ApiRequest request, IncidentRequest body)
    {
        var start = time.GetUtcNow();
        if (body.From is { Length: > 0 } from && !TimeParser.TryParse(from, time, out start))
        {
            throw UserError.ForField("from", $"must be {TimeParser.ExpectedFormat}");
        }

        if (!IncidentTimes.IsValidStart(start))
        {
            throw UserError.ForField("from", $"must be {IncidentTimes.ExpectedStart}");
        }

        if (body.Pages is [])
        {
            throw UserError.ForField("pages", "must not be empty; omit it to select the pages of the components, or all pages");
        }

        var command = new OpenIncident
        {
            Title = body.Title ?? "",
            Text = body.Text ?? "",
            Components = { (body.Services ?? []).Select(s => s ?? "") },
            Pages = { (body.Pages ?? []).Select(page => page ?? "") },
            PageComponents = { (body.Components ?? []).Select(c => new PageComponent { Page = c?.Page ?? "", Name = c?.Name ?? "" }) },
            Alert = body.Alert ?? "",
            FromMs = start.ToUnixTimeMilliseconds(),
        };
        if (body.For is { Length: > 0 } durationText)
        {
            command.UntilMs = IncidentTimes.TryParseDuration(durationText, out var duration)
                ? (start + duration).ToUnixTimeMilliseconds()
                : throw UserError.ForField(
                    "for", HoconUnits.GetMissingUnitError(durationText) ?? $"must be {IncidentTimes.ExpectedDuration}");
            if (IncidentTimes.GetMissingDateError(body.From ?? "", start, duration, time.GetUtcNow()) is { } error)
            {
                throw UserError.ForField("from", error);
            }
        }

        return SendCommandAsync(request, command);
    }

    /// <summary>Adds an update from a body such as <c>{"text": "A disk was full."}</c>.</summary>
    public Task<IncidentDto> UpdateAsync(ApiRequest request, TextRequest body) =>
        SendCommandAsync(request, new UpdateIncident { Id = GetIncidentId(request), Text = body.Text ?? "" });

    /// <summary>Resolves an incident. The final update text is optional.</summary>
    public Task<IncidentDto> ResolveAsync(ApiRequest request, TextRequest body) =>
        SendCommandAsync(request, new UpdateIncident { Id = GetIncidentId(request), Text = body.Text ?? "", Resolve = true });

    private static int GetIncidentId(ApiRequest request) =>
        int.TryParse(request.Name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0;

    private async Task<IncidentDto> SendCommandAsync(ApiRequest request, IMessage command) =>
        (await SendAsync(request, command).ConfigureAwait(false)).Single();

    private async Task<IEnumerable<IncidentDto>> SendAsync(ApiRequest request, IMessage message)
    {
        var response = await request.AskAsync<IncidentList>(message).ConfigureAwait(false);
        return response.Incidents.Select(incident => IncidentDto.Create(incident, time.GetUtcNow()));
    }
}
