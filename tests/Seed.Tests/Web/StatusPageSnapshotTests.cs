using System.Xml.Linq;
using ClusterMonitor.Client.Dtos;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.ControlPlane.SharedConfig;
using ClusterMonitor.Seed.Web.StatusPage;
using Past = System.Collections.Immutable.ImmutableDictionary<string, ClusterMonitor.Messages.ComponentHistory>;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the HTML, JSON and Atom renderings of a status page snapshot.</summary>
public sealed class StatusPageSnapshotTests
{
    private static readonly TimeZoneInfo Berlin = TestTimeZones.Find("Europe/Berlin");
    private static readonly StatusComponent Website = new("Website", new() { Nodes = "role=web", MinUp = 1 });
    private static readonly Past EmptyHistory = Past.Empty;
    private static readonly StatusPageSettings Settings = new("Nordhafen", [new("Shop", [Website])]);

    [Fact]
    public void Dates_and_times_use_the_UTC_offset_in_effect_at_that_time()
    {
        var outage = At("2026-10-20T00:10+02:00").ToUnixTimeMilliseconds();
        var history = CreateOutageHistory(outage, outage + 1_800_000);
        var html = RenderHtml(OpenIncident(CreateMaintenance("2027-03-30T06:00+02:00", "New disks", "The shop stays open.")), history);
        Assert.Contains("class=\"crit\" title=\"20 Oct: down for 30 min\"", html, StringComparison.Ordinal);
        Assert.Matches(@"(?s)<h3 dir=""auto"">New disks</h3>.*>30 Mar 2027 06:00</time>, for 1 h<", html);
        Assert.Equal(90, html.Split("<i class=").Length - 1);
    }

    [Fact]
    public void A_component_that_was_never_monitored_shows_no_outage_free_days()
    {
        var history = EmptyHistory.Add(
            "Website", ComponentUptimeCalculator.CreateUnknownHistory(At("2026-11-10T11:59+01:00").ToUnixTimeMilliseconds()));
        Assert.DoesNotContain("no outage", RenderHtml(IncidentsDocument.Empty, history), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "<i class=\"\" title=\"20 Oct: no outages, no data for 1 h\">")]
    [InlineData(13, "<i class=\"off\" title=\"20 Oct: no outages, no data for 13 h\">")]
    [InlineData(24, "<i class=\"off\" title=\"20 Oct: no data\">")]
    public void Time_without_data_is_shown_as_no_data(int hours, string expected)
    {
        var startMs = At("2026-10-20T00:00+02:00").ToUnixTimeMilliseconds();
        var history = CreateOutageHistory(startMs, startMs + (hours * 3_600_000L));
        history["Website"].Periods[0].State = ComponentState.Unknown;
        Assert.Contains(expected, RenderHtml(IncidentsDocument.Empty, history), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data:image/png;base64,", 32 * 1024, true)]
    [InlineData("data:image/svg+xml;base64,", 1, true)]
    [InlineData("data:image/png;base64,", (32 * 1024) + 1, false)]
    [InlineData("data:image/png;base64,", 0, false)]
    [InlineData("data:image/png;base64,A", 3, false)]
    [InlineData("data:image/png;base64,\">", 3, false)]
    [InlineData("data:text/html;base64,", 3, false)]
    [InlineData("https://shop.example/", 3, false)]
    public void A_logo_must_be_a_small_image_and_is_embedded_in_the_page(string prefix, int size, bool isValid)
    {
        var logo = prefix + Convert.ToBase64String(new byte[size]);
        var body = HoconBuilder.CreateObject(("logo", HoconBuilder.CreateString(logo)));
        StatusPageSettings Parse() => StatusPageSettings.Parse(new SharedEntry("shop", body, [], IsLocal: false))!;
        if (isValid)
        {
            var html = StatusPageRenderer.Render(CreateState(IncidentsDocument.Empty, EmptyHistory) with { Settings = Parse() }, "");
            Assert.Contains($"<img class=\"logo\" src=\"{logo}\"", Encoding.UTF8.GetString(html), StringComparison.Ordinal);
        }
        else
        {
            Assert.Contains("logo must be", Assert.Throws<HoconException>(Parse).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_one_second_outage_is_not_rounded_up_to_100_percent_availability()
    {
        var outage = At("2026-10-20T00:10+02:00").ToUnixTimeMilliseconds();
        var history = CreateOutageHistory(outage, outage + 1_000);
        Assert.Contains(">99.99% uptime<", RenderHtml(IncidentsDocument.Empty, history), StringComparison.Ordinal);
        var service = RenderJson(CreateState(IncidentsDocument.Empty, history)).GetProperty("groups")[0].GetProperty("services")[0];
        Assert.Equal(0.999999, service.GetProperty("availability_90d").GetDouble());
    }

    [Theory]
    [InlineData("\uffff")]
    [InlineData("\ufffe\ud800")]
    [InlineData("\u0001")]
    public void Characters_that_are_invalid_in_XML_do_not_break_rendering(string character)
    {
        // Incidents stored by an earlier release can contain any character.
        var invalid = CreateMaintenance("2026-11-09T06:00+01:00", "Disks " + character, "Text " + character);
        var state = CreateState(IncidentsDocument.Empty with { Incidents = [invalid] }, EmptyHistory);
        Assert.Contains("Disks", Encoding.UTF8.GetString(StatusPageRenderer.Render(state, "")), StringComparison.Ordinal);
        Assert.StartsWith(
            "Disks", RenderJson(state).GetProperty("incidents")[0].GetProperty("title").GetString(), StringComparison.Ordinal);
        Assert.Equal(
            "Disks \ufffd",
            RenderFeed(state).Element(AtomFeedWriter.AtomNamespace + "entry")!.Element(AtomFeedWriter.AtomNamespace + "title")!.Value[..7]);
    }

    [Fact]
    public void Maintenance_ended_before_its_start_is_shown_as_canceled()
    {
        var (store, _) = OpenIncident(CreateMaintenance("2026-11-12T06:00+01:00", "New disks", "The shop stays open."))
            .Resolve(1, new IncidentUpdate(At("2026-11-09T06:00+01:00"), "", "ann"));
        Assert.Contains(">Maintenance canceled<", RenderHtml(store, EmptyHistory), StringComparison.Ordinal);
        var json = Assert.Single(StatusPageMapper.ToDto(CreateState(store, EmptyHistory)).Incidents);
        Assert.Equal(("canceled", At("2026-11-12T06:00+01:00"), At("2026-11-12T07:00+01:00")), (json.State, json.From, json.To));
    }

    [Fact]
    public void A_future_incident_is_announced_with_its_start_and_is_not_called_maintenance()
    {
        var store = OpenIncident(
            new Incident(0, "Title", [], "", At("2030-01-01T00:00+01:00"), null, null, [new(At("2026-11-09T08:00Z"), "Posted.", "ann")]));

        var html = RenderHtml(store, EmptyHistory);

        Assert.Matches("(?s)<h2>Announcements</h2>.*>1 Jan 2030 00:00<", html);
        Assert.DoesNotContain("Scheduled maintenance", html, StringComparison.Ordinal);
        Assert.Contains("Start: 2029-12-31 23:00 UTC.", RenderFeed(CreateState(store, EmptyHistory)).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("22:00", 16, 1, true)]
    [InlineData("22:00", 16, 24, true)]
    [InlineData("2h", 2, 1, true)]
    [InlineData("2h", 2, 3, false)]
    [InlineData("now", 0, 1, false)]
    [InlineData("22:00", 16, 0, false)]
    [InlineData("2026-11-09 22:00", 16, 1, false)]
    public void Maintenance_that_is_not_current_requires_a_date(string from, int hoursAgo, int hours, bool isRejected)
    {
        var now = At("2026-11-10T14:00Z");
        var error = IncidentTimes.GetMissingDateError(from, now.AddHours(-hoursAgo), TimeSpan.FromHours(hours), now);
        Assert.Equal(isRejected, error is not null);
    }

    [Fact]
    public void Normalizes_line_endings_and_tabs_and_rejects_other_control_characters()
    {
        var store = OpenIncident(CreateMaintenance("2026-11-09T06:00+01:00", "New\r\ndisks\n", "One\r\ntwo\tthree\rfour"));
        store = store.AddUpdate(1, new IncidentUpdate(At("2026-11-09T06:10+01:00"), "Five\r\nsix", "ann")).Document;
        var incident = Assert.Single(store.Incidents);
        Assert.Equal("New disks", incident.Title);
        Assert.Equal(["One\ntwo three\nfour", "Five\nsix"], incident.Updates.Select(u => u.Text));
        var invalid = new IncidentUpdate(At("2026-11-09T06:20+01:00"), "\u0001", "ann");
        Assert.Contains("control", Assert.Throws<UserError>(() => store.Resolve(1, invalid)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Feed_IDs_are_unique_per_cluster_and_entry_IDs_survive_naming_the_feed()
    {
        var unnamed = OpenIncident(CreateMaintenance("2026-11-09T06:00+01:00", "Disks", "New ones."));
        var before = GetFeedIds(unnamed);
        var (a, b) = (unnamed.EnsureFeedId("a"), IncidentsDocument.Empty.EnsureFeedId("b"));
        Assert.Equal(before[1], GetFeedIds(a)[1]);
        Assert.Equal(a, a.EnsureFeedId("c"));
        var later = CreateMaintenance("2026-12-09T06:00+01:00", "Cables", "New ones.");
        Assert.Empty(GetFeedIds(a.Open(later, later.From).Document).Intersect(GetFeedIds(b.Open(later, later.From).Document)));
    }

    private static Past CreateOutageHistory(long fromMs, long toMs)
    {
        var outage = new ComponentPeriod { State = ComponentState.Down, FromMs = fromMs, ToMs = toMs };
        return EmptyHistory.Add("Website", new ComponentHistory { SinceMs = 1, Periods = { outage } });
    }

    [Theory]
    [InlineData(null, null, "2026-11-09T08:00:00Z", "2026-11-09 08:00 UTC: Posted.")]
    [InlineData(null, "10T09", "2026-11-10T09:00:00Z", "2026-11-10 09:00 UTC: Resolved.")]
    [InlineData("11T06", null, "2026-11-09T08:00:00Z", "2026-11-09 08:00 UTC: Posted.")]
    [InlineData("11T06", "09T12", "2026-11-09T12:00:00Z", "2026-11-09 12:00 UTC: Maintenance canceled.")]
    [InlineData("10T07", null, "2026-11-10T07:00:00Z", "2026-11-10 07:00 UTC: Maintenance completed.")]
    public void A_feed_entry_gives_the_window_and_changes_when_it_ends(string? until, string? ended, string updated, string firstLine)
    {
        var incident = new Incident(
            0, "Title", [], "", At("2026-11-10T06:00Z"), Parse(until), Parse(ended), [new(At("2026-11-09T08:00Z"), "Posted.", "ann")]);

        var feed = RenderFeed(CreateState(OpenIncident(incident), EmptyHistory));

        var lines = feed.Descendants(AtomFeedWriter.AtomNamespace + "content").Single().Value.Split("\n\n");
        Assert.Equal([updated, updated], feed.Descendants(AtomFeedWriter.AtomNamespace + "updated").Select(element => element.Value));
        Assert.Equal(firstLine, lines[0]);
        Assert.Equal(until is not null, lines[^1] == $"Scheduled from 2026-11-10 06:00 UTC to 2026-11-{until?.Replace('T', ' ')}:00 UTC.");

        static DateTimeOffset? Parse(string? dayAndHour) => dayAndHour is null ? null : At($"2026-11-{dayAndHour}:00Z");
    }

    [Theory]
    [InlineData(true, false, "All monitored systems operational", "operational")]
    [InlineData(true, true, "1 active incident", "incident")]
    [InlineData(false, false, "No data for Backup. All other systems operational", "1 of 2 no data")]
    [InlineData(false, true, "1 active incident", "incident")]
    public void Neither_a_paused_check_nor_missing_data_hides_an_incident(bool isPaused, bool hasIncident, string headline, string badge)
    {
        var start = At("2026-11-10T06:00Z");
        var backup = ComponentUptimeCalculator.CreateUnknownHistory(start.ToUnixTimeMilliseconds());
        backup.IsPaused = isPaused;
        var incidents = hasIncident ? OpenIncident(new Incident(0, "Title", [], "", start, null, null, [])) : IncidentsDocument.Empty;
        var state = CreateState(incidents, EmptyHistory.Add("Website", new ComponentHistory()).Add("Backup", backup)) with
        {
            Settings = new("Nordhafen", [new("Shop", [Website, new("Backup", new() { Check = "backup" })])]),
        };

        Assert.Equal((headline, badge), (state.GetHeadline().Text, state.GetShortSummary().Text));
    }

    private static JsonElement RenderJson(StatusPageSnapshot state) =>
        JsonDocument.Parse(Client.Dtos.Json.Serialize(StatusPageMapper.ToDto(state))).RootElement;

    private static List<string> GetFeedIds(IncidentsDocument store) =>
        [.. RenderFeed(CreateState(store, EmptyHistory)).Descendants(AtomFeedWriter.AtomNamespace + "id").Select(id => id.Value)];

    private static XElement RenderFeed(StatusPageSnapshot state) =>
        XDocument.Parse(Encoding.UTF8.GetString(StatusPageFeedWriter.Write(state))).Root!;

    private static string RenderHtml(IncidentsDocument incidents, Past history) =>
        Encoding.UTF8.GetString(StatusPageRenderer.Render(CreateState(incidents, history), ""));

    private static StatusPageSnapshot CreateState(IncidentsDocument incidents, Past history) =>
        new(Settings, history, incidents, At("2026-11-10T12:00+01:00"), Berlin);

    private static IncidentsDocument OpenIncident(Incident incident) => IncidentsDocument.Empty.Open(incident, incident.From).Document;

    private static Incident CreateMaintenance(string from, string title, string text) =>
        new(0, title, [], "", At(from), At(from).AddHours(1), null, [new IncidentUpdate(At(from), text, "ann")]);

    private static DateTimeOffset At(string time) => DateTimeOffset.Parse(time, System.Globalization.CultureInfo.InvariantCulture);

    [Fact]
    public void Recurring_maintenance_is_shown_only_if_it_has_an_announcement()
    {
        var now = DateTimeOffset.UnixEpoch.AddDays(1);
        long At(int hours) => now.AddHours(hours).ToUnixTimeMilliseconds();
        PlannedMaintenance[] plans =
        [
            new PlannedMaintenance { Name = "secret", Reason = "secret", FromMs = At(1), ToMs = At(2) },
            new PlannedMaintenance { Name = "disks", Announcement = "New disks", FromMs = At(1), ToMs = At(2) },
            new PlannedMaintenance { Name = "kernels", Announcement = "New kernels", FromMs = At(-1), ToMs = At(1) },
            new PlannedMaintenance { Name = "over", Announcement = "No upcoming window" },
        ];
        var store = IncidentsDocument.Empty.WithRecurringMaintenance(AnnouncedWindow.List(plans, [], [], At(0)));
        Assert.Equal(
            [("New disks", IncidentPhase.Scheduled), ("New kernels", IncidentPhase.Open)],
            store.Incidents.Select(i => (i.Title, i.GetPhase(now))));
        Assert.Equal(2, store.Incidents.DistinctBy(i => i.Id).Count());
    }
}
