using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Handles the incident requests that the pipeline has authorized. Commands block the calling thread.</summary>
internal sealed class IncidentRequestHandler(SharedSettingsSource settings, IncidentStore store, ClockMonitor time)
{
    /// <exception cref="UserError">The request is invalid, or the database cannot be written.</exception>
    public IMessage Handle(IMessage request, Caller caller)
    {
        var pages = StatusPageSettings.ParseAll(settings.Current).Pages;
        if (pages.IsEmpty)
        {
            return new QueryRefused
            {
                Reason = QueryRefusal.NotFound,
                Text = "the status page is disabled; set monitor.seed.web.status-page.enabled = on, or create a status page",
            };
        }

        IEnumerable<Incident> incidents = request switch
        {
            OpenIncident open => [Open(open, pages, caller)],
            UpdateIncident update => [Update(update, caller)],
            _ => store.Current.Incidents.Reverse(),
        };
        var allPages = StatusPageSettings.ParseAll(settings.Current, includePaused: true).Pages;
        var placed = incidents.Select(incident => incident.WithPlacement(IncidentPlacer.GetCurrent(incident, allPages)));
        return new IncidentList { Incidents = { placed.Select(StatusPageMapper.ToMessage) } };
    }

    /// <summary>Creates an incident that has no ID yet.</summary>
    /// <exception cref="UserError">The request is invalid.</exception>
    public static Incident Create(OpenIncident request, IReadOnlyList<StatusPageSettings> pages, string author, DateTimeOffset now)
    {
        var from = ToTime(request.FromMs);
        DateTimeOffset? until = request.HasUntilMs ? ToTime(request.UntilMs) : null;
        if (!IncidentTimes.IsValidStart(from) || until - from > IncidentTimes.MaxDuration)
        {
            throw new UserError(
                $"the start must be {IncidentTimes.ExpectedStart}, and the duration must be {IncidentTimes.ExpectedDuration}");
        }

        var incident = new Incident(0, request.Title, [], request.Alert, from, until, null, [new(now, request.Text, author)]);
        var selected = new IncidentPlacement(
            [.. request.Pages], [.. request.PageComponents.Select(component => new AffectedComponent(component.Page, component.Name))]);
        return IncidentPlacer.PlaceNew(incident, selected, request.Components, pages);
    }

    private static DateTimeOffset ToTime(long unixMs) =>
        unixMs >= 0 && unixMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
            : throw new UserError($"the start and end must be {IncidentTimes.ExpectedStart}");

    private Incident Open(OpenIncident request, ImmutableArray<StatusPageSettings> pages, Caller caller)
    {
        var incident = Create(request, pages, caller.Name, time.GetUtcNow());
        return store.Update(caller.Name, incidents => incidents.Open(incident, time.GetRetentionTime()));
    }

    private Incident Update(UpdateIncident request, Caller caller)
    {
        var update = new IncidentUpdate(time.GetUtcNow(), request.Text, caller.Name);
        return store.Update(
            caller.Name, incidents => request.Resolve ? incidents.Resolve(request.Id, update) : incidents.AddUpdate(request.Id, update));
    }
}
