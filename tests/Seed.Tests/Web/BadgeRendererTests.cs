using System.Xml.Linq;
using ClusterMonitor.Seed.Web.StatusPage;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests badges and the embeddable status page against two nodes, one of which is down.</summary>
public sealed class BadgeRendererTests : WebTestKit
{
    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    public override Task InitializeAsync()
    {
        var settings = new StatusPageSettings(
            "Nordhafen <b>",
            [new ComponentGroup(
                "Shop",
                [
                    new StatusComponent("Website", new() { Nodes = "role=web", MinUp = 1 }),
                    new StatusComponent("Orders & \"bills\" \u0001数", new() { Node = "secret-db", MinUp = 1 }),
                    new StatusComponent("Later", new() { Node = "secret-d", MinUp = 1 }),
                ])]);
        return StartAsync(Sys.ActorOf(Props.Create(() => new FakeRouter())), settings, new Uri("https://status.example:8443/monitor/"));
    }

    [Theory]
    [InlineData("", "Nordhafen <b>", "1 of 3 down")]
    [InlineData("?service=Website", "Website", "operational")]
    [InlineData("?service=Orders%20%26%20%22bills%22%20%01%E6%95%B0", "Orders & \"bills\" \uFFFD数", "down")]
    [InlineData("?service=Later", "Later", "no data")]
    [InlineData("?service=Later&availability=7d", "Later", "no data")]
    [InlineData("?service=Website&availability=30d", "Website", "100% over 30 days")]
    public async Task A_badge_shows_the_name_and_the_requested_status_or_availability(string query, string name, string text)
    {
        await AwaitConditionAsync(
            async () => (await Http.GetStringAsync(GetUrl("monitor/status.svg"))).Contains("1 of 3 down", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30),
            TimeSpan.FromMilliseconds(100));
        foreach (var path in new[] { "monitor/status.svg", "status.svg" })
        {
            using var response = await Http.GetAsync(GetUrl(path + query));
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            Assert.Equal("image/svg+xml", response.Content.Headers.ContentType!.MediaType);
            Assert.Equal("public, max-age=10", response.Headers.CacheControl!.ToString());
            var svg = XDocument.Parse(await response.Content.ReadAsStringAsync());
            Assert.Equal([name, text], svg.Descendants(Svg + "text").Select(t => t.Value));
            Assert.Equal($"{name}: {text}", svg.Root!.Attribute("aria-label")!.Value);
        }
    }

    [Theory]
    [InlineData("status.svg?component=secret-db", HttpStatusCode.NotFound, "status page component \\\"secret-db\\\" not found")]
    [InlineData("status.svg?service=secret-db", HttpStatusCode.NotFound, "status page component \\\"secret-db\\\" not found")]
    [InlineData("status.svg?availability=1y", HttpStatusCode.BadRequest, "7d, 30d, 90d")]
    [InlineData("status-embed?theme=%22%3E%3Cb%3E", HttpStatusCode.BadRequest, "light or dark")]
    public async Task An_invalid_query_is_rejected_with_a_helpful_error(string path, HttpStatusCode status, string remedy)
    {
        using var response = await Http.GetAsync(GetUrl(path));
        Assert.Equal(status, response.StatusCode);
        Assert.Contains(remedy, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_embedded_status_allows_framing_and_it_exposes_no_node_names()
    {
        await AwaitConditionAsync(
            async () => (await Http.GetStringAsync(GetUrl("status-embed?theme=dark"))).Contains(" is down", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30),
            TimeSpan.FromMilliseconds(100));
        using var embedded = await Http.GetAsync(GetUrl("status-embed?theme=dark"));
        using var page = await Http.GetAsync(GetUrl("status"));
        Assert.Contains("frame-ancestors *;", embedded.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Assert.Contains("frame-ancestors 'none';", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        var html = await embedded.Content.ReadAsStringAsync();
        Assert.Contains("data-theme=\"dark\"", html, StringComparison.Ordinal);
        Assert.Contains("Orders &amp; &quot;bills&quot;", html, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", html, StringComparison.OrdinalIgnoreCase);
    }

    private sealed class FakeRouter : ReceiveActor
    {
        public FakeRouter()
        {
            var nodes = new[] { CreateNode("secret-web", "web", AvailabilityUp), CreateNode("secret-db", "db", AvailabilityDown) };
            Receive<ComponentsQuery>(query => Sender.Tell(CreateComponentHistory(query, DateTimeOffset.UtcNow, nodes)));
            Receive<EventsQuery>(_ => Sender.Tell(new EventsResponse()));
            Receive<MaintenanceQuery>(_ => Sender.Tell(new PlannedMaintenances()));
        }
    }
}
