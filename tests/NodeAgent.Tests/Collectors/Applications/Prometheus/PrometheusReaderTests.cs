using ClusterMonitor.NodeAgent.Tests.Checks;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Prometheus;

public sealed class PrometheusReaderTests
{
    private const int Interval = 15;

    [Fact]
    public async Task Counter_rate_is_held_between_scrapes_and_has_a_gap_after_a_restart()
    {
        var body = "";
        await using var server = new FakeHttpServer((_, _) => ("200 OK", body));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        var rates = new List<double>();
        foreach (var (startTime, total) in new[] { (100, 0), (100, 150), (100, 450), (86_440, 500), (86_440, 530), (86_470, 3) })
        {
            body = $"orders_total {total}\nprocess_start_time_seconds {startTime}\n";
            await harness.TickAsync(2);
            rates.Add(harness.GetValue("orders_total.rate"));
            await harness.TickAsync(Interval - 2);
            Assert.Equal((total, rates[^1]), (harness.GetValue("orders_total"), harness.GetValue("orders_total.rate")));
        }

        Assert.Equal([double.NaN, 10, 20, double.NaN, 2, double.NaN], rates);
        Assert.Equal(Enumerable.Repeat("/metrics", 6), server.Requests.Select(r => r.Target));
    }

    [Fact]
    public async Task First_percentile_does_not_change_the_schema()
    {
        var count = 0;
        await using var server = new FakeHttpServer((_, _) => ("200 OK", $$"""
            # TYPE wait_seconds histogram
            wait_seconds_bucket{le="0.1"} {{count}}
            wait_seconds_bucket{le="+Inf"} {{count}}
            wait_seconds_sum {{count}}e-2
            wait_seconds_count {{count}}
            """));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(Interval);
        var schema = harness.Schema;
        count = 30;

        await harness.TickAsync(Interval);

        Assert.Same(schema, harness.Schema);
        Assert.Equal((0.095, 2), (harness.GetValue("wait_seconds", "0.95"), harness.GetValue("wait_seconds_count.rate")));
    }

    [Fact]
    public async Task Dead_endpoint_is_down_and_recovers()
    {
        var isUp = true;
        await using var server = new FakeHttpServer((_, _) => isUp ? ("200 OK", "queue 3\n") : null);
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        var observed = new List<(ApplicationState, double, double)>();
        foreach (var state in new[] { true, false, true })
        {
            isUp = state;
            await harness.TickAsync(Interval);
            observed.Add((harness.Info.State, harness.GetValue("application.up"), harness.GetValue("queue")));
        }

        Assert.Equal(
            [
                (ApplicationState.ApplicationOk, 1, 3), (ApplicationState.ApplicationUnreachable, 0, double.NaN),
                (ApplicationState.ApplicationOk, 1, 3),
            ],
            observed);
    }

    [Slow]
    [Theory]
    [InlineData("")]
    [InlineData("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nqueue 3\n")]
    public async Task Endpoint_that_hangs_times_out_without_delaying_samples(string prefix)
    {
        var hasResponded = new TaskCompletionSource();
        await using var server = LoopbackServer.StreamResponse(prefix, (_, token) =>
        {
            hasResponded.TrySetResult();
            return new TaskCompletionSource().Task.WaitAsync(token);
        });
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        harness.Sample();
        await hasResponded.Task;
        for (var second = 0; second < 10; second++)
        {
            harness.Sample();
        }

        await harness.TickAsync(2);

        Assert.Equal((ApplicationState.ApplicationTimedOut, "no response within 10s"), (harness.Info.State, harness.Info.Message));
        Assert.Equal(0, harness.GetValue("application.up"));
    }

    [Theory]
    [InlineData("# A comment that repeats until the size limit is reached.\n", "the response exceeds 16 MiB")]
    [InlineData("x", "the response contains a line longer than 32 KiB")]
    [InlineData("<p>text</p>\n", "the response is not in the Prometheus text format; check the path")]
    public async Task Endless_response_is_rejected(string text, string message)
    {
        var chunk = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat(text, 4096)));
        await using var server = LoopbackServer.StreamResponse("HTTP/1.1 200 OK\r\n\r\n", async (stream, token) =>
        {
            while (true)
            {
                await stream.WriteAsync(chunk, token);
            }
        });

        await AssertInvalidResponseAsync(server, message);
    }

    [Theory]
    [InlineData("404 Not Found\r\n\r\n", "HTTP 404 Not Found")]
    [InlineData("200 OK\r\n\r\n{\"status\": \"ok\"}", "the response is not in the Prometheus text format; check the path")]
    [InlineData("200 OK\r\n\r\n\u0000\u00ff\u0080\n\u0001", "the response is not in the Prometheus text format; check the path")]
    [InlineData("200 OK\r\nContent-Encoding: gzip\r\n\r\n", "compressed responses are not supported")]
    public async Task Unexpected_response_is_rejected(string response, string message)
    {
        await using var server = LoopbackServer.RespondWith(_ => "HTTP/1.1 " + response);

        await AssertInvalidResponseAsync(server, message);
    }

    [Fact]
    public async Task Truncated_response_yields_no_values()
    {
        await using var server = LoopbackServer.RespondWith(_ => "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\na 1\nb 12");
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.Equal("the server closed the connection", harness.Info.Message);
        Assert.Equal([ApplicationErrorMetric.Name, "application.up", "monitor.read_time"], harness.Schema.Descriptors.Select(d => d.Name));
    }

    [Theory]
    [InlineData("token = abc", ApplicationState.ApplicationOk)]
    [InlineData("token = wrong", ApplicationState.ApplicationLoginRefused)]
    [InlineData("", ApplicationState.ApplicationLoginRefused)]
    public async Task Bearer_token_is_sent(string setting, ApplicationState state)
    {
        await using var server = new FakeHttpServer(
            (request, _) => request.Headers.GetValueOrDefault("Authorization") == "Bearer abc" ? ("200 OK", "a 1") : ("401 Denied", ""));
        using var harness = new ApplicationHarness($"shop {{ prometheus = \"{server.Url}/?key=secret\"\n{setting} }}");

        await harness.TickAsync(2);

        Assert.Equal((state, server.Url + "/"), (harness.Info.State, harness.Info.Address));
        Assert.Equal("/?key=secret", Assert.Single(server.Requests).Target);
    }

    [Fact]
    public async Task Invalid_lines_are_reported_together_with_omitted_families()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "a 1\na 2\n" + Family("by_user", 1700));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.EndsWith("by_user (1700); 1 invalid line skipped: duplicate series in a", harness.Info.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Omitted_families_are_named_in_the_status()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", Family("orders", 3) + Family("by_user", 1700));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.Equal(
            "1700 series omitted (limit: 1500 series, 384 KiB of names and labels); set max-series or select metrics with keep. "
                + "Omitted: by_user (1700)",
            harness.Info.Message);
        Assert.Equal(
            "# Omitted metrics and their series counts:\n# by_user (1700)\n"
                + $"monitor.agent.applications.shop {{\n  prometheus = \"{server.Url}/metrics\"\n  keep = [\"PREFIX_*\"]\n}}",
            harness.Info.Setup);
        Assert.Equal((ApplicationState.ApplicationOk, 7), (harness.Info.State, harness.Schema.Count));
        Assert.Equal(1700, harness.GetValue("application.series.omitted"));
    }

    [Fact]
    public async Task Series_limit_can_be_raised_to_8000_counters()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", Family("jobs_total", 8000));
        using var harness = new ApplicationHarness($"shop {{ prometheus = \"{server.Url}\", max-series = 8000 }}");

        await harness.TickAsync(Interval + 2);

        Assert.Equal((0, 0), (harness.GetValue("application.series.omitted"), harness.GetValue("jobs_total.rate", "7999")));
    }

    [Theory]
    [InlineData("ok_total 5", "failed_total 30", 2)]
    [InlineData("failed_total{id=\"a\"} 0", "failed_total{id=\"b\"} 30", 2)]
    [InlineData(null, "failed_total 30", double.NaN)]
    [InlineData("pg_up 0", "failed_total 30", double.NaN)]
    public async Task New_counter_starts_at_zero_if_the_previous_scrape_was_complete(string? first, string second, double rate)
    {
        var body = first;
        await using var server = new FakeHttpServer((_, _) => body is null ? ("500 Error", "") : ("200 OK", body));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(Interval);
        body = second;

        await harness.TickAsync(2);

        Assert.Equal(rate, harness.GetValue("failed_total.rate", second.Contains('{', StringComparison.Ordinal) ? "b" : "shop"));
    }

    [Fact]
    public async Task Counter_that_was_absent_or_omitted_does_not_start_at_zero()
    {
        var body = "";
        await using var server = new FakeHttpServer((_, _) => ("200 OK", body));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        var small = Family("jobs_total", 10);
        foreach (var text in new[] { "flaky_total 900\n" + Family("jobs_total", 1700), small, small + "flaky_total 930\n" })
        {
            body = text;
            await harness.TickAsync(Interval);
        }

        Assert.Equal((1, double.NaN), (harness.GetValue("flaky_total.rate"), harness.GetValue("jobs_total.rate", "9")));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task Rate_of_a_cached_counter_uses_its_timestamps(long unitsPerSecond)
    {
        var seconds = 0L;
        await using var server = new FakeHttpServer(
            (_, _) => ("200 OK", $"cpu_total {seconds} {(1_700_000_000 + seconds) * unitsPerSecond}\n"));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(Interval);
        foreach (var cachedAt in new[] { 10, 30, 30, 60 })
        {
            seconds = cachedAt;
            await harness.TickAsync(Interval);
            Assert.Equal(1, harness.GetValue("cpu_total.rate"));
        }
    }

    [Theory]
    [InlineData("/metrics/", "", 2)]
    [InlineData("/metrics", "too many redirects, the last to /metrics", 6)]
    [InlineData("https://u:secret@127.0.0.1:PORT/m?secret", "redirected to https://127.0.0.1:PORT/m, which is another origin", 1)]
    public async Task Redirect_is_followed_only_on_the_same_origin(string location, string message, int requests)
    {
        await using var server = new FakeHttpServer((request, _) => request.Target == "/metrics/"
            ? ("200 OK", "a 1")
            : ($"307 Moved\r\nLocation: {location.Replace("127.0.0.1:PORT", request.Headers["Host"], StringComparison.Ordinal)}", ""));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.Equal((message.Length == 0 ? 1 : 0, requests), (harness.GetValue("application.up"), server.Requests.Count));
        Assert.Contains(
            message.Replace("PORT", $"{new Uri(server.Url).Port}", StringComparison.Ordinal),
            harness.Info.Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[\"ord*\"]", 7, "")]
    [InlineData("typo", 4, "no metrics match the keep patterns")]
    public async Task Keep_selects_families(string keep, int columns, string message)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", Family("orders", 3) + Family("users", 5));
        using var harness = new ApplicationHarness($"shop {{ prometheus = \"{server.Url}\", keep = {keep} }}");

        await harness.TickAsync(2);

        Assert.Equal((columns, message), (harness.Schema.Count, harness.Info.Message));
    }

    [Fact]
    public async Task Node_limit_is_shared_and_spares_small_endpoints()
    {
        await using var large = FakeHttpServer.WithResponse(
            "200 OK", string.Concat(Enumerable.Range(0, 20).Select(i => Family($"m{i}", 50))));
        await using var small = FakeHttpServer.WithResponse("200 OK", Family("m", 50));
        using var harness = new ApplicationHarness(
            $"a = \"{large.Url}\", b = \"{large.Url}\", c = \"{large.Url}\", d = \"{small.Url}\"");

        await harness.TickAsync(2 * Interval);

        var active = harness.Schema.Descriptors.Where(d => d.Attribute("id") == "0")
            .Where(d => !double.IsNaN(harness.GetValue(d.Name, "0", d.Attribute("application")!)));
        Assert.Equal(
            [("a", 650), ("b", 650), ("c", 650), ("d", 50)],
            active.CountBy(d => d.Attribute("application")!).Select(c => (c.Key, c.Value * 50)).Order());
    }

    [Fact]
    public async Task Changing_labels_do_not_grow_the_schema_without_bound()
    {
        var scrape = 0;
        await using var server = new FakeHttpServer((_, _) => ("200 OK", Family($"run{scrape++}", 200)));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(5 * Interval);

        Assert.Equal((403, 7), (harness.Schema.Count, harness.GetValue("run4", "7")));
    }

    [Fact]
    public async Task Infinite_gauges_exceed_any_threshold_and_the_status_names_other_infinite_metrics()
    {
        var body = "lag +Inf\nfloor -Inf\nratio NaN\n# TYPE sent_total counter\nsent_total +Inf\n";
        await using var server = new FakeHttpServer((_, _) => ("200 OK", body));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(2);
        Assert.Equal("infinite values are not stored: sent_total", harness.Info.Message);
        Assert.True(harness.GetValue("lag") > 1e28 && harness.GetValue("floor") < -1e28);

        body = "lag 1\n";
        await harness.TickAsync(Interval);
        Assert.Equal("", harness.Info.Message);
    }

    private static string Family(string name, int count) =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"{name}{{id=\"{i}\"}} {i}\n"));

    private static async Task AssertInvalidResponseAsync(LoopbackServer server, string message)
    {
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(2);
        Assert.Equal((ApplicationState.ApplicationInvalidResponse, message), (harness.Info.State, harness.Info.Message));
        Assert.Equal(0, harness.GetValue("application.up"));
    }
}
