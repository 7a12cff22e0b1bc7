using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Web.StatusPage;

internal sealed class IncidentsKind(SharedSettingsSource settings, TimeProvider time) : IConfigKind
{
    public string Name => IncidentSerializer.Kind;

    public Permission ReadPermission => Permission.Read;

    public Permission WritePermission => Permission.Operate;

    public IReadOnlyDictionary<string, HoconObject> GetFileEntries(ConfigSnapshot snapshot) =>
        ImmutableDictionary<string, HoconObject>.Empty;

    public bool IsSecret(HoconObject body, IReadOnlyList<string> path) => false;

    public IEnumerable<string> Sort(IEnumerable<string> names, ConfigSnapshot snapshot) =>
        names.OrderBy(name => name.Length).ThenBy(name => name, StringComparer.Ordinal);

    public PreparedChange Prepare(string name, HoconObject? body, ConfigSnapshot snapshot, Caller caller)
    {
        if (body is null)
        {
            return new PreparedChange([new ConfigChange(Name, name, null)]);
        }

        var incident = IncidentSerializer.Parse(name, body, time.GetUtcNow());
        if (body.Find("services") is null)
        {
            incident = incident.WithPlacement(incident.Placement);
        }

        // An invalid entry counts as missing, so that it can be overwritten.
        var previous = snapshot.Find(Name, name) is { } entry ? IncidentSerializer.TryParse(entry) : null;
        var times = incident.Updates.Select(u => (DateTimeOffset?)u.Time).Concat([incident.From, incident.Until, incident.Ended]);
        if (times.Any(value => value is { } start && !IncidentTimes.IsValidStart(start)))
        {
            throw new HoconException(
                body.Origin, $"\"from\", \"until\", \"ended\" and all update times must be {IncidentTimes.ExpectedStart}");
        }

        if (incident.Until <= incident.From)
        {
            throw new ConfigBlock(body, $"{Name}.{name}").CreateInvalidValueError("until", "later than \"from\"");
        }

        // The alert of an exported incident may have expired, so only the format of its ID is validated.
        if (incident.Alert.Length > 0 && incident.Alert != previous?.Alert && !LinkedAlert.IsValidId(incident.Alert))
        {
            throw new ConfigBlock(body, $"{Name}.{name}").CreateInvalidValueError("alert", LinkedAlert.ExpectedFormat);
        }

        // Attribute new and edited updates to the authenticated caller, ignoring any author in the request body.
        var updates = incident.Updates.Select(u =>
            u with { User = previous?.Updates.FirstOrDefault(p => p.Time == u.Time && p.Text == u.Text)?.User ?? caller.Name });
        try
        {
            var placed = Place(incident, previous, hasPages: body.Find("pages") is not null, snapshot);
            var normalized = IncidentsDocument.Normalize(placed with { Updates = [.. updates], FeedEntryId = previous?.FeedEntryId });
            return new PreparedChange([IncidentSerializer.ToChange(normalized)]);
        }
        catch (UserError e)
        {
            throw new HoconException(body.Origin, e.Message);
        }
    }

    public HoconObject? ToPortable(HoconObject body, ConfigSnapshot snapshot) => body.GetDescendants()
        .Where(field => field.Path is ["updates", _, "who"])
        .Aggregate(body.Without("feed-id"), (portable, field) => portable.WithValue(field.Path, null));

    public HoconObject FromPortable(HoconObject body)
    {
        var block = new ConfigBlock(body, "");
        if (!block.Contains("from"))
        {
            throw block.CreateMissingKeyError("from");
        }

        return block.GetSections("updates").FirstOrDefault(update => !update.Contains("time")) is { } incomplete
            ? throw incomplete.CreateMissingKeyError("time")
            : body;
    }

    /// <summary>
    /// <c>services</c> lists the affected components, and <c>components</c> only assigns those names to pages. An edit without
    /// <c>pages</c> keeps the previous pages.
    /// </summary>
    private Incident Place(Incident incident, Incident? previous, bool hasPages, ConfigSnapshot snapshot)
    {
        if (previous is not null && incident.Components.SequenceEqual(previous.Components)
            && (incident.Placement is null || previous.Placement?.HasSameItems(incident.Placement) == true))
        {
            return incident with { Placement = previous.Placement };
        }

        var shared = settings.Resolve(snapshot);
        var allPages = StatusPageSettings.ParseAll(shared, includePaused: true).Pages;
        var published = StatusPageSettings.ParseAll(shared).Pages;
        var current = previous is null
            ? IncidentPlacement.Empty
            : IncidentPlacer.GetCurrent(previous, allPages) ?? IncidentPlacement.ForPages(allPages);
        var requested = incident.Placement ?? current;
        var selected = new IncidentPlacement(
            hasPages ? requested.Pages : current.Pages, requested.Components.RemoveAll(c => !incident.Components.Contains(c.Name)));
        return previous is null && !hasPages
            ? IncidentPlacer.PlaceNew(incident, selected, incident.Components, published)
            : IncidentPlacer.Place(incident, selected, incident.Components, published, current);
    }
}
