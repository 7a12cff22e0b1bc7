using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>Maps the status page and its incidents to JSON DTOs and messages.</summary>
internal static class StatusPageMapper
{
    /// <summary>Limits the response size for a component that flaps for weeks. The most recent outages are kept.</summary>
    private const int MaxOutages = 5_000;

    public static StatusPageDto ToDto(StatusPageSnapshot state) => new(
        state.Settings.Title,
        state.Now,
        state.GetHeadline().Text,
        state.Settings.Groups.Select(g => new StatusPageGroupDto(g.Name, g.Components.Select(s => ToDto(state, s)))),
        state.Incidents.Incidents.Reverse().Select(i => IncidentDto.Create(ToMessage(i), state.Now)));

    public static StatusIncident ToMessage(Incident incident)
    {
        var message = new StatusIncident
        {
            Id = incident.Id,
            Title = incident.Title,
            Components = { incident.Components },
            FromMs = incident.From.ToUnixTimeMilliseconds(),
            Updates = { incident.Updates.Select(u => new IncidentUpdateInfo { TimeMs = u.Time.ToUnixTimeMilliseconds(), Text = u.Text }) },
        };
        if (incident.Placement is { } placement)
        {
            message.IsLimitedToPages = true;
            message.Pages.Add(placement.Pages);
        }

        if (incident.Until is { } until)
        {
            message.UntilMs = until.ToUnixTimeMilliseconds();
        }

        if (incident.Ended is { } ended)
        {
            message.EndedMs = ended.ToUnixTimeMilliseconds();
        }

        return message;
    }

    private static StatusPageComponentDto ToDto(StatusPageSnapshot state, StatusComponent component)
    {
        var history = state.GetHistory(component);
        var availability = state.GetAvailability([component]);
        var outages = AvailabilityCalculator.GetOutages(history.ToIntervals(long.MaxValue))
            .Select(o => new ComponentPeriod
            {
                State = ComponentState.Down,
                FromMs = o.FromMs,
                ToMs = o.ToMs == long.MaxValue ? 0 : o.ToMs,
            });
        return new StatusPageComponentDto(
            component.Name,
            PublicStateNames.GetName(state.GetState(component)),
            Json.FiniteOrNull(availability.Value),
            availability.Unobserved,
            outages.Concat(history.Periods.Where(s => s.State is ComponentState.Degraded or ComponentState.Maintenance))
                .Where(s => s.ToMs == 0 || s.ToMs > state.Days[0].FromMs)
                .OrderBy(s => s.FromMs)
                .TakeLast(MaxOutages)
                .Select(
                    s => new StatusPageOutageDto(PublicStateNames.GetName(s.State), Json.ToTimestamp(s.FromMs), Json.ToTimestamp(s.ToMs))));
    }
}
