using System.Globalization;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

public sealed class HttpProberTests
{
    private const string OkResponse = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nServer: test\r\n\r\nhello";

    [Fact]
    public async Task Successful_response_passes_and_records_each_phase()
    {
        await using var server = LoopbackServer.RespondWith(_ => OkResponse);
        var result = await ProbeHelpers.ProbeHttpAsync($"http://web.test:{server.Port}/").AssertPassedAsync();
        Assert.Equal(("web", 3UL, 200), (result.Check, result.Revision, result.Status));
        var phases = result.Phases;
        Assert.All(new[] { phases.DnsUs, phases.ConnectUs, phases.FirstByteUs }, us => Assert.InRange(us, 1, phases.TotalUs));
        Assert.Equal(0, phases.TlsUs);
    }

    [Theory]
    [InlineData("HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n", "status 503 Service Unavailable")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nother", "\"hello\" not found in the response body")]
    [InlineData(
        "HTTP/1.1 200 OK\r\nContent-Encoding: compress\r\nContent-Length: 4\r\n\r\nzzzz",
        "\"hello\" not found in the response body (unsupported Content-Encoding \"compress\")")]
    [InlineData(
        "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 4\r\n\r\nzzzz",
        "failed to decode response body with Content-Encoding gzip")]
    [InlineData("HTTP/1.1 302 Found\r\nLocation: ftp://x/\r\nContent-Length: 0\r\n\r\n", "invalid redirect location \"ftp://x/\"")]
    public async Task Unexpected_response_fails_with_a_descriptive_reason(string response, string reason)
    {
        await using var server = LoopbackServer.RespondWith(_ => response);
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = "hello").AssertFailedAsync(reason);
    }

    [Fact]
    public async Task Validates_expected_status_codes_headers_and_body_size()
    {
        await using var server = LoopbackServer.RespondWith(_ => OkResponse);
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Statuses.Add(404)).AssertFailedAsync("status 200 OK; expected 404");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.ResponseHeaders["X-Other"] = "")
            .AssertFailedAsync("missing response header X-Other");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.ResponseHeaders["Server"] = "x")
            .AssertFailedAsync("response header Server is \"test\"; expected \"x\"");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.MinBytes = 6)
            .AssertFailedAsync("response body is 5 bytes; expected at least 6");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.MaxBytes = 4)
            .AssertFailedAsync("response body is 5 bytes; expected at most 4");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e =>
        {
            e.Statuses.AddRange([200, 404]);
            e.ResponseHeaders["server"] = "test";
            (e.MinBytes, e.MaxBytes, e.Text) = (5, 5, "hello");
        }).AssertPassedAsync();
    }

    [Fact]
    public async Task Follows_redirects_without_forwarding_custom_headers_to_another_host()
    {
        var redirectedRequest = "";
        await using var redirectTarget = LoopbackServer.RespondWith(request =>
        {
            redirectedRequest = request;
            return OkResponse;
        });
        await using var server = LoopbackServer.RespondWith(
            request => request.StartsWith("GET / ", StringComparison.Ordinal) && request.Contains("X-Key: secret", StringComparison.Ordinal)
                ? $"HTTP/1.1 301 Moved\r\nLocation: http://other.test:{redirectTarget.Port}/there\r\nContent-Length: 0\r\n\r\n"
                : "HTTP/1.1 400 Bad\r\nContent-Length: 0\r\n\r\n");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Headers["X-Key"] = "secret").AssertPassedAsync();
        Assert.StartsWith("GET /there HTTP/1.1", redirectedRequest, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", redirectedRequest, StringComparison.Ordinal);

        // The redirect is not followed when its status code is expected.
        await ProbeHelpers.ProbeHttpAsync(server.Url, e =>
        {
            e.Headers["X-Key"] = "secret";
            e.Statuses.Add(301);
        }).AssertPassedAsync();
    }

    [Fact]
    public async Task Fails_after_ten_redirects()
    {
        await using var server = LoopbackServer.RespondWith(_ => "HTTP/1.1 302 Found\r\nLocation: /again\r\nContent-Length: 0\r\n\r\n");
        await ProbeHelpers.ProbeHttpAsync(server.Url)
            .AssertFailedAsync($"stopped after 10 redirects; last location was \"{server.Url}again\"");
        Assert.Equal(11, server.ConnectionCount);
    }

    [Theory]
    [InlineData("/again?key=s3cr3t", "/again?***\"")]
    [InlineData("/again#s3cr3t", "/again#***\"")]
    [InlineData("ftp://ann:s3cr3t@files.example/?key=s3cr3t", "invalid redirect location \"ftp://***@files.example/?***\"")]
    public async Task Hides_secrets_in_a_redirect_location(string location, string expected)
    {
        await using var server = LoopbackServer.RespondWith(
            _ => $"HTTP/1.1 302 Found\r\nLocation: {location}\r\nContent-Length: 0\r\n\r\n");
        await ProbeHelpers.ProbeHttpAsync(server.Url).AssertFailedAsync(
            location[0] == '/' ? $"stopped after 10 redirects; last location was \"{server.Url}{expected[1..]}" : expected);
    }

    [Fact]
    public async Task Fails_when_the_response_headers_are_unbounded()
    {
        await using var server = LoopbackServer.StreamResponse("HTTP/1.1 200 OK\r\n", async (stream, cancellationToken) =>
        {
            var header = Encoding.ASCII.GetBytes($"X: {new string('x', 1000)}\r\n");
            while (true)
            {
                await stream.WriteAsync(header, cancellationToken);
            }
        });
        var result = await ProbeHelpers.ProbeHttpAsync(server.Url);
        Assert.Equal(CheckOutcome.Failed, result.Outcome);
        Assert.StartsWith("HTTP request failed: ", result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reads_only_the_first_4_MiB_of_an_unbounded_body()
    {
        await using var server = LoopbackServer.StreamResponse("HTTP/1.1 200 OK\r\n\r\n", async (stream, cancellationToken) =>
        {
            var chunk = new byte[65536];
            while (true)
            {
                await stream.WriteAsync(chunk, cancellationToken);
            }
        });
        await ProbeHelpers.ProbeHttpAsync(server.Url).AssertPassedAsync();
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = "hello")
            .AssertFailedAsync("\"hello\" not found in the first 4 MiB of the response body");
    }

    [Fact]
    public async Task Slow_body_is_limited_by_the_check_timeout()
    {
        var probe = ProbeHelpers.ProbeEndlessBodyAsync("HTTP/1.1 200 OK\r\n\r\n", "hello", async (stream, cancellationToken) =>
        {
            while (true)
            {
                await stream.WriteAsync("."u8.ToArray(), cancellationToken);
                await Task.Delay(20, cancellationToken);
            }
        });
        var result = await probe.AssertFailedAsync("reading the response body timed out after 60s");
        Assert.InRange(result.Phases.TotalUs, 1, 30_000_000);
    }

    [Fact]
    public async Task Finds_expected_text_that_is_split_across_reads()
    {
        for (var splitIndex = 1; splitIndex < 5; splitIndex++)
        {
            var index = splitIndex;
            await using var server = LoopbackServer.StreamResponse(
                "HTTP/1.1 200 OK\r\n\r\nxxhe" + "hello"[..index], async (stream, cancellationToken) =>
                {
                    await Task.Delay(20, cancellationToken);
                    await stream.WriteAsync(Encoding.UTF8.GetBytes("hello"[index..]), cancellationToken);
                });
            await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = "hello").AssertPassedAsync();
        }
    }

    [Theory]
    [InlineData("utf-16", "über", "utf-16")]
    [InlineData("iso-8859-1", "über", "iso-8859-1")]
    [InlineData("no-such-thing", "uber", "us-ascii")]
    public async Task Searches_for_expected_text_using_the_response_charset(string charset, string text, string encodingName)
    {
        await using var server = LoopbackServer.StreamResponse(
            $"HTTP/1.1 200 OK\r\nContent-Type: text/html; charset={charset}\r\n\r\n",
            async (stream, cancellationToken) =>
                await stream.WriteAsync(Encoding.GetEncoding(encodingName).GetBytes($"<p>{text}</p>"), cancellationToken));
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = text).AssertPassedAsync();
    }

    [Fact]
    public async Task Check_is_skipped_when_the_target_is_not_a_URL()
    {
        var result = await ProbeHelpers.ProbeHttpAsync("web.test")
            .AssertSkippedAsync("invalid target \"web.test\": must be an http:// or https:// URL");
        Assert.Equal("0", result.Phases.TotalUs.ToString(CultureInfo.InvariantCulture));
    }
}
