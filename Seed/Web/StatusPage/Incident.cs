using System.Text.Json.Serialization;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Web.StatusPage;

/// <param name="Text">The public text of the update.</param>
/// <param name="User">The operator who posted the update. This value is never published.</param>
internal sealed record IncidentUpdate(DateTimeOffset Time, string Text, [property: JsonPropertyName("who")] string User);

/// <summary>A status page incident, or a maintenance window if it has a planned end time.</summary>
/// <param name="Id">A short, human-readable ID.</param>
/// <param name="Components">The names of the affected components. May be empty.</param>
/// <param name="Alert">The ID of the alert whose resolution also resolves the incident, or an empty string if there is none.</param>
/// <param name="From">The start time, which may be in the future.</param>
/// <param name="Until">The planned end of a maintenance window, or null for an incident.</param>
/// <param name="Updates">The updates in chronological order.</param>
internal sealed record Incident(
    int Id,
    string Title,
    [property: JsonPropertyName("services")] ImmutableArray<string> Components,
    string Alert,
    DateTimeOffset From,
    DateTimeOffset? Until,
    DateTimeOffset? Ended,
    ImmutableArray<IncidentUpdate> Updates)
{
    /// <summary>Gets the Atom entry ID of an imported incident or of recurring maintenance, whose numbers can change.</summary>
    [JsonIgnore]
    public string? FeedEntryId { get; init; }

    /// <summary>
    /// Gets the pages and components of the incident. Null if it was stored before any page existed, or by a release before 0.7.0.
    /// Use <see cref="IncidentPlacer.GetCurrent"/> to display it.
    /// </summary>
    [JsonIgnore]
    public IncidentPlacement? Placement { get; init; }

    /// <summary>Gets the names in <see cref="Components"/> whose components were removed from the page that is being displayed.</summary>
    [JsonIgnore]
    public ImmutableArray<string> RemovedComponents { get; init; } = [];

    /// <summary>Gets the time at which a window of recurring maintenance was published. Such a window has no updates.</summary>
    [JsonIgnore]
    public DateTimeOffset? Announced { get; init; }

    /// <summary>Gets the actual or planned end time, or null if the end is unknown.</summary>
    [JsonIgnore]
    public DateTimeOffset? EndTime => Ended ?? Until;

    public IncidentPhase GetPhase(DateTimeOffset now) => IncidentTimes.GetPhase(From, EndTime, now);

    public Incident WithPlacement(IncidentPlacement? placement) =>
        this with { Placement = placement, Components = placement?.ComponentNames ?? [] };
}

/// <summary>Uniquely identifies the Atom feed of this installation (RFC 4287, section 4.2.6).</summary>
/// <param name="Id">The value included in the IDs of the feed and its entries.</param>
/// <param name="After">
/// The last incident whose entry ID omits the feed ID. Changing existing entry IDs would make feed readers show them as new.
/// </param>
internal sealed record FeedIdentity(string Id, int After)
{
    public static FeedIdentity Unassigned { get; } = new("", int.MaxValue);

    public string GetEntryId(Incident incident) => incident.FeedEntryId
        ?? $"urn:clustermonitor:{(incident.Id > After ? Id + ":" : "")}incident:{incident.Id}:{incident.From.ToUnixTimeSeconds()}";
}

/// <summary>The component names and time zone of the status page, as saved in <c>incidents.json</c>.</summary>
internal sealed record StatusPageInfo([property: JsonPropertyName("services")] ImmutableArray<string> Components, string Zone);

/// <summary>An immutable list of all status page incidents. Also the format of the legacy file <c>incidents.json</c>.</summary>
/// <param name="Incidents">The incidents, oldest first.</param>
internal sealed record IncidentsDocument(int Last, ImmutableArray<Incident> Incidents) : IVersionedDocument
{
    private const int MaxTitleLength = 200;
    private const int MaxTextLength = 4_000;
    private static readonly TimeSpan Retention = TimeSpan.FromDays(91);

    public int Version { get; init; } = 1;

    /// <summary>Gets the feed identity, or null if none has been assigned yet.</summary>
    public FeedIdentity? Feed { get; init; }

    /// <summary>Gets the saved status page settings, or null if no seed has served a status page yet.</summary>
    public StatusPageInfo? Page { get; init; }

    public static IncidentsDocument Empty { get; } = new(0, []);

    /// <summary>Normalizes and validates the texts and times of an incident.</summary>
    /// <exception cref="UserError">The incident is invalid.</exception>
    public static Incident Normalize(Incident incident) => incident.Until <= incident.From
        ? throw new UserError("maintenance duration must be positive, for example --for 2h")
        : incident with
        {
            Title = Normalize(incident.Title.ReplaceLineEndings(" ").Trim(), "title", MaxTitleLength),
            Updates = [.. incident.Updates.Select(Normalize)],
        };

    /// <summary>Adds an incident and assigns its ID.</summary>
    public (IncidentsDocument Document, Incident Opened) Open(Incident incident, DateTimeOffset retentionTime)
    {
        var opened = Normalize(incident) with { Id = Last + 1 };
        var retained = Incidents.Where(i => i.EndTime is not { } end || end > retentionTime - Retention);
        return (this with { Last = opened.Id, Incidents = [.. retained, opened] }, opened);
    }

    /// <summary>Assigns the feed ID unless one is already set.</summary>
    /// <param name="id">A globally unique ID.</param>
    public IncidentsDocument EnsureFeedId(string id) => Feed is null ? this with { Feed = new FeedIdentity(id, Last) } : this;

    /// <summary>Returns the incidents to show on a page, each with only the components of that page.</summary>
    /// <param name="allPages">All pages, including those that are paused.</param>
    public IncidentsDocument ForPage(StatusPageSettings page, IReadOnlyList<StatusPageSettings> allPages)
    {
        var visible =
            from incident in Incidents
            let placement = IncidentPlacer.GetCurrent(incident, allPages)
            where placement is null || placement.Pages.Contains(page.Name)
            let byName = (placement?.Components ?? []).Where(component => component.Page == page.Name).ToLookup(component => component.Name)
            select incident with
            {
                Components = [.. byName.Select(named => named.Key)],
                RemovedComponents = [.. byName.Where(named => named.All(component => component.IsRemoved)).Select(named => named.Key)],
                Placement = null,
            };
        return this with { Incidents = [.. visible] };
    }

    /// <summary>Returns a copy for display that includes the windows of recurring maintenance. The result is not persisted.</summary>
    public IncidentsDocument WithRecurringMaintenance(IEnumerable<AnnouncedWindow> windows) => this with
    {
        Incidents = [.. Incidents, .. windows.Select((window, i) => window.ToIncident(-1 - i, Feed ?? FeedIdentity.Unassigned))],
    };

    /// <summary>Adds an update to an unresolved incident.</summary>
    public (IncidentsDocument Document, Incident Changed) AddUpdate(int id, IncidentUpdate update)
    {
        var normalized = Normalize(update);
        return ModifyActive(id, update.Time, incident => incident with { Updates = incident.Updates.Add(normalized) });
    }

    public (IncidentsDocument Document, Incident Changed) Resolve(int id, IncidentUpdate update) =>
        ModifyActive(id, update.Time, incident => incident with
        {
            Ended = update.Time,
            Updates = update.Text.Length > 0 ? incident.Updates.Add(Normalize(update)) : incident.Updates,
        });

    private (IncidentsDocument Document, Incident Changed) ModifyActive(int id, DateTimeOffset now, Func<Incident, Incident> modify)
    {
        var incident = Incidents.FirstOrDefault(i => i.Id == id && i.GetPhase(now) != IncidentPhase.Resolved)
            ?? throw new UserError($"incident {id} not found or already resolved; run `clustermonitor incident list` to list incidents");
        var changed = modify(incident);
        return (this with { Incidents = Incidents.Replace(incident, changed) }, changed);
    }

    /// <summary>Normalizes line endings and validates the update text.</summary>
    private static IncidentUpdate Normalize(IncidentUpdate update) =>
        update with { Text = Normalize(update.Text.ReplaceLineEndings("\n"), "text", MaxTextLength) };

    private static string Normalize(string text, string name, int maxLength)
    {
        var normalized = text.Replace('\t', ' ');
        if (normalized.Trim().Length == 0 || normalized.Length > maxLength)
        {
            throw CreateError(name, $"must be 1 to {maxLength} characters long");
        }

        if (normalized.Any(c => char.IsControl(c) && c != '\n'))
        {
            throw CreateError(name, "must not contain control characters");
        }

        return normalized;
    }

    private static UserError CreateError(string field, string detail) => new($"the {field} {detail}") { Field = field, Detail = detail };
}
