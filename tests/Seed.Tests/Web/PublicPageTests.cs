using System.Net.Http.Json;
using System.Xml.Linq;
using ClusterMonitor.Seed.Web.Public;
using ClusterMonitor.Client;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>The page for everybody, over a fleet of two nodes of which one is down.</summary>
public sealed class PublicPageTests : WebTestKit
{
    public override Task InitializeAsync()
    {
        var settings = new PublicSettings(
            "Nordhafen <b>",
            [new ServiceGroup(
                "Shop",
                [
                    new PublicService("Website", new() { Nodes = "role=web", Needs = 1 }),
                    new PublicService("Orders & bills", new() { Nodes = "role=db", Needs = 1 }),
                ])]);
        return StartAsync(Sys.ActorOf(Props.Create(() => new Door())), settings);
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        Assert.Empty(WarningsOfPublicPage);
    }

    [Fact]
    public async Task Everybody_reads_how_services_do_and_nobody_learns_of_machines()
    {
        var html = await UntilAsync(
            "status", text => text.Contains("Orders &amp; bills is down. All else works", StringComparison.Ordinal));
        var json = await Http.GetStringAsync(At("status.json"));
        var feed = await Http.GetStringAsync(At("status.atom"));
        Assert.All([html, json, feed], text => Assert.DoesNotContain("secret", text, StringComparison.OrdinalIgnoreCase));
        Assert.DoesNotContain("<b>", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<script", html, StringComparison.Ordinal);
        var services = JsonDocument.Parse(json).RootElement.GetProperty("groups")[0].GetProperty("services");
        Assert.Equal(["works", "down"], services.EnumerateArray().Select(s => s.GetProperty("state").GetString()));
    }

    [Fact]
    public async Task An_incident_is_opened_updated_and_ended()
    {
        // As the verb does it, in another program.
        var verb = StatusIncidents.In(Folder);
        var now = DateTimeOffset.UtcNow;
        var opened = verb.Update(book => book.Open(
            new(0, "Orders take long", ["Orders & bills"], "", now, null, null, [new(now, "We look <i>into</i> it.", "ann")]), now));
        var html = await UntilAsync("status", text => text.Contains("We look &lt;i&gt;into&lt;/i&gt; it.", StringComparison.Ordinal));
        Assert.DoesNotContain("ann", html, StringComparison.Ordinal);

        verb.Update(book => book.End(opened.Id, new IncidentUpdate(now, "A disk was full.", "ann")));
        await UntilAsync("status.json", text => text.Contains("\"over\"", StringComparison.Ordinal));
        var entry = XDocument.Parse(await Http.GetStringAsync(At("status.atom"))).Root!.Element(AtomFeed.Atom + "entry");
        Assert.Contains("A disk was full.", entry!.Element(AtomFeed.Atom + "content")!.Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Operators_open_update_and_end_an_incident_by_the_api()
    {
        SignIn(isOperator: true);
        Assert.Equal("open", await ActAsync("", new { title = "Slow", text = "We look into it." }));
        Assert.Equal("open", await ActAsync("/1/update", new { text = "A disk is full." }));
        Assert.Equal("over", await ActAsync("/1/end", new { text = "It is over." }));
        await UntilAsync("status.json", text => text.Contains("It is over.", StringComparison.Ordinal));
        foreach (var (path, body) in new (string, object)[]
        {
            ("/1/update", new { text = "It ended already." }), ("/77/end", new { text = "" }), ("/1/end", new { text = 5 }),
        })
        {
            using var refused = await Http.PostAsJsonAsync(At("api/v1/incidents" + path), body);
            Assert.Equal(HttpStatusCode.BadRequest, refused.StatusCode);
            Assert.NotEmpty((await refused.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        }

        async Task<string?> ActAsync(string path, object body)
        {
            using var answer = await Http.PostAsJsonAsync(At("api/v1/incidents" + path), body);
            return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("state").GetString();
        }
    }

    [Fact]
    public async Task An_incident_that_was_opened_from_an_alert_is_over_with_it()
    {
        SignIn(isOperator: true);
        using var wrong = await Http.PostAsJsonAsync(
            At("api/v1/incidents"), new { title = "Slow", text = "We look into it.", services = new[] { "Mail" } });
        Assert.Equal(HttpStatusCode.BadRequest, wrong.StatusCode);
        using var opened = await Http.PostAsJsonAsync(
            At("api/v1/incidents"), new { title = "Slow", text = "We look into it.", services = new[] { "Website" }, alert = "a1" });
        Assert.Equal(HttpStatusCode.OK, opened.StatusCode);
        await UntilAsync("status.json", text => text.Contains("It is over.", StringComparison.Ordinal));
    }

    /// <summary>The page looks every two seconds.</summary>
    private async Task<string> UntilAsync(string path, Func<string, bool> holds)
    {
        var text = "";
        await AwaitConditionAsync(
            async () => holds(text = await Http.GetStringAsync(At(path))), TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));
        return text;
    }

    private sealed class Door : ReceiveActor
    {
        public Door()
        {
            var nodes = new[] { Machine("secret-web", "web", AvailabilityUp), Machine("secret-db", "db", AvailabilityDown) };
            Receive<ServicesQuery>(query => Sender.Tell(Past(query, DateTimeOffset.UtcNow, nodes)));
            Receive<MaintenanceQuery>(_ => Sender.Tell(new PlannedMaintenances()));
            Receive<EventsQuery>(_ => Sender.Tell(new EventsAnswer()));
            Receive<AlertsQuery>(
                q => Sender.Tell(new AlertsAnswer { Alerts = { new AlertInfo { Id = q.Id, State = AlertState.Resolved } } }));
        }
    }
}
