using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Prometheus;

public sealed class ScrapeParserTests
{
    private ScrapeParser _parser = new("shop", new FamilyFilter([]));

    [Fact]
    public async Task Series_have_their_type_unit_and_application()
    {
        var result = await ScrapeAsync("""
            # HELP sent_bytes_total Bytes sent.
            # TYPE sent_bytes_total counter
            sent_bytes_total{path="/a} \"b\"",code="200"} 1.5e3 1700000000000
            # TYPE jobs counter
            jobs_total 7 # {trace_id="abc"} 1
            {"queue.depth",application="billing"} 4
            temperature_celsius -Inf
            # EOF
            """);

        Assert.Equal(
            [
                ("sent_bytes_total{application=shop,code=200,path=/a} \"b\"}", MetricKind.Counter, "By", 1500),
                ("jobs_total{application=shop}", MetricKind.Counter, "", 7),
                ("queue_depth{application=shop,exported_application=billing}", MetricKind.Gauge, "", 4),
                ("temperature_celsius{application=shop}", MetricKind.Gauge, "Cel", -1e29),
            ],
            result.Values.Select(v => (v.Metric.ToString(), v.Metric.Kind, v.Metric.Unit, v.Value)));
        Assert.Null(result.InvalidLines);
    }

    [Fact]
    public async Task Summaries_keep_their_quantiles_and_creation_times_are_dropped()
    {
        var result = await ScrapeAsync("""
            # TYPE rpc_seconds summary
            rpc_seconds{quantile="0.9"} 0.25
            rpc_seconds_sum 12.5
            rpc_seconds_count 100
            rpc_seconds_created 1.7e9
            # TYPE calls_total counter
            calls_total 3
            # TYPE calls_created gauge
            calls_created 1.7e9
            # TYPE users_created gauge
            users_created 9
            """);

        Assert.Equal(
            [
                ("rpc_seconds", MetricKind.Gauge, 0.25), ("rpc_seconds_sum", MetricKind.Counter, 12.5),
                ("rpc_seconds_count", MetricKind.Counter, 100), ("calls_total", MetricKind.Counter, 3),
                ("users_created", MetricKind.Gauge, 9),
            ],
            result.Values.Select(v => (v.Metric.Name, v.Metric.Kind, v.Value)));
    }

    [Fact]
    public async Task Histogram_is_summed_over_labels_with_percentiles_of_the_last_interval()
    {
        var first = await ScrapeAsync(Histogram(("a", 0, 0, 500), ("b,le=", 0, 0, 0)));
        var second = await ScrapeAsync(Histogram(("a", 40, 60, 560), ("b,le=", 0, 38, 40)));

        Assert.Equal([500, 250, double.NaN, double.NaN, double.NaN, 0, 0, 500], first.Values.Select(v => v.Value));
        Assert.Equal(
            [
                ("wait_seconds_count{application=shop}", "", 600),
                ("wait_seconds_sum{application=shop}", "s", 300),
                ("wait_seconds{application=shop,quantile=0.5}", "s", Math.Round(0.1 + (0.9 * 10 / 58), 9)),
                ("wait_seconds{application=shop,quantile=0.95}", "s", Math.Round(0.1 + (0.9 * 55 / 58), 9)),
                ("wait_seconds{application=shop,quantile=0.99}", "s", 1),
                ("wait_seconds_bucket{application=shop,le=0.1}", "", 40),
                ("wait_seconds_bucket{application=shop,le=1.0}", "", 98),
                ("wait_seconds_bucket{application=shop,le=+Inf}", "", 600),
            ],
            second.Values.Select(v => (v.Metric.ToString(), v.Metric.Unit, Math.Round(v.Value, 9))));
    }

    [Fact]
    public async Task Percentiles_are_missing_without_observations_and_after_a_reset()
    {
        await ScrapeAsync(Histogram(("a", 10, 20, 20)));

        Assert.Equal(double.NaN, Median(await ScrapeAsync(Histogram(("a", 10, 20, 20)))));
        Assert.Equal(double.NaN, Median(await ScrapeAsync(Histogram(("a", 2, 30, 30)))));
        Assert.Equal(0.05, Median(await ScrapeAsync(Histogram(("a", 4, 32, 32)))));
    }

    [Fact]
    public async Task Changed_start_time_is_a_reset_even_if_the_counters_are_higher()
    {
        var medians = new List<double>();
        foreach (var (startTime, count) in new[] { (100, 0), (100, 150), (200, 180), (200, 480) })
        {
            medians.Add(Median(await ScrapeAsync(Histogram(("a", count, count, count)) + $"process_start_time_seconds {startTime}\n")));
        }

        Assert.Equal([double.NaN, 0.05, double.NaN, 0.05], medians);
    }

    [Fact]
    public async Task Largest_families_are_omitted_whole_and_reported_by_name()
    {
        var text = Family("large", 8) + Family("small", 2) + Family("huge", 50) + Family("medium", 5);

        for (var scrape = 0; scrape < 3; scrape++)
        {
            var result = await ScrapeAsync(text, maxSeries: 10);

            Assert.Equal([("small", 2), ("medium", 5)], result.Values.CountBy(v => v.Metric.Name).Select(c => (c.Key, c.Value)));
            Assert.Equal([("huge", 50), ("large", 8)], result.Omitted.AsEnumerable());
            Assert.Equal(65, result.Demand.SeriesCount);
        }
    }

    [Fact]
    public async Task Omitted_family_returns_when_it_fits()
    {
        await ScrapeAsync(Family("a", 4) + Family("b", 8), maxSeries: 10);
        await ScrapeAsync(Family("a", 4) + Family("b", 6), maxSeries: 10);

        var result = await ScrapeAsync(Family("a", 4) + Family("b", 6), maxSeries: 10);

        Assert.Equal(10, result.Values.Length);
        Assert.Empty(result.Omitted);
    }

    [Fact]
    public async Task Families_with_long_labels_are_omitted_by_size()
    {
        var label = new string('x', 200);
        var wide = string.Concat(Enumerable.Range(0, 300).Select(i => $"wide{{a=\"{label}\",b=\"{label}\",id=\"{i}\"}} 1\n"));

        var result = await ScrapeAsync(wide + Family("narrow", 400));

        Assert.Equal(("wide", 300), Assert.Single(result.Omitted));
        Assert.Equal(400, result.Values.Length);
    }

    [Fact]
    public async Task Number_of_tracked_families_is_limited()
    {
        var result = await ScrapeAsync(
            string.Concat(Enumerable.Range(0, ScrapeParser.MaxFamilies + 7).Select(i => $"m{i} 1\n")), maxSeries: 10);

        Assert.Equal(10, result.Values.Length);
        Assert.Equal(("other families", 7), result.Omitted[^1]);
    }

    [Fact]
    public async Task Runtime_families_are_dropped_unless_a_keep_pattern_selects_them()
    {
        var text = "go_goroutines 5\npromhttp_requests 1\norders 2\n" + Histogram(("a", 1, 1, 1));

        var byDefault = await ScrapeAsync(text);
        _parser = new ScrapeParser("shop", new FamilyFilter(["go_*", "wait_seconds"]));
        var byPattern = await ScrapeAsync(text);

        Assert.Equal(["orders", "wait_seconds_count", "wait_seconds_sum", "wait_seconds", "wait_seconds_bucket"], GetNames(byDefault));
        Assert.Equal(
            ["go_goroutines", "wait_seconds_count", "wait_seconds_sum", "wait_seconds", "wait_seconds_bucket"], GetNames(byPattern));
        Assert.Empty(byPattern.Omitted);
    }

    [Theory]
    [InlineData("mysql_global_variables_max_connections")]
    [InlineData("mysql_global_variables_innodb_buffer_pool_size")]
    public async Task MySql_settings_are_dropped_except_those_that_alerts_and_dashboards_use(string name)
    {
        var result = await ScrapeAsync($"mysql_global_variables_port 3306\n{name} 151\nmysql_up 1\n");

        Assert.Equal([name, "mysql_up"], GetNames(result));
    }

    [Fact]
    public async Task Type_applies_only_to_the_declared_family()
    {
        var result = await ScrapeAsync("""
            # TYPE jobs counter
            jobs_total 3
            jobs_running 7
            # TYPE threads_total counter
            threads_total 1
            # TYPE threads_created counter
            threads_created 2
            """);

        Assert.Equal(
            [MetricKind.Counter, MetricKind.Gauge, MetricKind.Counter, MetricKind.Counter], result.Values.Select(v => v.Metric.Kind));
    }

    [Fact]
    public async Task OpenMetrics_infinity_names_and_repeated_points_are_valid()
    {
        var result = await ScrapeAsync("a -Infinity\n{\"温\"} 1\n{\"湿\"} 2\nb 3 10.5\nb 4 11\n");

        Assert.Equal([("a", -1e29), ("_6e29_", 1), ("_6e7f_", 2), ("b", 4)], result.Values.Select(v => (v.Metric.Name, v.Value)));
        Assert.Null(result.InvalidLines);
    }

    [Fact]
    public async Task Container_labels_are_dropped_unless_they_are_kept()
    {
        var labels = string.Concat(Enumerable.Range(0, 20).Select(i => $"container_label_{i}=\"{{a,\\\"b\","));
        var text = $"memory{{{labels}name=\"container_label_\"}} 1";
        _parser = new ScrapeParser("shop", new FamilyFilter([]) { KeepLabels = ["*_7"] });
        var filtered = await ScrapeAsync(text);
        _parser = new ScrapeParser("shop", new FamilyFilter([]) { KeepLabels = ["*"] });
        var unfiltered = await ScrapeAsync(text);

        Assert.Equal("memory{application=shop,container_label_7={a,\"b,name=container_label_}", $"{Assert.Single(filtered.Values).Metric}");
        Assert.Equal((0, 1), (filtered.OmittedCount, unfiltered.OmittedCount));
    }

    [Fact]
    public async Task Series_and_types_follow_the_latest_response()
    {
        await ScrapeAsync("# TYPE a gauge\na{id=\"1\"} 1\nb 1\n");

        var value = Assert.Single((await ScrapeAsync("# TYPE a counter\na{id=\"1\"} 2\n")).Values);

        Assert.Equal(("a", MetricKind.Counter, 2), (value.Metric.Name, value.Metric.Kind, value.Value));
    }

    [Theory]
    [InlineData("b{x=\"1} 1", "syntax error on line 2")]
    [InlineData("b one", "syntax error on line 2")]
    [InlineData("a 2", "duplicate series in a")]
    [InlineData("b{x=\"1\",x=\"2\"} 1", "b: duplicate label x")]
    [InlineData("# TYPE go histogram\ngo_bucket 1", "go: histogram bucket without a valid le label")]
    public async Task Invalid_line_is_reported_and_does_not_affect_other_lines(string line, string error)
    {
        for (var scrape = 0; scrape < 2; scrape++)
        {
            var result = await ScrapeAsync($"a 1\n{line}\nc 3");

            Assert.Equal($"1 invalid line skipped: {error}", result.InvalidLines);
            Assert.Equal([1, 3], result.Values.Select(v => v.Value).Where(double.IsFinite));
        }
    }

    [Fact]
    public async Task Known_series_are_parsed_without_allocating_per_series()
    {
        var body = new MemoryStream(Encoding.UTF8.GetBytes(Family("requests_total", 1000)));
        var allocated = 0L;
        for (var scrape = 0; scrape < 2; scrape++)
        {
            body.Position = 0;
            var before = GC.GetAllocatedBytesForCurrentThread();
            _parser.Begin(new SeriesSize(1000, 100_000));
            await ExpositionReader.ReadAsync(body, _parser, CancellationToken.None);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Assert.Equal(1000, _parser.Complete(followsFailure: false).Values.Length);
        Assert.InRange(allocated, 0, 4096);
    }

    private static IEnumerable<string> GetNames(ScrapeResult result) => result.Values.Select(v => v.Metric.Name).Distinct();

    private static double Median(ScrapeResult result) => result.Values.Single(v => v.Metric.Attribute("quantile") == "0.5").Value;

    private static string Family(string name, int count) =>
        string.Concat(Enumerable.Range(0, count).Select(i => $"{name}{{id=\"{i}\"}} {i}\n"));

    private static string Histogram(params (string Route, int UpTo100Ms, int UpTo1S, int Total)[] routes) =>
        "# TYPE wait_seconds histogram\n" + string.Concat(routes.Select(r => $$"""
            wait_seconds_bucket{le="0.1",route="{{r.Route}}"} {{r.UpTo100Ms}}
            wait_seconds_bucket{route="{{r.Route}}",le="1.0"} {{r.UpTo1S}}
            wait_seconds_bucket{route="{{r.Route}}", le="+Inf"} {{r.Total}}
            wait_seconds_sum{route="{{r.Route}}"} {{r.Total / 2}}
            wait_seconds_count{route="{{r.Route}}"} {{r.Total}}

            """));

    private async Task<ScrapeResult> ScrapeAsync(string text, int maxSeries = 1000)
    {
        _parser.Begin(new SeriesSize(maxSeries, 100_000));
        await ExpositionReader.ReadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)), _parser, CancellationToken.None);
        return _parser.Complete(followsFailure: false);
    }
}
