using System.IO.Compression;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Tests HTTP checks against real-world server behavior. A response that browsers and curl accept must pass.</summary>
public sealed class HttpCompatibilityTests
{
    private const string OkHeaders = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n";

    [Fact]
    public async Task Cookies_are_preserved_across_redirects_but_not_across_probes()
    {
        await using var server = LoopbackServer.RespondWith(request =>
            request.Contains("Cookie: own=1; seen=a,b\r\n", StringComparison.Ordinal) ? $"{OkHeaders}\r\nhello"
            : request.Contains("seen=", StringComparison.Ordinal) ? "HTTP/1.1 500 Wrong\r\n\r\n"
            : "HTTP/1.1 302 Found\r\nLocation: /\r\nSet-Cookie: seen=a,b; Path=/\r\nSet-Cookie: old=; Max-Age=0\r\n"
                + "Set-Cookie: far=1; Domain=other.test\r\nSet-Cookie: safe=1; Secure\r\nContent-Length: 0\r\n\r\n");
        var prober = ProbeHelpers.CreateProber();
        foreach (var expectedConnections in new[] { 2, 4 })
        {
            await prober.ProbeAsync(ProbeHelpers.CreateHttpTask(server.Url, e => e.Headers["Cookie"] = "own=1")).AssertPassedAsync();
            Assert.Equal(expectedConnections, server.ConnectionCount);
        }
    }

    [Theory]
    [InlineData("gzip", "gzip")]
    [InlineData("X-GZIP", "gzip")]
    [InlineData("deflate", "deflate")]
    [InlineData("br", "br")]
    [InlineData("zstd", "zstd")]
    [InlineData("gzip, br", "gzip", "br")]
    public async Task Decompresses_the_response_body(string header, params string[] contentEncodings)
    {
        var page = Encoding.UTF8.GetBytes($$"""{"state":"{{new string('x', 5000)}}","text":"hello"}""");
        var compressed = contentEncodings.Aggregate(page, Compress);
        await using var server = CreateServer($"HTTP/1.1 200 OK\r\nContent-Encoding: {header}\r\n", compressed);
        await ProbeHelpers.ProbeHttpAsync(server.Url, e =>
        {
            (e.Text, e.JsonPath, e.JsonValue) = ("hello", "text", "hello");
            e.ResponseHeaders["Content-Encoding"] = "";

            // Size limits apply to the compressed body.
            (e.MinBytes, e.MaxBytes) = (compressed.Length, compressed.Length);
        }).AssertPassedAsync();
    }

    [Theory]
    [InlineData("text/html; charset=windows-1252", "", "5 € für Žluťoučký", "windows-1252", "5 € für")]
    [InlineData("text/html; charset=ISO-8859-1", "", "Größe", "iso-8859-1", "Größe")]
    [InlineData("text/html; charset=utf8", "", "Größe", "utf-8", "Größe")]
    [InlineData("text/html; charset=utf8; charset=utf-8", "", "Größe", "utf-8", "Größe")]
    [InlineData("text/html; charset=\"Shift_JIS\"", "", "東京", "shift_jis", "東京")]
    [InlineData("text/xml; charset=koi8-r", "", "Привет", "koi8-r", "Привет")]
    [InlineData("text/html; charset=euc-kr", "", "안녕", "euc-kr", "안녕")]
    [InlineData("text/html; charset=utf-7", "", "Größe", "utf-8", "Größe")]
    [InlineData("text/html; charset=iso-8859-1", "\uFEFF", "Größe", "utf-16", "Größe")]
    [InlineData("text/html", "", "Größe", "utf-8", "Größe")]
    [InlineData("text/html; charset=iso-2022-jp", "", "これは東京です", "iso-2022-jp", "東京")]
    public async Task Finds_expected_text_in_the_declared_charset_or_else_UTF8(
        string contentType, string head, string text, string encodingName, string expectedText)
    {
        var encoding = CodePagesEncodingProvider.Instance.GetEncoding(encodingName) ?? Encoding.GetEncoding(encodingName);
        await using var server = CreateServer(
            $"HTTP/1.1 200 OK\r\nContent-Type: {contentType}\r\n", encoding.GetBytes($"{head}<p>{text}</p>"));
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = expectedText).AssertPassedAsync();
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = "ÄÖ").AssertFailedAsync("\"ÄÖ\" not found in the response body");
    }

    [Theory]
    [InlineData("application/json", "\uFEFF", "utf-8")]
    [InlineData("application/json", "\uFEFF", "utf-16")]
    [InlineData("application/json; charset=windows-1252", "", "windows-1252")]
    public async Task Reads_JSON_in_the_same_encodings_as_text(string contentType, string head, string encodingName)
    {
        var encoding = CodePagesEncodingProvider.Instance.GetEncoding(encodingName) ?? Encoding.GetEncoding(encodingName);
        await using var server = CreateServer(
            $"HTTP/1.1 200 OK\r\nContent-Type: {contentType}\r\n", encoding.GetBytes($$"""{{head}}{"größe":"5 €"}"""));
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => (e.JsonPath, e.JsonValue) = ("größe", "5 €")).AssertPassedAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(7)]
    public void Finds_text_that_spans_chunks(int chunkLength)
    {
        var present = new StreamingTextMatcher("hello");
        var absent = new StreamingTextMatcher("hell!");
        foreach (var chunk in "hel hehello!".Chunk(chunkLength))
        {
            present.ProcessChunk(chunk);
            absent.ProcessChunk(chunk);
        }

        Assert.Equal((true, false), (present.IsFound, absent.IsFound));
    }

    [Theory]
    [InlineData("audio/mpeg", "")]
    [InlineData("text/html", "hello")]
    public async Task Streaming_response_passes_once_all_expectations_are_met(string contentType, string text)
    {
        await using var server = LoopbackServer.StreamResponse(
            $"HTTP/1.1 200 OK\r\nContent-Type: {contentType}\r\n\r\nhello",
            (_, cancellationToken) => new TaskCompletionSource().Task.WaitAsync(cancellationToken));
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = text).AssertPassedAsync();
    }

    [Theory]
    [InlineData("text/html", "")]
    [InlineData("text/event-stream", "other")]
    public async Task Streaming_response_times_out_if_more_of_it_is_needed(string contentType, string text) =>
        await ProbeHelpers.ProbeEndlessBodyAsync(
                $"HTTP/1.1 200 OK\r\nContent-Type: {contentType}\r\n\r\nhello",
                text,
                (_, cancellationToken) => new TaskCompletionSource().Task.WaitAsync(cancellationToken))
            .AssertFailedAsync("reading the response body timed out after 60s");

    [Theory]
    [InlineData("HTTP/1.1 200 OK\nContent-Length: 5\n\nhello")]
    [InlineData("\r\nhttp/1.1 200\r\nContent-Length: 5\r\n\r\nhello")]
    [InlineData("ICY 200 OK\r\nicy-name: radio\r\n\r\nhello")]
    [InlineData("HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello")]
    [InlineData($"{OkHeaders}X Device: a\r\nno colon\r\nX-Device : a\r\n b\r\nX-Ort: K\u00F6ln\r\nX-Control: a\u0001b\r\n\r\nhello")]
    [InlineData($"{OkHeaders}Content-Length: 5\r\n\r\nhello")]
    [InlineData($"{OkHeaders}Transfer-Encoding: chunked\r\n\r\n5;x=1\r\nhello\r\n0\r\n\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: many\r\n\r\nhello")]
    public async Task Accepts_nonconforming_responses_that_browsers_tolerate(string response)
    {
        await using var server = LoopbackServer.RespondWith(_ => response);
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = "hello").AssertPassedAsync();
    }

    [Theory]
    [InlineData("220 mail.test ESMTP\r\n", "HTTP request failed: malformed HTTP response \"220 mail.test ESMTP\"")]
    [InlineData("", "HTTP request failed: connection closed before a response was received")]
    [InlineData($"{OkHeaders}Content-Length: 6\r\n\r\nhello!", "HTTP request failed: conflicting Content-Length headers: 5 and 6")]
    [InlineData("HTTP/1.1 302 Found\r\nLocation: http://[bad\r\n\r\n", "invalid redirect location \"http://[bad\"")]
    public async Task Rejects_responses_that_browsers_reject(string response, string reason)
    {
        await using var server = LoopbackServer.RespondWith(_ => response);
        await ProbeHelpers.ProbeHttpAsync(server.Url).AssertFailedAsync(reason);
    }

    [Fact]
    public async Task Reports_the_start_of_the_body_when_it_is_not_the_expected_JSON()
    {
        await using var server = LoopbackServer.RespondWith(_ => "HTTP/1.1 200 OK\r\n\r\n<!DOCTYPE html>\n<p>Please sign in");
        await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.JsonPath = "state")
            .AssertFailedAsync("response body is not JSON; it starts with \"<!DOCTYPE html>\"");
    }

    [Theory]
    [InlineData("next?x=1", "GET /a/next?x=1 ")]
    [InlineData("?x=1", "GET /a/?x=1 ")]
    [InlineData("/end of it#part", "GET /end%20of%20it ")]
    [InlineData("/\u00C3\u00BCbersicht", "GET /%C3%BCbersicht ")]
    [InlineData("//127.0.0.1:PORT/a/../end", "GET /end ")]
    [InlineData("HTTP://127.0.0.1:PORT", "GET / ")]
    public async Task Resolves_redirect_locations_like_a_browser(string location, string request)
    {
        var port = 0;
        string GetLocation() => location.Replace("PORT", $"{port}", StringComparison.Ordinal);
        await using var server = LoopbackServer.RespondWith(actualRequest => actualRequest.StartsWith("GET /a/ ", StringComparison.Ordinal)
            ? $"HTTP/1.1 302 Found\r\nLocation: {GetLocation()}\r\nContent-Length: 0\r\n\r\n"
            : actualRequest.StartsWith(request, StringComparison.Ordinal) ? $"{OkHeaders}\r\nhello" : "HTTP/1.1 404 Not Found\r\n\r\n");
        port = server.Port;
        await ProbeHelpers.ProbeHttpAsync($"{server.Url}a/", e => e.Text = "hello").AssertPassedAsync();
    }

    internal static byte[] Compress(byte[] plain, string contentEncoding)
    {
        var compressed = new MemoryStream();
        using (Stream compressor = contentEncoding switch
        {
            "gzip" => new GZipStream(compressed, CompressionLevel.Fastest),
            "deflate" => new ZLibStream(compressed, CompressionLevel.Fastest),
            "br" => new BrotliStream(compressed, CompressionLevel.Fastest),
            "zstd" => new ZstandardStream(compressed, CompressionLevel.Fastest),
            _ => new DeflateStream(compressed, CompressionLevel.Fastest),
        })
        {
            compressor.Write(plain);
        }

        return compressed.ToArray();
    }

    private static LoopbackServer CreateServer(string head, byte[] body) => LoopbackServer.StreamResponse(
        $"{head}Content-Length: {body.Length}\r\n\r\n",
        async (stream, cancellationToken) => await stream.WriteAsync(body, cancellationToken));

    /// <summary>Runs after the parallel tests, because it measures the allocations of the whole process.</summary>
    [Collection(nameof(MemoryTests))]
    [CollectionDefinition(nameof(MemoryTests), DisableParallelization = true)]
    public sealed class MemoryTests
    {
        [Fact]
        public async Task Reads_only_the_first_4_MiB_of_a_decompression_bomb()
        {
            var bomb = Compress(Compress(new byte[200_000_000], "gzip"), "gzip");
            await using var server = CreateServer("HTTP/1.1 200 OK\r\nContent-Encoding: gzip, gzip\r\n", bomb);
            var before = GC.GetTotalAllocatedBytes();
            await ProbeHelpers.ProbeHttpAsync(server.Url, e => e.Text = "hello")
                .AssertFailedAsync("\"hello\" not found in the first 4 MiB of the response body");
            Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, 50_000_000);
        }
    }
}
