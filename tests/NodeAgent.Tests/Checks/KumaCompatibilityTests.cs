using static ClusterMonitor.Messages.CheckOutcome;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Compares the outcomes with and without kuma-compatible. The former are those of Uptime Kuma 2.5.3.</summary>
public sealed class KumaCompatibilityTests
{
    private const string Ok = "HTTP/1.1 200 OK\r\n";

    [Theory]
    [InlineData(300)]
    [InlineData(304)]
    [InlineData(305)]
    [InlineData(399)]
    public async Task Follows_any_3xx_status_with_a_location(int status)
    {
        await using var server = LoopbackServer.RespondWith(request =>
            request.StartsWith("GET /ok ", StringComparison.Ordinal) ? $"{Ok}\r\n" : $"HTTP/1.1 {status} Moved\r\nLocation: /ok\r\n\r\n");
        Assert.Equal((Passed, Failed), await ProbeAsync(server, new() { Statuses = { 200 } }));
        Assert.Equal((Failed, Passed), await ProbeAsync(server, new() { Statuses = { status } }));
        Assert.Equal((Failed, Failed), await ProbeAsync(server, new() { Statuses = { 200 }, DisableRedirects = true }));
    }

    [Fact]
    public async Task Ignores_cookies_without_TLS()
    {
        await using var server = LoopbackServer.RespondWith(request => request.Contains("Cookie: a=b", StringComparison.Ordinal)
            ? $"{Ok}\r\n"
            : "HTTP/1.1 302 Found\r\nLocation: /\r\nSet-Cookie: a=b\r\n\r\n");
        Assert.Equal((Failed, Passed), await ProbeAsync(server, new()));
    }

    [Theory]
    [InlineData(16_380, Passed)]
    [InlineData(16_381, Failed)]
    public async Task Limits_headers_to_16_KiB(int valueLength, CheckOutcome expected)
    {
        await using var server = LoopbackServer.RespondWith(_ => $"{Ok}X: {new string('x', valueLength)}\r\n\r\n");
        Assert.Equal((expected, Passed), await ProbeAsync(server, new()));
    }

    [Theory]
    [InlineData("gzip", "gzip", Passed, Passed)]
    [InlineData("gzip", "deflate", Failed, Failed)]
    [InlineData("deflate", "deflate", Passed, Passed)]
    [InlineData("deflate", "raw", Failed, Failed)]
    [InlineData("zstd", "zstd", Failed, Passed)]
    [InlineData("x-gzip", "gzip", Failed, Passed)]
    [InlineData("GZIP", "gzip", Failed, Passed)]
    [InlineData("br", "br", Failed, Passed)]
    public async Task Decodes_only_gzip_and_zlib(string header, string format, CheckOutcome expected, CheckOutcome expectedByDefault)
    {
        await using var server = CreateCompressingServer(header, format);
        Assert.Equal((expected, expectedByDefault), await ProbeAsync(server, new() { Text = "hellohello" }));
    }

    [Fact]
    public async Task Does_not_find_unwanted_text_in_a_Brotli_body()
    {
        await using var server = CreateCompressingServer("br", "br");
        Assert.Equal((Passed, Failed), await ProbeAsync(server, new() { NotText = "hellohello" }));
    }

    [Theory]
    [InlineData(4, 60, "60s")]
    [InlineData(30, 40, "70s")]
    public async Task Reading_the_body_extends_the_timeout_by_at_most_10_seconds(int headerSeconds, int remainingSeconds, string limit)
    {
        var time = new TimeoutRecorder();
        await using var server = new LoopbackServer(async (stream, cancellationToken) =>
        {
            await LoopbackServer.ReadRequestAsync(stream, cancellationToken);
            time.Elapsed = TimeSpan.FromSeconds(headerSeconds);
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{Ok}\r\n"), cancellationToken);
            await WaitForCloseAsync(stream, cancellationToken);
        });
        await ProbeHelpers.CreateProber(time).ProbeAsync(ProbeHelpers.CreateHttpTask(server.Url, http => http.KumaCompatible = true))
            .AssertFailedAsync($"reading the response body timed out after {limit}");
        Assert.Equal(TimeSpan.FromSeconds(remainingSeconds), time.DueTime);
    }

    [Fact]
    public async Task Reading_the_headers_restarts_the_timeout_if_redirects_are_disabled()
    {
        var time = new TimeoutRecorder();
        await using var server = LoopbackServer.StreamResponse(Ok, WaitForCloseAsync);
        var task = ProbeHelpers.CreateHttpTask(server.Url, http => (http.KumaCompatible, http.DisableRedirects) = (true, true));
        await ProbeHelpers.CreateProber(time).ProbeAsync(task).AssertFailedAsync("HTTP request timed out after 60s");
        Assert.Equal(TimeSpan.FromSeconds(60), time.DueTime);
    }

    private static Task WaitForCloseAsync(Stream stream, CancellationToken cancellationToken) =>
        stream.CopyToAsync(Stream.Null, cancellationToken);

    private static LoopbackServer CreateCompressingServer(string header, string format)
    {
        var body = HttpCompatibilityTests.Compress(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("hello", 99))), format);
        return LoopbackServer.RespondWith(_ => $"{Ok}Content-Encoding: {header}\r\n\r\n{Encoding.Latin1.GetString(body)}");
    }

    private static async Task<(CheckOutcome Compatible, CheckOutcome Default)> ProbeAsync(LoopbackServer server, HttpOptions options)
    {
        var task = ProbeHelpers.CreateHttpTask(server.Url, http => http.MergeFrom(options));
        var defaultResult = await ProbeHelpers.ProbeAsync(task);
        task.Http.KumaCompatible = true;
        return ((await ProbeHelpers.ProbeAsync(task)).Outcome, defaultResult.Outcome);
    }

    /// <summary>Records the due time of a restarted timer, and fires the timer immediately.</summary>
    private sealed class TimeoutRecorder : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public TimeSpan DueTime { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new RecordingTimer(this, base.CreateTimer(callback, state, dueTime, period));

        private sealed class RecordingTimer(TimeoutRecorder recorder, ITimer inner) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                recorder.DueTime = dueTime;
                return inner.Change(TimeSpan.Zero, period);
            }

            public void Dispose() => inner.Dispose();

            public ValueTask DisposeAsync() => inner.DisposeAsync();
        }
    }
}
