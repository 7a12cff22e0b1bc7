namespace ClusterMonitor.Seed.Web.Public;

/// <summary>The public page and its incidents as reports.</summary>
internal static class PublicJson
{
    /// <summary>The newest, of a service that flaps for weeks.</summary>
    private const int MostOutages = 5_000;

    /// <summary>All of it.</summary>
    public static PublicDto Of(PublicState state) => new(
        state.Page.Title,
        state.Now,
        state.Answer().Text,
        state.Page.Groups.Select(g => new PublicGroupDto(g.Name, g.Services.Select(s => Of(state, s)))),
        state.Incidents.Incidents.Reverse().Select(i => Of(i, state.Now)));

    /// <summary>One incident.</summary>
    public static IncidentDto Of(Incident incident, DateTimeOffset now) => new(
        incident.Id,
        incident.Title,
        incident.Until is null ? "incident" : "maintenance",
        PublicStateNames.Of(incident.Phase(now)),
        incident.Services,
        incident.From,
        incident.End,
        incident.Updates.Select(u => new IncidentUpdateDto(u.Time, u.Text)));

    private static PublicServiceDto Of(PublicState state, PublicService service)
    {
        var past = state.Of(service);
        return new PublicServiceDto(
            service.Name,
            PublicStateNames.Of(state.StateOf(service)),
            Json.Number(Math.Floor(state.Availability(past) * 1_000_000) / 1_000_000),
            past.Spells
                .Where(s => s.State is ServiceState.Down or ServiceState.Limited or ServiceState.Maintenance
                    && (s.ToMs == 0 || s.ToMs > state.Days[0].FromMs))
                .TakeLast(MostOutages)
                .Select(s => new PublicOutageDto(PublicStateNames.Of(s.State), Json.Time(s.FromMs), Json.Time(s.ToMs))));
    }
}
