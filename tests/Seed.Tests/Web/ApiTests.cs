using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterMonitor.Seed.ControlPlane.Audit;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Tests.ControlPlane.Auth;
using ClusterMonitor.Seed.Web;
using ClusterMonitor.Seed.Web.Endpoints;
using ClusterMonitor.Seed.Web.StatusPage;
using Json.Schema;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>
/// Requests every route in the OpenAPI document over HTTP, against a fake seed that returns both fully populated and minimal items.
/// </summary>
public sealed partial class ApiTests() : WebTestKit(new ManualTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(FakeApiRouter.NowMs)))
{
    private const string AdminSession = "admin-session";

    private string _otherSessionId = "";

    public override async Task InitializeAsync()
    {
        var statusPage = new StatusPageSettings("Nordhafen", [new("Shop", [new StatusComponent("Orders", new() { Nodes = "role=web" })])]);
        await StartAsync(Sys.ActorOf(Props.Create(() => new FakeApiRouter())), statusPage, new Uri("http://localhost/monitor"));
        SignIn(isOperator: true);
        Users.AddSession(Users.AddUser("root", Role.Admin), AdminSession);
        _otherSessionId = Users.AddSession(Users.AddUser("bob", Role.Viewer), "other-session").Id;
        var entry = new AuditEvent("alert.acknowledge", "a17", "the disk is being replaced") { Node = "db-2" }
            .ToEntry("ann", "session", DateTimeOffset.FromUnixTimeMilliseconds(FakeApiRouter.NowMs));
        entry.Id = "019b336f5a3b7c1e8d2f4a6b8c0d1e2f";
        AuditStore.Append([entry]);
    }

    [Fact]
    public async Task Audit_pages_keep_their_filters()
    {
        var now = DateTimeOffset.FromUnixTimeMilliseconds(FakeApiRouter.NowMs);
        AuditStore.Append([.. Enumerable.Range(1, 6).Select(i =>
            new AuditEvent("node.remove", $"web-{i}").ToEntry(i % 2 == 0 ? "b&b" : "ann", "token", now.AddMinutes(i - 10)))]);

        var pages = new List<string>();
        for (var link = "audit?user=b%26b&action=node&outcome=succeeded&limit=2"; link is not null;)
        {
            using var response = await Http.GetAsync(GetUrl($"/api/v1/{link}"));
            var entries = await response.Content.ReadFromJsonAsync<JsonElement>();
            pages.Add(string.Join(' ', entries.EnumerateArray().Select(e => e.GetProperty("target").GetString())));
            link = response.Headers.TryGetValues("Link", out var values) ? values.Single().Split('<', '>')[1] : null;
        }

        Assert.Equal(["web-4 web-6", "web-2"], pages);
    }

    [Theory]
    [InlineData("limit=0")]
    [InlineData("limit=1001")]
    [InlineData("outcome=maybe")]
    [InlineData("cursor=x")]
    public async Task Returns_400_for_an_invalid_audit_filter(string filter)
    {
        using var response = await Http.GetAsync(GetUrl($"/api/v1/audit?{filter}"));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains(filter.Split('=')[0], await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_returns_one_series_for_each_metric_parameter()
    {
        string[] metrics = [.. Enumerable.Range(0, 64).Select(i => $"echo.{i}")];
        var query = string.Join('&', metrics.Select(metric => $"metric={metric}"));
        var series = await Http.GetFromJsonAsync<JsonElement>(GetUrl($"/api/v1/nodes/echo/history?{query}"));
        Assert.Equal(metrics, series.EnumerateArray().Select(s => s.GetProperty("metric").GetString()));
    }

    [Fact]
    public async Task Every_response_matches_its_OpenAPI_schema()
    {
        var document = await GetOpenApiDocumentAsync();
        var errors = new List<string>();
        foreach (var route in GetRoutes(document))
        {
            using var response = await SendAsync(route.Method, route.Path, route.Body);
            var text = await response.Content.ReadAsStringAsync();
            var json = JsonDocument.Parse(text).RootElement;
            Assert.True(response.StatusCode == HttpStatusCode.OK, $"{route}: {text}");
            errors.AddRange(Validate(route.ResponseSchema, json).Select(error => $"{route}: {error}"));
            Assert.NotEmpty(Validate(route.ResponseSchema, JsonElement.Parse("5")));
        }

        Assert.Empty(errors);
    }

    [Fact]
    public async Task No_route_ignores_an_unknown_parameter_or_key()
    {
        foreach (var route in GetRoutes(await GetOpenApiDocumentAsync()))
        {
            var separator = route.Path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
            await AssertRefusedAsync($"{route.Path}{separator}misspelled=1", route.Body);

            // The fake seed accepts any object as a config entry.
            if (route is { Body: ['{', ..] } && route.Method == HttpMethod.Post && !route.Path.Contains("/test", StringComparison.Ordinal))
            {
                var body = JsonNode.Parse(route.Body)!;
                body["misspelled"] = 1;
                await AssertRefusedAsync(route.Path, body.ToJsonString());
            }

            async Task AssertRefusedAsync(string path, string? content)
            {
                using var response = await SendAsync(route.Method, path, content);
                var text = await response.Content.ReadAsStringAsync();
                Assert.True(
                    response.StatusCode == HttpStatusCode.BadRequest && text.Contains("misspelled", StringComparison.Ordinal),
                    $"{route}: {text}");
            }
        }
    }

    [Theory]
    [InlineData("""{"for": "1h", "reason": "new disks"}""", HttpStatusCode.OK)]
    [InlineData("""{"for": "1h", "reason": "new disks", "why": "other"}""", HttpStatusCode.BadRequest)]
    public async Task Reason_is_another_name_for_why(string body, HttpStatusCode expected)
    {
        using var response = await SendAsync(HttpMethod.Post, "/api/v1/nodes/web-1/maintenance", body);
        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Every_request_example_matches_its_OpenAPI_schema()
    {
        var document = await GetOpenApiDocumentAsync();
        var routes = GetRoutes(document).Where(route => route.Body is not null).ToList();
        Assert.NotEmpty(routes);
        Assert.All(routes, route => Assert.Empty(Validate(route.BodySchema, JsonElement.Parse(route.Body!))));
    }

    [Fact]
    public async Task The_OpenAPI_document_lists_every_API_route()
    {
        var mapped = Server!.Routes.Select(r => $"{r.Metadata.GetMetadata<IHttpMethodMetadata>()!.HttpMethods[0]} {r.RoutePattern.RawText}")
            .Where(route => route.Contains(" /api/v1/", StringComparison.Ordinal))
            .Except(["GET /api/v1/openapi.json"]);
        var documented = GetRoutes(await GetOpenApiDocumentAsync()).Select(route => route.ToString().Split('?')[0]);
        Assert.Equal(mapped.Order(StringComparer.Ordinal), documented.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_API_reference_is_up_to_date()
    {
        var permissions = Server!.Routes.Where(route => route.Metadata.GetMetadata<ApiOperation>() is not null).ToDictionary(
            route => $"{route.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods[0]} {route.RoutePattern.RawText}",
            route => route.Metadata.GetRequiredMetadata<AuthorizationPolicy>().Requirements.OfType<PermissionRequirement>().Single());
        var paths = (await GetOpenApiDocumentAsync()).GetProperty("paths");
        var rows =
            from path in paths.EnumerateObject().OrderBy(p => p.Name, StringComparer.Ordinal)
            from operation in path.Value.EnumerateObject()
            let route = $"{operation.Name.ToUpperInvariant()} {path.Name}"
            select ReferencePage.FormatRow(
                $"`{route}`",
                JsonNamingPolicy.KebabCaseLower.ConvertName(permissions[route].MinPermission.ToString()),
                operation.Value.GetProperty("summary").GetString()!);
        ReferencePage.Verify("api.md", "API endpoints",
        [
            "See [HTTP API](http-api.md) for authentication and conventions. The OpenAPI document at `/api/v1/openapi.json` describes the",
            "parameters and responses of each endpoint.",
            .. ReferencePage.FormatTable(["Endpoint", "Minimum permission", "Description"], rows),
        ]);
    }

    [Fact]
    public async Task The_OpenAPI_document_describes_parameters_and_responses()
    {
        var put = (await GetOpenApiDocumentAsync()).GetProperty("paths").GetProperty("/api/v1/config/{kind}/{name}").GetProperty("put");
        Assert.Equal(
            ["path kind", "path name", "query dry-run", "header If-Match", "header If-None-Match", "header If-Unmodified-Since"],
            put.GetProperty("parameters").EnumerateArray().Select(p => $"{p.GetProperty("in")} {p.GetProperty("name")}"));
        Assert.Equal(["200", "201", "4XX", "5XX"], put.GetProperty("responses").EnumerateObject().Select(response => response.Name));
    }

    [Fact]
    public async Task JSON_responses_do_not_escape_HTML_characters_and_forbid_sniffing()
    {
        using var error = await Http.DeleteAsync(GetUrl("/api/v1/config/checks/shop?%3Cb%3E"));
        Assert.Contains("""parameter \"<b>\";""", await error.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal("application/json", error.Content.Headers.ContentType?.MediaType);
        Assert.Equal(["nosniff"], error.Headers.GetValues("X-Content-Type-Options"));
    }

    /// <summary>
    /// Scripts depend on the recorded fields, so a field must never be removed. To cover a new request, add a line to the golden file and
    /// run with <c>UPDATE_GOLDEN=1</c>.
    /// </summary>
    [Fact]
    public async Task Responses_contain_every_field_and_value_in_the_golden_file()
    {
        // The status page refreshes in the background. The golden file requests it before it creates any incident.
        await AwaitAssertAsync(
            async () => Assert.Contains("\"state\":\"down\"", await Http.GetStringAsync(GetUrl("/status.json")), StringComparison.Ordinal),
            TimeSpan.FromSeconds(20));

        var file = GetGoldenFilePath();
        var (lines, errors) = (await File.ReadAllLinesAsync(file), new List<string>());
        for (var i = 0; i < lines.Length; i += 2)
        {
            var request = lines[i].Split(' ', 3);
            using var response = await SendAsync(HttpMethod.Parse(request[0]), request[1], request.ElementAtOrDefault(2));
            var text = LinkSecretRegex().Replace(await response.Content.ReadAsStringAsync(), "?k=SECRET");
            var recorded = lines[i + 1].Split(' ', 2);
            lines[i + 1] = $"{(int)response.StatusCode} {text}";
            errors.AddRange(recorded[0] == lines[i + 1][..3] ? [] : [$"{lines[i]} had status {recorded[0]}, has {lines[i + 1][..3]}"]);
            errors.AddRange(JsonCompatibility.FindBreakingChanges(
                JsonDocument.Parse(recorded[1]).RootElement, JsonDocument.Parse(text).RootElement, lines[i]));
        }

        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") is { Length: > 0 })
        {
            await File.WriteAllLinesAsync(file, lines);
        }

        Assert.Empty(errors);
    }

    [Slow]
    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("\"2h\"")]
    [InlineData("""{"for": 2, "why": {}, "text": 5, "title": []}""")]
    public async Task Returns_400_with_an_error_message_for_an_invalid_body(string body)
    {
        // Ending a mute, a session or a recurring maintenance window, or testing a check, does not require a body.
        // The fake seed accepts any object as a config entry.
        var routes = GetRoutes(await GetOpenApiDocumentAsync())
            .Where(r => r.Body is not null
                && !((r.Method == HttpMethod.Put || r.Path.Contains("v1/receivers/", StringComparison.Ordinal)) && body.StartsWith('{')));
        foreach (var route in routes.Where(r => !(r.Path.Contains("silences", StringComparison.Ordinal)
            || r.Path.Contains("v1/sessions/", StringComparison.Ordinal)
            || r.Path.Contains("v1/checks/", StringComparison.Ordinal)
            || r.Path.Contains("v1/maintenance/", StringComparison.Ordinal))))
        {
            using var response = await SendAsync(route.Method, route.Path, body);
            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
            Assert.NotEmpty((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        }
    }

    [Theory]
    [InlineData("""{"exit_code": 0, "every": "1d"}""", "push check")]
    [InlineData("""{"started": true, "exit_code": 3}""", "cannot be combined")]
    [InlineData("""{"started": true, "duration": "5m"}""", "cannot be combined")]
    [InlineData("""{"started": true, "output": "x"}""", "cannot be combined")]
    [InlineData("", "valid keys: node, started, exit_code")]
    public async Task An_invalid_job_report_gets_an_error_about_jobs(string body, string error)
    {
        using var response = await SendAsync(HttpMethod.Post, "/api/v1/jobs/backup", body);
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains(error, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Returns_500_with_an_error_message_and_logs_an_internal_error()
    {
        using var response = await Http.GetAsync(GetUrl("/api/v1/nodes/nonsense"));
        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        Assert.NotEmpty((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        Assert.Contains("/api/v1/nodes/nonsense", Assert.Single(Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Returns_413_with_an_error_message_for_an_oversized_body()
    {
        using var response = await Http.PostAsJsonAsync(GetUrl("/api/v1/alerts/a1/silence"), new { why = new string('y', 20_000) });
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, response.StatusCode);
        Assert.NotEmpty((await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task The_OpenAPI_document_declares_the_server_URL_and_bearer_authentication()
    {
        var document = await GetOpenApiDocumentAsync();
        var serverUrl = Assert.Single(document.GetProperty("servers").EnumerateArray()).GetProperty("url").GetString();
        Assert.Equal(new Uri(Server!.Address, "/monitor").ToString(), serverUrl);
        var scheme = Assert.Single(Assert.Single(document.GetProperty("security").EnumerateArray()).EnumerateObject()).Name;
        var schemes = document.GetProperty("components").GetProperty("securitySchemes");
        Assert.Equal("bearer", schemes.GetProperty(scheme).GetProperty("scheme").GetString());
    }

    [Fact]
    public async Task Metrics_expose_one_up_series_per_node_and_check_and_separate_state_series()
    {
        var text = await Http.GetStringAsync(GetUrl("/metrics"));
        var lines = text.Split('\n');
        Assert.Equal(
            [
                """clustermonitor_node_up{node="n-2 \"a\\b\""} 0""",
                """clustermonitor_node_up{node="web-1"} 1""",
                """clustermonitor_service_up{service="mail"} 0""",
                """clustermonitor_service_up{service="shop"} 1""",
            ],
            lines.Where(l => l.Contains("_up{", StringComparison.Ordinal)));
        var states = lines.Where(l => l.StartsWith("""clustermonitor_service_state{service="shop",""", StringComparison.Ordinal));
        Assert.Equal(["up"], states.Where(l => l.EndsWith(" 1", StringComparison.Ordinal)).Select(l => l.Split('"')[3]));
        Assert.Contains("clustermonitor_token_expiry_time_seconds{name=\"ann\"} ", text, StringComparison.Ordinal);
        Assert.EndsWith("# EOF\n", text, StringComparison.Ordinal);
        Assert.Distinct(lines.Where(l => l.Length > 0).Select(l => l[..l.LastIndexOf(' ')]));
    }

    [Fact]
    public async Task Metrics_expose_the_status_of_receivers_and_no_success_time_before_the_first_success()
    {
        var lines = (await Http.GetStringAsync(GetUrl("/metrics"))).Split('\n');
        Assert.Equal(
            [
                """clustermonitor_receiver_failing{receiver="chat"} 0""",
                """clustermonitor_receiver_failing{receiver="ops"} 1""",
                """clustermonitor_receiver_owed_alerts{receiver="chat"} 0""",
                """clustermonitor_receiver_owed_alerts{receiver="ops"} 3""",
                """clustermonitor_receiver_owed_notifications{receiver="chat"} 0""",
                """clustermonitor_receiver_owed_notifications{receiver="ops"} 2""",
                """clustermonitor_receiver_last_success_time_seconds{receiver="ops"} 1766094540.122""",
            ],
            lines.Where(line => line.StartsWith("clustermonitor_receiver_", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Metrics_expose_availability_only_for_subjects_with_data()
    {
        var lines = (await Http.GetStringAsync(GetUrl("/metrics"))).Split('\n');
        Assert.Equal(
            [
                """clustermonitor_node_availability_ratio{node="web-1",window="24h"} 0.99""",
                """clustermonitor_service_availability_ratio{service="shop",window="24h"} 0.99""",
            ],
            lines.Where(l => l.Contains("availability_ratio{", StringComparison.Ordinal) && l.Contains("24h", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Metrics_reject_an_unknown_include_value()
    {
        using var response = await Http.GetAsync(GetUrl("/metrics?include=application"));
        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    private Task<JsonElement> GetOpenApiDocumentAsync() => Http.GetFromJsonAsync<JsonElement>(GetUrl("/api/v1/openapi.json"));

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, string? body)
    {
        path = path.Replace("sessions/{id}", $"sessions/{_otherSessionId}", StringComparison.Ordinal);
        path = path.Replace("{name}", "web-1", StringComparison.Ordinal).Replace("{id}", "1", StringComparison.Ordinal);
        path = path.Replace("{kind}", "checks", StringComparison.Ordinal);
        using var request = new HttpRequestMessage(method, GetUrl(path))
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        if (AccountRouteRegex().IsMatch(path))
        {
            request.Headers.Authorization = new("Bearer", AdminSession);
        }

        return await Http.SendAsync(request);
    }

    [GeneratedRegex("^/api/v1/(node-labels|nodes/[^/]+/rename|sessions|invitations|password-resets|me/password)")]
    private static partial Regex AccountRouteRegex();

    [GeneratedRegex(@"\?k=[\w-]+")]
    private static partial Regex LinkSecretRegex();

    private static string GetGoldenFilePath([CallerFilePath] string sourcePath = "") =>
        Path.Combine(Path.GetDirectoryName(sourcePath)!, "../../../Seed/Web/api-answers.txt");

    private static IEnumerable<Route> GetRoutes(JsonElement document) =>
        from path in document.GetProperty("paths").EnumerateObject()
        from operation in path.Value.EnumerateObject()
        select new Route(
            HttpMethod.Parse(operation.Name),
            path.Name + path.Name switch
            {
                "/api/v1/top" or "/api/v1/nodes/{name}/history" => "?metric=system.cpu.utilization",
                "/api/v1/status-pages/preview" => "?nodes=web",
                _ => "",
            },
            operation.Value.TryGetProperty("requestBody", out var body) ? GetExample(body) : null,
            body.ValueKind == JsonValueKind.Undefined ? default : GetJsonContent(body).GetProperty("schema"),
            GetJsonContent(operation.Value.GetProperty("responses").GetProperty("200")).GetProperty("schema"));

    /// <summary>Returns the validation errors. A property that the schema does not declare is an error.</summary>
    private static IEnumerable<string> Validate(JsonElement schema, JsonElement json)
    {
        var text = schema.GetRawText()
            .Replace("\"properties\":", "\"additionalProperties\":false,\"properties\":", StringComparison.Ordinal);
        var result = JsonSchema.FromText(text).Evaluate(json, new EvaluationOptions { OutputFormat = OutputFormat.List });
        return result.IsValid ? [] : (result.Details ?? [])
            .SelectMany(d => d.Errors ?? new Dictionary<string, string>(), (d, e) => $"{d.InstanceLocation} {e.Value}")
            .DefaultIfEmpty("invalid");
    }

    // The OpenAPI writer omits an example that is an empty object.
    private static string GetExample(JsonElement body) =>
        GetJsonContent(body).TryGetProperty("example", out var example) ? example.GetRawText() : "{}";

    private static JsonElement GetJsonContent(JsonElement content) => content.GetProperty("content").GetProperty("application/json");

    private sealed record Route(HttpMethod Method, string Path, string? Body, JsonElement BodySchema, JsonElement ResponseSchema)
    {
        public override string ToString() => $"{Method} {Path}";
    }
}
