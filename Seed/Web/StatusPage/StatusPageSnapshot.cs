using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <summary>The content of the status page at a point in time.</summary>
/// <param name="Histories">The availability history, keyed by component name.</param>
/// <param name="Now">The current time in the time zone of the page.</param>
/// <param name="Zone">The time zone used to display times and days. Its UTC offset can change during the year.</param>
internal sealed record StatusPageSnapshot(
    StatusPageSettings Settings,
    IReadOnlyDictionary<string, ComponentHistory> Histories,
    IncidentsDocument Incidents,
    DateTimeOffset Now,
    TimeZoneInfo Zone)
{
    /// <summary>The number of days shown in each uptime bar.</summary>
    private const int HistoryDays = 90;

    /// <summary>
    /// Gets the displayed days, oldest first. Each day runs from midnight to midnight, except the last, which ends at <see cref="Now"/>.
    /// </summary>
    public IReadOnlyList<(DateOnly Day, long FromMs, long ToMs)> Days { get; } = BuildDayRanges(Now, Zone);

    /// <summary>Returns the availability over the combined time of the components.</summary>
    /// <param name="days">The length of the window in periods of 24 hours, as in the API.</param>
    public AvailabilityRatio GetAvailability(IEnumerable<StatusComponent> components, int days = HistoryDays)
    {
        var nowMs = Now.ToUnixTimeMilliseconds();
        var intervals = components.SelectMany(component => GetHistory(component).ToIntervals(nowMs));
        return AvailabilityCalculator.GetTotals(intervals, nowMs - (days * TimeSpan.MillisecondsPerDay), nowMs).Ratio;
    }

    public ComponentHistory GetHistory(StatusComponent component) =>
        Histories.GetValueOrDefault(component.Name) ?? ComponentUptimeCalculator.CreateUnknownHistory(Now.ToUnixTimeMilliseconds());

    /// <summary>Returns the worse of the component's monitored state and the state implied by its open incidents.</summary>
    public ComponentState GetState(StatusComponent component)
    {
        var incidentStates = GetIncidents(IncidentPhase.Open)
            .Where(i => i.Components.Contains(component.Name) && !i.RemovedComponents.Contains(component.Name))
            .Select(i => i.Until is null ? ComponentState.Degraded : ComponentState.Maintenance);
        return incidentStates.Append(GetHistory(component).GetCurrentState()).Max();
    }

    /// <summary>Returns the incidents that are currently in the specified phase, newest first.</summary>
    public IEnumerable<Incident> GetIncidents(IncidentPhase phase) =>
        Incidents.Incidents.Where(i => i.GetPhase(Now) == phase).OrderByDescending(i => i.From);

    /// <summary>Returns the overall state and a headline that describes it. An open incident takes precedence over missing data.</summary>
    /// <param name="formatName">An optional formatter for component names.</param>
    public (ComponentState State, string Text) GetHeadline(Func<string, string>? formatName = null)
    {
        var components = GetMonitoredComponents().Select(s => (Name: formatName?.Invoke(s.Name) ?? s.Name, State: GetState(s))).ToList();
        var worstState = components.Select(s => s.State).DefaultIfEmpty(ComponentState.Unknown).Max();
        var openIncidentCount = GetIncidents(IncidentPhase.Open).Count(i => i.Until is null);
        if (worstState <= ComponentState.Unknown && openIncidentCount > 0)
        {
            return (ComponentState.Degraded, Quantity.FormatCount(openIncidentCount, "active incident"));
        }

        var hasPaused = components.Count < Settings.Components.Count();
        var systems = hasPaused ? "monitored systems" : "systems";
        if (worstState == ComponentState.Operational)
        {
            return (worstState, $"All {systems} operational");
        }

        var names = components.Where(s => s.State == worstState).Select(s => s.Name).ToList();
        var subject = names.Count > 3 ? $"{names.Count} components" : JoinNames(names);
        var text = components.Count == 0
            ? "No components configured"
            : worstState == ComponentState.Unknown ? $"No data for {subject}"
            : $"{subject} {(names.Count == 1 ? "is" : "are")} {GetDisplayInfo(worstState).Label}";
        var otherComponents = components.Where(s => s.State != worstState).ToList();
        return (worstState, otherComponents.Count > 0 && otherComponents.All(s => s.State == ComponentState.Operational)
            ? $"{text}. All other {systems} operational"
            : text);
    }

    /// <summary>Returns the overall status in standard status page terminology, such as <c>Partial outage</c>.</summary>
    public string GetOverallStatus() => GetHeadline() switch
    {
        (ComponentState.Operational, var text) => text,
        (ComponentState.Down, _) when GetMonitoredComponents().Any(c => GetState(c) != ComponentState.Down) => "Partial outage",
        var (state, _) => GetDisplayInfo(state).Title,
    };

    /// <summary>Returns a short summary such as <c>2 of 7 down</c>.</summary>
    public (ComponentState State, string Text) GetShortSummary()
    {
        var worstState = GetHeadline().State;
        var states = GetMonitoredComponents().Select(GetState).ToList();
        var count = states.Count(s => s == worstState);
        var label = GetDisplayInfo(worstState).Label;
        return (worstState, count == states.Count ? label : count == 0 ? "incident" : $"{count} of {states.Count} {label}");
    }

    /// <summary>Returns the lowercase label, the title and the CSS class (see look.css) for a state.</summary>
    public static (string Label, string Title, string CssClass) GetDisplayInfo(ComponentState state) => state switch
    {
        ComponentState.Operational => ("operational", "Operational", "ok"),
        ComponentState.Degraded => ("degraded", "Degraded performance", "warn"),
        ComponentState.Down => ("down", "Major outage", "down"),
        ComponentState.Maintenance => ("under maintenance", "Under maintenance", "maint"),
        _ => ("no data", "No data", "off"),
    };

    /// <summary>Leaves out the components that have no data because their check is paused, unless no other component remains.</summary>
    private IEnumerable<StatusComponent> GetMonitoredComponents()
    {
        var monitored = Settings.Components.Where(c => !GetHistory(c).IsPaused || GetState(c) != ComponentState.Unknown).ToList();
        return monitored.Count > 0 ? monitored : Settings.Components;
    }

    private static List<(DateOnly Day, long FromMs, long ToMs)> BuildDayRanges(DateTimeOffset now, TimeZoneInfo zone)
    {
        var today = DateOnly.FromDateTime(now.DateTime);
        var dayStarts = Enumerable.Range(1 - HistoryDays, HistoryDays)
            .Select(today.AddDays)
            .Select(day => (Day: day, Ms: TimeParser.GetStartOfDay(day, zone).ToUnixTimeMilliseconds()))
            .ToList();
        return [.. dayStarts.Zip([.. dayStarts.Skip(1).Select(b => b.Ms), now.ToUnixTimeMilliseconds()], (b, toMs) => (b.Day, b.Ms, toMs))];
    }

    private static string JoinNames(IReadOnlyList<string> names) =>
        names.Count < 2 ? string.Concat(names) : $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}";
}
