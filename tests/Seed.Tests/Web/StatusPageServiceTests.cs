using System.Net.Http.Json;
using System.Xml.Linq;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests the status page against two nodes, one of which is down.</summary>
[Slow]
public sealed class StatusPageServiceTests : WebTestKit
{
    public override Task InitializeAsync()
    {
        var settings = new StatusPageSettings(
            "Nordhafen <b>",
            [new ComponentGroup(
                "Shop",
                [
                    new StatusComponent("Website", new() { Nodes = "role=web", MinUp = 1 }),
                    new StatusComponent("Orders & bills", new() { Nodes = "role=db", MinUp = 1 }),
                ])]);
        return StartAsync(Sys.ActorOf(Props.Create(() => new FakeRouter())), settings);
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        Assert.Empty(StatusPageWarnings);
    }

    [Fact]
    public async Task Shows_component_states_anonymously_without_exposing_node_details()
    {
        var html = await WaitForContentAsync(
            "status", text => text.Contains("Orders &amp; bills is down. All other systems operational", StringComparison.Ordinal));
        var json = await Http.GetStringAsync(GetUrl("status.json"));
        var feed = await Http.GetStringAsync(GetUrl("status.atom"));
        Assert.All([html, json, feed], text => Assert.DoesNotContain("secret", text, StringComparison.OrdinalIgnoreCase));
        Assert.DoesNotContain("<b>", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<script", html, StringComparison.Ordinal);
        var services = JsonDocument.Parse(json).RootElement.GetProperty("groups")[0].GetProperty("services");
        Assert.Equal(["works", "down"], services.EnumerateArray().Select(s => s.GetProperty("state").GetString()));
    }

    [Theory]
    [InlineData("status")]
    [InlineData("status-embed")]
    public async Task An_open_page_reloads_every_minute_and_keeps_its_theme(string path)
    {
        using var response = await Http.GetAsync(GetUrl(path + "?theme=dark"));
        Assert.Equal(["60"], response.Headers.GetValues("Refresh"));
        Assert.Contains("data-theme=\"dark\"", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nodes=role%3Dweb", """{"state":"works","warning":null}""")]
    [InlineData("nodes=secret&min-up=2", """{"state":"limited","warning":null}""")]
    [InlineData("check=shop", """{"state":"unknown","warning":"check \"shop\" not found"}""")]
    [InlineData("check=shop&node=db", """{"error":"specify exactly one of check, node and nodes"}""")]
    [InlineData("nodes=web&min-up=0", """{"error":"min-up must be a positive integer"}""")]
    public async Task Previews_a_component(string query, string expected)
    {
        SignIn();
        using var response = await Http.GetAsync(GetUrl("api/v1/status-pages/preview?" + query));
        Assert.Equal(expected, await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Shows_an_incident_opened_and_resolved_through_the_store()
    {
        var store = Incidents!;
        var now = DateTimeOffset.UtcNow;
        var opened = store.Update("ann", incidents => incidents.Open(
            new(0, "Orders are slow", ["Orders & bills"], "", now, null, null, [new(now, "We are <i>investigating</i>.", "ann")]), now));
        var html = await WaitForContentAsync(
            "status", text => text.Contains("We are &lt;i&gt;investigating&lt;/i&gt;.", StringComparison.Ordinal));
        Assert.DoesNotContain("ann", html, StringComparison.Ordinal);
        Assert.Contains("dir=\"auto\">Orders are slow", html, StringComparison.Ordinal);
        Assert.Contains("dir=\"auto\">We are", html, StringComparison.Ordinal);

        store.Update("ann", incidents => incidents.Resolve(opened.Id, new IncidentUpdate(now, "A disk was full.", "ann")));
        await WaitForContentAsync("status.json", text => text.Contains("\"over\"", StringComparison.Ordinal));
        var entry = XDocument.Parse(await Http.GetStringAsync(GetUrl("status.atom"))).Root!.Element(AtomFeedWriter.AtomNamespace + "entry");
        Assert.Contains("A disk was full.", entry!.Element(AtomFeedWriter.AtomNamespace + "content")!.Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Operators_can_open_update_and_resolve_an_incident_through_the_API()
    {
        SignIn(isOperator: true);
        Assert.Equal("open", await PostIncidentAsync("", new { title = "Slow", text = "We are investigating." }));
        Assert.Equal("open", await PostIncidentAsync("/1/update", new { text = "A disk is full." }));
        Assert.Equal("over", await PostIncidentAsync("/1/end", new { text = "This incident has been resolved." }));
        await WaitForContentAsync("status.json", text => text.Contains("This incident has been resolved.", StringComparison.Ordinal));
        foreach (var (path, body) in new (string, object)[]
        {
            ("/1/update", new { text = "Update after resolution." }), ("/77/end", new { text = "" }), ("/1/end", new { text = 5 }),
        })
        {
            using var rejected = await Http.PostAsJsonAsync(GetUrl("api/v1/incidents" + path), body);
            Assert.Equal(HttpStatusCode.BadRequest, rejected.StatusCode);
            Assert.NotEmpty((await rejected.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        }

        async Task<string?> PostIncidentAsync(string path, object body)
        {
            using var response = await Http.PostAsJsonAsync(GetUrl("api/v1/incidents" + path), body);
            return (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("state").GetString();
        }
    }

    [Fact]
    public async Task Incident_changes_require_the_operate_permission_and_are_audited()
    {
        SignIn(Role.Operator, purpose: "jobs");
        await PostAsync("", HttpStatusCode.Forbidden);
        Assert.Empty(Incidents!.Current.Incidents);

        SignIn(Role.Operator);
        await PostAsync("", HttpStatusCode.OK);
        await PostAsync("/1/update", HttpStatusCode.OK);

        SignIn(Role.Operator, purpose: "jobs");
        await PostAsync("/1/end", HttpStatusCode.Forbidden);
        using var list = await Http.GetAsync(GetUrl("api/v1/incidents"));
        Assert.Equal(HttpStatusCode.Forbidden, list.StatusCode);

        SignIn(Role.Operator);
        await PostAsync("/1/end", HttpStatusCode.OK);

        var entries = AuditStore.Query(new AuditQuery { ToMs = long.MaxValue }, includeAdminOnly: false).Entries;
        Assert.Equal(
            [
                "incident.create Slow Succeeded",
                "incident.resolve 1 Succeeded",
                "incident.update 1 Succeeded",
                "request.send GET /api/v1/incidents Denied",
                "request.send POST /api/v1/incidents Denied",
                "request.send POST /api/v1/incidents/1/end Denied",
            ],
            entries.Select(e => $"{e.Action} {e.Target} {e.Outcome}").Order(StringComparer.Ordinal));

        async Task PostAsync(string path, HttpStatusCode expected)
        {
            object body = path.Length == 0 ? new { title = "Slow", text = "A disk." } : new { text = "A disk." };
            using var response = await Http.PostAsJsonAsync(GetUrl("api/v1/incidents" + path), body);
            Assert.Equal(expected, response.StatusCode);
        }
    }

    [Theory]
    [InlineData("now", "9999999d", "\"for\" must be a duration of at most 36500d, such as 30m or 2h")]
    [InlineData("now", "30", "\"for\" must include a unit, such as 30s, 30m or 30h")]
    [InlineData(
        "3h", "2h", "\"from\" must include a date, such as 2030-01-15T22:00, because a time without a date refers to the past")]
    [InlineData("9999-12-31T23:00Z", "2h", "\"from\" must be a time in the years 1970 to 9000")]
    public async Task Rejects_maintenance_that_is_out_of_range(string from, string duration, string expected)
    {
        SignIn(isOperator: true);
        using var response = await Http.PostAsJsonAsync(
            GetUrl("api/v1/incidents"), new { title = "Disks", text = "New ones.", from, @for = duration });
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal(expected, (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString());
    }

    [Fact]
    public async Task An_incident_linked_to_an_alert_ends_when_the_alert_resolves()
    {
        SignIn(isOperator: true);
        using var invalid = await Http.PostAsJsonAsync(
            GetUrl("api/v1/incidents"), new { title = "Slow", text = "We are investigating.", services = new[] { "Mail" } });
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
        using var opened = await Http.PostAsJsonAsync(
            GetUrl("api/v1/incidents"),
            new { title = "Slow", text = "We are investigating.", services = new[] { "Website" }, alert = "a1" });
        Assert.Equal(HttpStatusCode.OK, opened.StatusCode);
        await WaitForContentAsync("status.json", text => text.Contains("This incident has been resolved.", StringComparison.Ordinal));
    }

    /// <summary>Polls until the response matches, because the status page refreshes only every two seconds.</summary>
    private async Task<string> WaitForContentAsync(string path, Func<string, bool> predicate)
    {
        var text = "";
        await AwaitConditionAsync(
            async () => predicate(text = await Http.GetStringAsync(GetUrl(path))),
            TimeSpan.FromSeconds(30),
            TimeSpan.FromMilliseconds(100));
        return text;
    }

    private sealed class FakeRouter : ReceiveActor
    {
        public FakeRouter()
        {
            var nodes = new[] { CreateNode("secret-web", "web", AvailabilityUp), CreateNode("secret-db", "db", AvailabilityDown) };
            Receive<ComponentsQuery>(query => Sender.Tell(CreateComponentHistory(query, DateTimeOffset.UtcNow, nodes)));
            Receive<MaintenanceQuery>(_ => Sender.Tell(new PlannedMaintenances()));
            Receive<EventsQuery>(_ => Sender.Tell(new EventsResponse()));
            Receive<AlertsQuery>(
                q => Sender.Tell(new AlertsResponse { Alerts = { new AlertInfo { Id = q.Id, State = AlertState.Resolved } } }));
        }
    }
}
