using System.Xml.Linq;
using ClusterMonitor.Seed.Web.Public;
using Past = System.Collections.Immutable.ImmutableDictionary<string, ClusterMonitor.Messages.ServicePast>;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>The public page at one moment, in its three forms.</summary>
public sealed class PublicStateTests
{
    private static readonly TimeZoneInfo s_berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");
    private static readonly PublicService s_website = new("Website", new() { Nodes = "role=web", Needs = 1 });
    private static readonly Past NoPast = Past.Empty;
    private static readonly PublicSettings s_page = new("Nordhafen", [new("Shop", [s_website])]);

    [Fact]
    public void Times_and_days_are_by_the_rules_that_the_zone_has_at_that_moment()
    {
        var outage = At("2026-10-20T00:10+02:00").ToUnixTimeMilliseconds();
        var past = Down(outage, outage + 1_800_000);
        var html = Html(Opened(Maintenance("2027-03-30T06:00+02:00", "New disks", "The shop stays open.")), past);
        Assert.Contains("data-say=\"20 Oct  down for 30 min\"", html, StringComparison.Ordinal);
        Assert.Contains(">30 Mar 06:00</time> <div><p><b>New disks", html, StringComparison.Ordinal);
        Assert.Equal(90, html.Split("data-say=").Length - 1);
    }

    [Fact]
    public void A_service_that_was_never_measured_has_no_green_day()
    {
        var past = NoPast.Add("Website", Seed.Reports.ServiceUptime.Unwatched(At("2026-11-10T11:59+01:00").ToUnixTimeMilliseconds()));
        Assert.DoesNotContain("no outage", Html(StatusIncidents.Empty, past), StringComparison.Ordinal);
    }

    [Fact]
    public void No_outage_is_so_short_that_it_is_rounded_away()
    {
        var outage = At("2026-10-20T00:10+02:00").ToUnixTimeMilliseconds();
        var past = Down(outage, outage + 1_000);
        Assert.Contains("<output>99.99%</output>", Html(StatusIncidents.Empty, past), StringComparison.Ordinal);
        var service = Json(State(StatusIncidents.Empty, past)).GetProperty("groups")[0].GetProperty("services")[0];
        Assert.Equal(0.999999, service.GetProperty("availability_90d").GetDouble());
    }

    [Theory]
    [InlineData("\uffff")]
    [InlineData("\ufffe\ud800")]
    [InlineData("\u0001")]
    public void A_letter_that_xml_can_not_hold_freezes_nothing(string letter)
    {
        // A book of an earlier release may have any.
        var odd = Maintenance("2026-11-09T06:00+01:00", "Disks " + letter, "Text " + letter);
        var state = State(StatusIncidents.Empty with { Incidents = [odd] }, NoPast);
        Assert.Contains("Disks", Encoding.UTF8.GetString(PublicHtml.Write(state)), StringComparison.Ordinal);
        Assert.StartsWith("Disks", Json(state).GetProperty("incidents")[0].GetProperty("title").GetString(), StringComparison.Ordinal);
        Assert.Equal("Disks \ufffd", Feed(state).Element(AtomFeed.Atom + "entry")!.Element(AtomFeed.Atom + "title")!.Value[..7]);
    }

    [Fact]
    public void A_maintenance_that_ends_before_its_start_is_called_off()
    {
        var (book, _) = Opened(Maintenance("2026-11-12T06:00+01:00", "New disks", "The shop stays open."))
            .End(1, new IncidentUpdate(At("2026-11-09T06:00+01:00"), "", "ann"));
        Assert.Contains("maintenance, called off<", Html(book, NoPast), StringComparison.Ordinal);
    }

    [Fact]
    public void Words_may_have_the_line_ends_and_tabs_of_any_system()
    {
        var book = Opened(Maintenance("2026-11-09T06:00+01:00", "New\r\ndisks\n", "One\r\ntwo\tthree\rfour"));
        book = book.Update(1, new IncidentUpdate(At("2026-11-09T06:10+01:00"), "Five\r\nsix", "ann")).Book;
        var incident = Assert.Single(book.Incidents);
        Assert.Equal("New disks", incident.Title);
        Assert.Equal(["One\ntwo three\nfour", "Five\nsix"], incident.Updates.Select(u => u.Text));
        var odd = new IncidentUpdate(At("2026-11-09T06:20+01:00"), "\u0001", "ann");
        Assert.Contains("control", Assert.Throws<UserError>(() => book.End(1, odd)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Feeds_of_two_monitors_share_no_id_and_entries_keep_theirs_when_the_feed_gets_a_name()
    {
        var old = Opened(Maintenance("2026-11-09T06:00+01:00", "Disks", "New ones."));
        var before = Ids(old);
        var (a, b) = (old.NameFeed("a"), StatusIncidents.Empty.NameFeed("b"));
        Assert.Equal(before[1], Ids(a)[1]);
        Assert.Equal(a, a.NameFeed("c"));
        var later = Maintenance("2026-12-09T06:00+01:00", "Cables", "New ones.");
        Assert.Empty(Ids(a.Open(later, later.From).Book).Intersect(Ids(b.Open(later, later.From).Book)));
    }

    private static Past Down(long fromMs, long toMs)
    {
        var outage = new ServiceSpell { State = ServiceState.Down, FromMs = fromMs, ToMs = toMs };
        return NoPast.Add("Website", new ServicePast { SinceMs = 1, Spells = { outage } });
    }

    private static JsonElement Json(PublicState state) => JsonDocument.Parse(Client.Json.Text(PublicJson.Of(state))).RootElement;

    private static List<string> Ids(StatusIncidents book) =>
        [.. Feed(State(book, NoPast)).Descendants(AtomFeed.Atom + "id").Select(id => id.Value)];

    private static XElement Feed(PublicState state) => XDocument.Parse(Encoding.UTF8.GetString(PublicFeed.Write(state))).Root!;

    private static string Html(StatusIncidents incidents, Past past) =>
        Encoding.UTF8.GetString(PublicHtml.Write(State(incidents, past)));

    private static PublicState State(StatusIncidents incidents, Past past) =>
        new(s_page, past, incidents, At("2026-11-10T12:00+01:00"), s_berlin);

    private static StatusIncidents Opened(Incident incident) => StatusIncidents.Empty.Open(incident, incident.From).Book;

    private static Incident Maintenance(string from, string title, string text) =>
        new(0, title, [], "", At(from), At(from).AddHours(1), null, [new IncidentUpdate(At(from), text, "ann")]);

    private static DateTimeOffset At(string time) => DateTimeOffset.Parse(time, System.Globalization.CultureInfo.InvariantCulture);

    [Fact]
    public void Maintenance_that_comes_back_is_announced_if_it_has_words_for_the_public()
    {
        var now = DateTimeOffset.UnixEpoch.AddDays(1);
        long At(int hours) => now.AddHours(hours).ToUnixTimeMilliseconds();
        var book = StatusIncidents.Empty.With(
        [
            new PlannedMaintenance { Name = "secret", Why = "secret", FromMs = At(1), ToMs = At(2) },
            new PlannedMaintenance { Name = "disks", Announcement = "New disks", FromMs = At(1), ToMs = At(2) },
            new PlannedMaintenance { Name = "kernels", Announcement = "New kernels", FromMs = At(-1), ToMs = At(1) },
            new PlannedMaintenance { Name = "over", Announcement = "There is no next one" },
        ]);
        Assert.Equal(
            [("New disks", IncidentPhase.Announced), ("New kernels", IncidentPhase.Open)],
            book.Incidents.Select(i => (i.Title, i.Phase(now))));
        Assert.Equal(2, book.Incidents.DistinctBy(i => i.Id).Count());
    }
}
