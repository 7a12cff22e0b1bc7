using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using ClusterMonitor.Seed.Tests.Trust;
using ClusterMonitor.Seed.Web.Public;
using ClusterMonitor.Client;
using Json.Schema;

namespace ClusterMonitor.Seed.Tests.Web;

/// <summary>
/// Every address that the OpenAPI document lists, asked by HTTP, over a seed that answers with as much and with as little as it may.
/// </summary>
public sealed class ApiTests() : WebTestKit(new StandingClock(DateTimeOffset.FromUnixTimeMilliseconds(ApiDoor.Ms)))
{
    public override async Task InitializeAsync()
    {
        var shown = new PublicSettings("Nordhafen", [new("Shop", [new PublicService("Orders", new() { Nodes = "role=web" })])]);
        await StartAsync(Sys.ActorOf(Props.Create(() => new ApiDoor())), shown, new Uri("http://localhost/monitor"));
        SignIn(isOperator: true);
    }

    [Fact]
    public async Task Every_answer_is_as_the_description_says()
    {
        var description = await DescribeAsync();
        var wrong = new List<string>();
        foreach (var route in RoutesOf(description))
        {
            using var answer = await SendAsync(route.Method, route.Path, route.Body);
            var text = await answer.Content.ReadAsStringAsync();
            var json = JsonDocument.Parse(text).RootElement;
            var schema = JsonSchema.FromText(route.Answer.GetRawText().Replace(
                "\"properties\":", "\"additionalProperties\":false,\"properties\":", StringComparison.Ordinal));
            wrong.AddRange((schema.Evaluate(json, new EvaluationOptions { OutputFormat = OutputFormat.List }).Details ?? [])
                .SelectMany(d => d.Errors ?? new Dictionary<string, string>(), (d, e) => $"{route}: {d.InstanceLocation} {e.Value}"));
        }

        Assert.Empty(wrong);
    }

    /// <summary>
    /// Scripts read them. A new request is a line in the file, and <c>UPDATE_GOLDEN=1</c> records all answers; a field is never taken away.
    /// </summary>
    [Fact]
    public async Task Every_recorded_field_is_still_answered_with_its_value()
    {
        var file = RecordedAnswers();
        var (lines, wrong) = (await File.ReadAllLinesAsync(file), new List<string>());
        for (var i = 0; i < lines.Length; i += 2)
        {
            var request = lines[i].Split(' ', 3);
            using var answer = await SendAsync(HttpMethod.Parse(request[0]), request[1], request.ElementAtOrDefault(2));
            var text = await answer.Content.ReadAsStringAsync();
            var recorded = lines[i + 1].Split(' ', 2);
            lines[i + 1] = $"{(int)answer.StatusCode} {text}";
            wrong.AddRange(recorded[0] == lines[i + 1][..3] ? [] : [$"{lines[i]} had status {recorded[0]}, has {lines[i + 1][..3]}"]);
            wrong.AddRange(Answers.Changed(JsonDocument.Parse(recorded[1]).RootElement, JsonDocument.Parse(text).RootElement, lines[i]));
        }

        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") is { Length: > 0 })
        {
            await File.WriteAllLinesAsync(file, lines);
        }

        Assert.Empty(wrong);
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("\"2h\"")]
    [InlineData("""{"for": 2, "why": {}, "text": 5, "title": []}""")]
    public async Task A_body_that_makes_no_sense_is_refused_in_words(string body)
    {
        // To end a silence, or a maintenance that comes back, takes no words.
        var routes = RoutesOf(await DescribeAsync()).Where(r => r.Body is not null);
        foreach (var route in routes.Where(r => !(r.Path.Contains("silences", StringComparison.Ordinal)
            || r.Path.Contains("v1/maintenance/", StringComparison.Ordinal))))
        {
            using var answer = await SendAsync(route.Method, route.Path, body);
            Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
            Assert.NotEmpty((await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        }
    }

    [Fact]
    public async Task An_error_of_the_seed_is_answered_in_words_and_logged()
    {
        using var answer = await Http.GetAsync(At("/api/v1/nodes/nonsense"));
        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.NotEmpty((await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        Assert.Contains("/api/v1/nodes/nonsense", Assert.Single(Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_is_too_long_is_refused_in_words()
    {
        using var answer = await Http.PostAsJsonAsync(At("/api/v1/alerts/a1/silence"), new { why = new string('y', 20_000) });
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, answer.StatusCode);
        Assert.NotEmpty((await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("error").GetString()!);
        Assert.Empty(Warnings);
    }

    [Fact]
    public async Task The_description_says_where_the_api_is_and_that_it_wants_a_token()
    {
        var description = await DescribeAsync();
        var at = Assert.Single(description.GetProperty("servers").EnumerateArray()).GetProperty("url").GetString();
        Assert.Equal(new Uri(Server!.Address, "/monitor").ToString(), at);
        var scheme = Assert.Single(Assert.Single(description.GetProperty("security").EnumerateArray()).EnumerateObject()).Name;
        var schemes = description.GetProperty("components").GetProperty("securitySchemes");
        Assert.Equal("bearer", schemes.GetProperty(scheme).GetProperty("scheme").GetString());
    }

    [Fact]
    public async Task Prometheus_reads_one_series_for_each_node_and_service_and_their_states_apart()
    {
        var text = await Http.GetStringAsync(At("/metrics"));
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

    private Task<JsonElement> DescribeAsync() => Http.GetFromJsonAsync<JsonElement>(At("/api/v1/openapi.json"));

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, string? body)
    {
        path = path.Replace("{name}", "web-1", StringComparison.Ordinal).Replace("{id}", "1", StringComparison.Ordinal);
        using var request = new HttpRequestMessage(method, At(path))
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        return await Http.SendAsync(request);
    }

    private static string RecordedAnswers([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "../../../Seed/Web/api-answers.txt");

    private static IEnumerable<Route> RoutesOf(JsonElement description) =>
        from path in description.GetProperty("paths").EnumerateObject()
        from operation in path.Value.EnumerateObject()
        select new Route(
            HttpMethod.Parse(operation.Name),
            path.Name + "?metric=system.cpu.utilization",
            operation.Value.TryGetProperty("requestBody", out var body) ? Json(body).GetProperty("example").GetRawText() : null,
            Json(operation.Value.GetProperty("responses").GetProperty("200")).GetProperty("schema"));

    private static JsonElement Json(JsonElement content) => content.GetProperty("content").GetProperty("application/json");

    private sealed record Route(HttpMethod Method, string Path, string? Body, JsonElement Answer)
    {
        public override string ToString() => $"{Method} {Path}";
    }
}
