using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Web.Public;

/// <summary>The content of the public page at one moment.</summary>
/// <param name="Past">By the name of the service.</param>
/// <param name="Now">In the time zone of the page.</param>
/// <param name="Zone">The page shows times and days by its rules, which change during a year.</param>
internal sealed record PublicState(
    PublicSettings Page,
    IReadOnlyDictionary<string, ServicePast> Past,
    StatusIncidents Incidents,
    DateTimeOffset Now,
    TimeZoneInfo Zone)
{
    /// <summary>Columns of a service's past, a day each.</summary>
    private const int ShownDays = 90;

    /// <summary>The days that are shown, oldest first: from midnight to midnight, the last one to <see cref="Now"/>.</summary>
    public IReadOnlyList<(DateOnly Day, long FromMs, long ToMs)> Days { get; } = DaysUntil(Now, Zone);

    /// <summary>The share of the shown days in which a service worked, 0 to 1; NaN: nobody watched.</summary>
    /// <param name="days">The last ones, today among them.</param>
    public double Availability(ServicePast past, int days = ShownDays) => past.Availability(Days[^days].FromMs, Days[^1].ToMs);

    public ServicePast Of(PublicService service) =>
        Past.GetValueOrDefault(service.Name) ?? ServiceUptime.Unwatched(Now.ToUnixTimeMilliseconds());

    /// <summary>How a service does now: as its nodes do, or worse when an open incident names it.</summary>
    public ServiceState StateOf(PublicService service)
    {
        var named = In(IncidentPhase.Open)
            .Where(i => i.Services.Contains(service.Name))
            .Select(i => i.Until is null ? ServiceState.Limited : ServiceState.Maintenance);
        return named.Append(Of(service).State()).Max();
    }

    /// <summary>Current incidents in this phase; the newest first.</summary>
    public IEnumerable<Incident> In(IncidentPhase phase) =>
        Incidents.Incidents.Where(i => i.Phase(Now) == phase).OrderByDescending(i => i.From);

    /// <summary>The answer: one sentence, and the worst state in it.</summary>
    /// <param name="write">Makes text of the name of a service.</param>
    public (ServiceState State, string Text) Answer(Func<string, string>? write = null)
    {
        var services = Page.Services.Select(s => (Name: write?.Invoke(s.Name) ?? s.Name, State: StateOf(s))).ToList();
        var worst = services.Select(s => s.State).DefaultIfEmpty(ServiceState.Unknown).Max();
        if (worst == ServiceState.Works)
        {
            var open = In(IncidentPhase.Open).Count(i => i.Until is null);
            return open == 0
                ? (worst, "Everything works")
                : (ServiceState.Limited, open == 1 ? "There is an incident" : $"There are {open} incidents");
        }

        var names = services.Where(s => s.State == worst).Select(s => s.Name).ToList();
        var subject = names.Count > 3 ? $"{names.Count} services" : Listed(names);
        var text = services.Count == 0
            ? "No service is listed here yet"
            : $"{subject} {(names.Count == 1 ? "is" : "are")} {Shown(worst).Word}";
        var rest = services.Where(s => s.State != worst).ToList();
        return (worst, rest.Count > 0 && rest.All(s => s.State == ServiceState.Works) ? $"{text}. All else works" : text);
    }

    /// <summary>The answer in a few words: <c>2 of 7 down</c>.</summary>
    public (ServiceState State, string Text) Summary()
    {
        var worst = Answer().State;
        var states = Page.Services.Select(StateOf).ToList();
        var count = states.Count(s => s == worst);
        var word = Shown(worst).Word;
        return (worst, count == states.Count ? word : count == 0 ? "incident" : $"{count} of {states.Count} {word}");
    }

    /// <summary>A state as the public reads it, with its sign, and its class in look.css: that of a node in such a state.</summary>
    public static (string Word, string Sign, string Look) Shown(ServiceState state) => state switch
    {
        ServiceState.Works => ("working", "●", "up"),
        ServiceState.Limited => ("limited", "◐", "suspect"),
        ServiceState.Down => ("down", "▼", "down"),
        ServiceState.Maintenance => ("in maintenance", "◇", "expected-off"),
        _ => ("not watched", "?", "unknown"),
    };

    private static List<(DateOnly Day, long FromMs, long ToMs)> DaysUntil(DateTimeOffset now, TimeZoneInfo zone)
    {
        var today = DateOnly.FromDateTime(now.DateTime);
        var begins = Enumerable.Range(1 - ShownDays, ShownDays)
            .Select(today.AddDays)
            .Select(day => (Day: day, Ms: TimeParser.BeginOf(day, zone).ToUnixTimeMilliseconds()))
            .ToList();
        return [.. begins.Zip([.. begins.Skip(1).Select(b => b.Ms), now.ToUnixTimeMilliseconds()], (b, toMs) => (b.Day, b.Ms, toMs))];
    }

    private static string Listed(IReadOnlyList<string> names) =>
        names.Count < 2 ? string.Concat(names) : $"{string.Join(", ", names.SkipLast(1))} and {names[^1]}";
}
