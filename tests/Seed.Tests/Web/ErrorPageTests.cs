using ClusterMonitor.Seed.ControlPlane.Auth;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Tests error pages and redirects behind a proxy that may or may not strip the path <c>/monitor</c>.</summary>
public sealed class ErrorPageTests : WebTestKit
{
    private const string BrowserAccept = "text/html,application/xhtml+xml,*/*;q=0.8";

    public override Task InitializeAsync() =>
        StartAsync(Sys.ActorOf(Props.Create(() => new FailingRouter())), address: new Uri("https://intranet.example/monitor/"));

    [Theory]
    [InlineData("/missing", "./")]
    [InlineData("/monitor/missing", "./")]
    [InlineData("/missing/", "../")]
    [InlineData("/a/b/%3Cb%3E", "../../")]
    [InlineData("/monitor/a/b/c", "../../")]
    public async Task A_browser_gets_a_404_page_whose_links_lead_to_the_web_root(string path, string root)
    {
        var html = await GetAsync(path, BrowserAccept, HttpStatusCode.NotFound, "text/html");
        Assert.Contains("<h1>Page not found</h1>", html, StringComparison.Ordinal);
        Assert.Contains($"href=\"{root}look.css\"", html, StringComparison.Ordinal);
        Assert.Contains($"href=\"{root}\"", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<b>", html, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/api/v1/missing", BrowserAccept)]
    [InlineData("/monitor/api/v1/missing", BrowserAccept)]
    [InlineData("/missing", "*/*")]
    [InlineData("/missing", "text/html;q=0")]
    public async Task The_API_and_other_clients_get_JSON(string path, string accept) => Assert.StartsWith(
        "{\"error\":", await GetAsync(path, accept, HttpStatusCode.NotFound, "application/json"), StringComparison.Ordinal);

    [Fact]
    public async Task A_browser_gets_pages_for_denied_and_failed_requests()
    {
        SignIn(Role.Operator, purpose: "jobs");
        Assert.Contains(
            "Access denied", await GetAsync("/report", BrowserAccept, HttpStatusCode.Forbidden, "text/html"), StringComparison.Ordinal);
        SignIn(Role.Viewer);
        Assert.Contains(
            "Something went wrong",
            await GetAsync("/report", BrowserAccept, HttpStatusCode.InternalServerError, "text/html"),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/account/", "/account")]
    [InlineData("/monitor/account/?done=session", "/monitor/account?done=session")]
    [InlineData("/monitor/status/shop/", "/monitor/status/shop")]
    public async Task A_trailing_slash_is_redirected(string path, string expected)
    {
        using var response = await Http.GetAsync(GetUrl(path));
        Assert.Equal(HttpStatusCode.Redirect, response.StatusCode);
        Assert.Equal(GetUrl(expected), new Uri(GetUrl(path), response.Headers.Location!));
    }

    private async Task<string> GetAsync(string path, string accept, HttpStatusCode expectedStatus, string expectedType)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, GetUrl(path));
        request.Headers.Add("Accept", accept);
        using var response = await Http.SendAsync(request);
        Assert.Equal((expectedStatus, expectedType), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Responds with the wrong message type, which is an internal error.</summary>
    private sealed class FailingRouter : ReceiveActor
    {
        public FailingRouter() => ReceiveAny(_ => Sender.Tell(new EventsResponse()));
    }
}
