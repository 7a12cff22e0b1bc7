using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.StatusPage;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Routing;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>Enumerates the mapped endpoints, so that a new endpoint is covered automatically.</summary>
public sealed partial class EndpointAuthorizationTests : WebTestKit
{
    private IEnumerable<RouteEndpoint> ProtectedRoutes => Server!.Routes.Where(r => r.Metadata.GetMetadata<IAllowAnonymous>() is null);

    public override Task InitializeAsync() => StartAsync(
        Sys.ActorOf(Props.Create(() => new FakeApiRouter())),
        new StatusPageSettings("Status", [new("Shop", [new StatusComponent("Orders", new() { Nodes = "role=web" })])]));

    [Fact]
    public void Every_endpoint_is_anonymous_or_requires_a_permission()
    {
        Assert.NotEmpty(ProtectedRoutes);
        Assert.All(ProtectedRoutes, route => Assert.True(
            route.Metadata.GetOrderedMetadata<AuthorizationPolicy>().SelectMany(p => p.Requirements).OfType<PermissionRequirement>().Any(),
            $"{route.RoutePattern.RawText} does not call RequirePermission"));
    }

    [Fact]
    public void Only_static_files_status_pages_and_the_listed_endpoints_are_anonymous() => Assert.Equal(
        [
            "/api/push/{token}/{signal?}", "/ping/{token}/{signal?}", "/ready", "/signin", "/signin-oidc", "/signin-sso", "/signout",
            "/signout-oidc", "/wall", "/wall/data", "/{token:length(36):guid}/{signal?}",
        ],
        Server!.Routes
            .Where(route => route.Metadata.GetMetadata<IAllowAnonymous>() is not null)
            .Select(route => route.RoutePattern.RawText!)
            .Where(pattern => !PublicContentRegex().IsMatch(pattern))
            .Distinct()
            .Order(StringComparer.Ordinal));

    [Fact]
    public async Task Every_protected_endpoint_requires_authentication() =>
        Assert.Empty(await GetAdmittedRoutesAsync(HttpStatusCode.Unauthorized));

    [Theory]
    [InlineData("jobs", "POST /api/v1/jobs/{name}")]
    [InlineData("events", "POST /api/v1/events")]
    [InlineData(
        "metrics", "GET /metrics", "GET /api/v1/nodes", "GET /api/v1/nodes/{name}", "GET /api/v1/nodes/{name}/history", "GET /api/v1/top")]
    public async Task A_token_is_limited_to_its_purpose(string purpose, params string[] expected)
    {
        SignIn(Role.Admin, purpose: purpose);
        var admitted = await GetAdmittedRoutesAsync(HttpStatusCode.Forbidden);
        Assert.Equal(purpose == "metrics", admitted.RemoveAll(IsPrometheusRoute) > 0);
        Assert.Equal(expected.Concat(["GET /api/v1/me", "GET /api/v1/openapi.json"]).Order(StringComparer.Ordinal), admitted);
    }

    [Fact]
    public async Task A_viewer_can_change_only_the_own_account_and_is_rejected_before_the_body_is_parsed()
    {
        SignIn(Role.Viewer);
        var admitted = await GetAdmittedRoutesAsync(HttpStatusCode.Forbidden);
        Assert.Equal(
            ["POST /account", "POST /api/v1/me/password", "POST /api/v1/sessions/{id}/end"],
            admitted.Where(route => !route.StartsWith("GET ", StringComparison.Ordinal) && !IsPrometheusRoute(route)));
        Assert.DoesNotContain(admitted, route => route.Contains("/actions", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_denial_is_audited()
    {
        SignIn(Role.Operator, purpose: "jobs");
        using var response = await Http.GetAsync(GetUrl("/api/v1/alerts"));
        await AwaitAssertAsync(
            () => Assert.Contains(
                AuditStore.Query(new AuditQuery { ToMs = long.MaxValue }, includeAdminOnly: true).Entries,
                entry => entry is { User: "ann", Target: "GET /api/v1/alerts", Outcome: AuditOutcome.Denied }),
            TimeSpan.FromSeconds(20));
    }

    /// <summary>The Prometheus API is read-only, but accepts POST for long queries.</summary>
    private static bool IsPrometheusRoute(string route) => route.Contains(" /prometheus/", StringComparison.Ordinal);

    [GeneratedRegex(@"^/status(-embed)?(/\{page\})?(\.json|\.atom)?$|\.(js|css|svg)$")]
    private static partial Regex PublicContentRegex();

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex ParameterRegex();

    /// <summary>Requests every protected route, with a malformed body if it takes one, and returns those that were not rejected.</summary>
    private async Task<List<string>> GetAdmittedRoutesAsync(HttpStatusCode rejection)
    {
        List<string> admitted = [];
        foreach (var route in ProtectedRoutes)
        {
            // CONNECT opens a WebSocket over HTTP/2 and shares its endpoint with GET.
            foreach (var method in route.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods.Where(m => m != "CONNECT"))
            {
                var pattern = route.RoutePattern.RawText!;
                using var request = new HttpRequestMessage(HttpMethod.Parse(method), GetUrl(ParameterRegex().Replace(pattern, "1")))
                {
                    Content = method == "GET" ? null : new StringContent("{"),
                };
                using var response = await Http.SendAsync(request);
                admitted.AddRange(response.StatusCode == rejection ? [] : [$"{method} {pattern}"]);
            }
        }

        return [.. admitted.Order(StringComparer.Ordinal)];
    }
}
