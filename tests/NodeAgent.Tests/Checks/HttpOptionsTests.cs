using System.Net;
using static ClusterMonitor.NodeAgent.Tests.Checks.ProbeHelpers;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class HttpOptionsTests
{
    private const string Json =
        """{"status": "ok", "note": "", "queue": {"length": 12, "age": "1.5", "free": 0.0, "id": 9007199254740993}}""";

    [Theory]
    [InlineData("", "", "application/json")]
    [InlineData("text/xml; charset=utf-8", "", "text/xml; charset=utf-8")]
    [InlineData("", "text/plain", "text/plain")]
    public async Task Sends_the_body_and_basic_credentials(string contentType, string header, string expectedType)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");
        await ProbeHttpAsync(server.Url, http =>
        {
            (http.Method, http.Body, http.ContentType) = ("POST", "ü\n2", contentType);
            (http.User, http.Password) = ("Aladdin", "open sesame");
            http.Headers[header.Length > 0 ? "content-type" : "Accept"] = header;
        }).AssertPassedAsync();

        // The credentials are the example in RFC 7617, section 2.
        var request = Assert.Single(server.Requests);
        Assert.Equal(
            ("POST", "ü\n2", expectedType, "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="),
            (request.Method, request.Body, request.Headers["Content-Type"], request.Headers["Authorization"]));
    }

    [Theory]
    [InlineData(302, "GET", "")]
    [InlineData(303, "GET", "")]
    [InlineData(307, "POST", "data")]
    public async Task Same_origin_redirect_keeps_the_credentials_and_repeats_the_body_with_the_method(
        int status, string method, string body)
    {
        await using var server = new FakeHttpServer((r, _) => (r.Target == "/" ? $"{status} Moved\r\nLocation: /next" : "200 OK", ""));
        await ProbeHttpAsync(server.Url, ConfigurePost).AssertPassedAsync();
        var last = server.Requests[^1];
        Assert.Equal(("/next", method, body, true), (last.Target, last.Method, last.Body, last.Headers.ContainsKey("Authorization")));
    }

    [Fact]
    public async Task Credentials_and_the_body_are_not_sent_to_another_origin()
    {
        await using var other = FakeHttpServer.WithResponse("200 OK");
        await using var found = FakeHttpServer.WithResponse($"302 Found\r\nLocation: {other.Url}/");
        await using var temporary = FakeHttpServer.WithResponse($"307 Moved\r\nLocation: {other.Url}/");

        await ProbeHttpAsync(found.Url, ConfigurePost).AssertPassedAsync();
        await ProbeHttpAsync(temporary.Url, ConfigurePost).AssertFailedAsync(
            $"redirect to \"{other.Url}/\" was not followed because it would send the request body to another origin; "
                + "check that URL instead");

        var request = Assert.Single(other.Requests);
        Assert.Equal(("GET", "", false), (request.Method, request.Body, request.Headers.ContainsKey("Authorization")));

        await ProbeHttpAsync(found.Url, http => http.Headers["Accept"] = "text/html").AssertPassedAsync();
        Assert.Equal("text/html", other.Requests.Last().Headers["Accept"]);
    }

    [Theory]
    [InlineData(399, false, CheckOutcome.Failed, "status 500 Error; expected 200-399")]
    [InlineData(399, true, CheckOutcome.Passed, "")]
    [InlineData(301, true, CheckOutcome.Failed, "status 302 Found; expected 200-301")]
    [InlineData(500, false, CheckOutcome.Passed, "")]
    public async Task Status_range_applies_after_redirects_unless_they_are_disabled(
        int max, bool disableRedirects, CheckOutcome outcome, string reason)
    {
        await using var server = new FakeHttpServer((r, _) => (r.Target == "/" ? "302 Found\r\nLocation: /next" : "500 Error", ""));
        await ProbeHttpAsync(server.Url, http =>
        {
            http.StatusRanges.Add(new StatusRange { Min = 200, Max = max });
            http.DisableRedirects = disableRedirects;
        }).AssertOutcomeAsync(outcome, reason);
    }

    [Theory]
    [InlineData("Fatal", @"v\d+", "err(or)?", "")]
    [InlineData("über", "", "", "\"über\" found in the response body")]
    [InlineData("", @"^v\d", "", "the response body does not match \"^v\\d\"")]
    [InlineData("", "", "(?i)ÜBER", "the response body matches \"(?i)ÜBER\"")]
    [InlineData("", "(a+)+b", "", "the response body does not match \"(a+)+b\"")]
    public async Task Body_is_searched_for_unwanted_text_and_patterns(string notText, string regex, string notRegex, string reason)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", new string('a', 40_000) + " v12 über");
        await ProbeHttpAsync(server.Url, http => (http.NotText, http.Regex, http.NotRegex) = (notText, regex, notRegex))
            .AssertOutcomeAsync(reason.Length == 0 ? CheckOutcome.Passed : CheckOutcome.Failed, reason);
    }

    [Fact]
    public async Task Absence_of_text_is_not_assumed_for_a_body_that_cannot_be_searched()
    {
        await using var large = FakeHttpServer.WithResponse("200 OK", new string('a', HttpBodyValidator.MaxBodyBytes) + " Fatal");
        await using var encoded = FakeHttpServer.WithResponse("200 OK\r\nContent-Encoding: compress", "data");
        await ProbeHttpAsync(large.Url, http => http.NotText = "Fatal")
            .AssertSkippedAsync("cannot search the whole response body (larger than 4 MiB)");
        await ProbeHttpAsync(encoded.Url, http => http.NotRegex = "Fatal")
            .AssertSkippedAsync("cannot search the whole response body (unsupported Content-Encoding \"compress\")");
    }

    [Theory]
    [InlineData("queue.length", "<", "100", "")]
    [InlineData("queue.length", "<=", "12", "")]
    [InlineData("queue.length", ">=", "12.0", "")]
    [InlineData("queue.age", ">", "1", "")]
    [InlineData("note", "=", "", "")]
    [InlineData("queue.free", "=", "0", "")]
    [InlineData("queue.age", "!=", "1.50", "")]
    [InlineData("queue.id", "!=", "9007199254740992", "")]
    [InlineData("queue.free", "!=", "0", "queue.free is \"0.0\"; expected any other value")]
    [InlineData("status", "!=", "down", "")]
    [InlineData("queue.length", "<", "12", "queue.length is \"12\"; expected a number < 12")]
    [InlineData("queue.length", ">", "12", "queue.length is \"12\"; expected a number > 12")]
    [InlineData("status", "<", "1", "status is \"ok\"; expected a number < 1")]
    [InlineData("status", "=", "", "status is \"ok\"; expected \"\"")]
    [InlineData("status", "!=", "ok", "status is \"ok\"; expected any other value")]
    [InlineData("error", "!=", "yes", "JSON path error not found in the response body")]
    public async Task All_json_comparisons_must_be_true(string path, string op, string value, string reason)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", Json);
        await ProbeHttpAsync(server.Url, http => http.JsonComparisons.Add(
            [new() { Path = "queue" }, new JsonComparison { Path = path, Operator = op, Value = value }]))
            .AssertOutcomeAsync(reason.Length == 0 ? CheckOutcome.Passed : CheckOutcome.Failed, reason);
    }

    [Fact]
    public async Task Only_addresses_of_the_selected_family_are_used()
    {
        var endpoints = new List<IPAddress>();
        await using var server = LoopbackServer.RespondWith(_ => "HTTP/1.1 200 OK\r\n\r\n");
        var task = CreateTask(CheckKind.Http, $"http://web.test:{server.Port}/", t => t.IpFamily = IpFamily.V4);
        await ProbeWithConnectorAsync(task, _ => [IPAddress.IPv6Loopback, IPAddress.Loopback], (endpoint, token) =>
        {
            endpoints.Add(endpoint.Address);
            return ConnectToLoopbackAsync(endpoint, token);
        }).AssertPassedAsync();
        Assert.Equal([IPAddress.Loopback], endpoints);

        task.IpFamily = IpFamily.V6;
        await ProbeAsync(task).AssertFailedAsync("web.test has no IPv6 address");
    }

    private static void ConfigurePost(HttpOptions http) => (http.Method, http.Body, http.User) = ("POST", "data", "alice");
}
