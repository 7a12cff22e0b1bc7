using System.Text.Json.Serialization;

namespace ClusterMonitor.Seed.Web.Public;

/// <param name="Text">For everybody to read.</param>
/// <param name="Who">The operator; not public.</param>
internal sealed record IncidentUpdate(DateTimeOffset Time, string Text, string Who);

/// <summary>A public incident, or a maintenance, which has an end from its start.</summary>
/// <param name="Id">Short, for people.</param>
/// <param name="Services">Names of the affected services; may be empty.</param>
/// <param name="Alert">Id of the alert that it was opened from and ends with; empty: none.</param>
/// <param name="From">Its start, which may be in the future.</param>
/// <param name="Until">The announced end of a maintenance; null: it is an incident.</param>
/// <param name="Updates">Oldest first.</param>
internal sealed record Incident(
    int Id,
    string Title,
    ImmutableArray<string> Services,
    string Alert,
    DateTimeOffset From,
    DateTimeOffset? Until,
    DateTimeOffset? Ended,
    ImmutableArray<IncidentUpdate> Updates)
{
    /// <summary>The end, which may be in the future; null: unknown.</summary>
    [JsonIgnore]
    public DateTimeOffset? End => Ended ?? Until;

    public IncidentPhase Phase(DateTimeOffset now) =>
        End <= now ? IncidentPhase.Over : From > now ? IncidentPhase.Announced : IncidentPhase.Open;
}

internal enum IncidentPhase
{
    Announced,
    Open,
    Over,
}

/// <summary>Identifies the feed of this monitor among others (RFC 4287, 4.2.6).</summary>
/// <param name="Id">Part of the ids of the feed and of its entries.</param>
/// <param name="After">Up to this incident entries keep ids without it, or feed readers would show them as new.</param>
internal sealed record FeedName(string Id, int After);

/// <summary>The page of the seed that runs, for verbs: their process may have other settings, and another time zone.</summary>
internal sealed record StatusPageInfo(ImmutableArray<string> Services, string Zone);

/// <summary>All public incidents, <c>DATA/seed/incidents.json</c>. Pure.</summary>
/// <param name="Incidents">Oldest first.</param>
internal sealed record StatusIncidents(int Last, ImmutableArray<Incident> Incidents) : IVersionedDocument
{
    private const int LongestTitle = 200;
    private const int LongestText = 4_000;
    private static readonly TimeSpan s_kept = TimeSpan.FromDays(91);

    public int Version { get; init; } = 1;

    /// <summary>Null: it has no name yet.</summary>
    public FeedName? Feed { get; init; }

    /// <summary>Null: no seed had one yet.</summary>
    public StatusPageInfo? Page { get; init; }

    public static StatusIncidents Empty { get; } = new(0, []);

    public static JsonFileStore<StatusIncidents> In(DataFolder folder) =>
        new(Path.Combine(folder.Seed, "incidents.json"), WebJsonContext.Default.StatusIncidents, Empty, "move it away, and inform the public again");

    /// <summary>Opens one. Its id is given here.</summary>
    public (StatusIncidents Book, Incident Opened) Open(Incident incident, DateTimeOffset now)
    {
        if (incident.Until <= incident.From)
        {
            throw new UserError("a maintenance must last some time: --for 2h");
        }

        var opened = incident with
        {
            Id = Last + 1,
            Title = Read(incident.Title.ReplaceLineEndings(" ").Trim(), "title", LongestTitle),
            Updates = [.. incident.Updates.Select(Read)],
        };
        var kept = Incidents.Where(i => i.End is not { } end || end > now - s_kept);
        return (this with { Last = opened.Id, Incidents = [.. kept, opened] }, opened);
    }

    /// <summary>Names the feed once and for all.</summary>
    /// <param name="id">No other monitor has it.</param>
    public StatusIncidents NameFeed(string id) => Feed is null ? this with { Feed = new FeedName(id, Last) } : this;

    public StatusIncidents On(StatusPageInfo page) =>
        Page?.Zone == page.Zone && Page.Services.SequenceEqual(page.Services) ? this : this with { Page = page };

    /// <summary>
    /// The same for readers, with the current or next time of each maintenance that comes back and is announced. It is not stored.
    /// </summary>
    public StatusIncidents With(IEnumerable<PlannedMaintenance> plans) => this with
    {
        Incidents =
        [
            .. Incidents,
            .. plans.Where(p => p.Announcement.Length > 0 && p.FromMs > 0).Select((p, i) =>
            {
                var from = DateTimeOffset.FromUnixTimeMilliseconds(p.FromMs);
                var to = DateTimeOffset.FromUnixTimeMilliseconds(p.ToMs);
                return new Incident(-1 - i, p.Announcement, [], "", from, to, null, []);
            }),
        ],
    };

    /// <summary>Tells more of one that is not over.</summary>
    public (StatusIncidents Book, Incident Changed) Update(int id, IncidentUpdate update)
    {
        var read = Read(update);
        return Change(id, update.Time, incident => incident with { Updates = incident.Updates.Add(read) });
    }

    public (StatusIncidents Book, Incident Changed) End(int id, IncidentUpdate update) => Change(id, update.Time, incident => incident with
    {
        Ended = update.Time,
        Updates = update.Text.Length > 0 ? incident.Updates.Add(Read(update)) : incident.Updates,
    });

    private (StatusIncidents Book, Incident Changed) Change(int id, DateTimeOffset now, Func<Incident, Incident> change)
    {
        var incident = Incidents.FirstOrDefault(i => i.Id == id && i.Phase(now) != IncidentPhase.Over)
            ?? throw new UserError($"no incident {id} is open; see Seed web incident list");
        var changed = change(incident);
        return (this with { Incidents = Incidents.Replace(incident, changed) }, changed);
    }

    /// <summary>Takes the line ends of all systems.</summary>
    private static IncidentUpdate Read(IncidentUpdate update) =>
        update with { Text = Read(update.Text.ReplaceLineEndings("\n"), "text", LongestText) };

    private static string Read(string text, string name, int longest)
    {
        var read = text.Replace('\t', ' ');
        return read.Trim().Length == 0 || read.Length > longest ? throw new UserError($"the {name} must have 1 to {longest} letters")
            : read.Any(c => char.IsControl(c) && c != '\n') ? throw new UserError($"the {name} has a control character: leave it out")
            : read;
    }
}
