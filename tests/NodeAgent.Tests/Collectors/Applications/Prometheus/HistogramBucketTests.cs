namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Prometheus;

public sealed class HistogramBucketTests
{
    private const string Header = "# TYPE wait_seconds histogram\n";

    private static readonly string TwoRoutes = Header + Route("a", ("0.1", 1), ("1.0", 2), ("+Inf", 4))
        + Route("b", ("0.1", 10), ("1.0", 20), ("+Inf", 40));

    [Fact]
    public async Task Buckets_are_summed_over_labels_and_have_no_rate_columns()
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", TwoRoutes));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.Equal([("+Inf", 44), ("0.1", 11), ("1.0", 22)], GetBuckets(harness));
        Assert.Equal(
            ["wait_seconds_count.rate", "wait_seconds_sum.rate"],
            harness.Schema.Descriptors.Where((_, column) => harness.Schema.Rates.IsRate(column)).Select(d => d.Name));
    }

    [Fact]
    public async Task Label_sets_with_different_bounds_are_summed_at_their_common_bounds()
    {
        var count = 0;
        await using var server = new FakeHttpServer((_, _) => ("200 OK", Header
            + Route("a", ("0.1", 0), ("0.25", count), ("10", count), ("+Inf", count))
            + Route("b", ("0.25", count), ("5", count), ("+Inf", count))));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(15);
        count = 50;

        await harness.TickAsync(15);

        Assert.Equal([("+Inf", 100), ("0.25", 100)], GetBuckets(harness));
        Assert.Equal(0.2375, harness.GetValue("wait_seconds", "0.95"));
    }

    [Theory]
    [InlineData(992, 3, "")]
    [InlineData(993, 0, "no room for the buckets of wait_seconds; set max-series or select metrics with keep")]
    public async Task Buckets_are_dropped_first_and_do_not_count_as_omitted(int gauges, int buckets, string message)
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", TwoRoutes + Gauges(gauges)));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.Equal((buckets, message), (GetBuckets(harness).Count(), harness.Info.Message));
        Assert.Equal((0, 44), (harness.GetValue("application.series.omitted"), harness.GetValue("wait_seconds_count")));
    }

    [Fact]
    public async Task Buckets_do_not_take_the_node_limit_from_other_endpoints()
    {
        var wide = Header + Route("a", [.. Enumerable.Range(1, 199).Select(i => ($"{i}", 0)), ("+Inf", 0)]);
        await using var small = new FakeHttpServer((_, _) => ("200 OK", wide));
        await using var large = new FakeHttpServer((_, _) => ("200 OK", Gauges(990)));
        using var harness = new ApplicationHarness($"a = \"{small.Url}\", b = \"{large.Url}\", c = \"{large.Url}\"");

        await harness.TickAsync(50);

        Assert.All(["a", "b", "c"], name => Assert.Equal(0, harness.GetValue("application.series.omitted", name)));
        var status = harness.Lines.Single(line => line.Name == "a").Application;
        Assert.StartsWith("no room for the buckets", status.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1990, 6)]
    public async Task Full_histograms_keep_their_labels_and_report_omitted_buckets(int gauges, int omitted)
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", TwoRoutes + Gauges(gauges)));
        using var harness = new ApplicationHarness(
            $"shop {{ prometheus = \"{server.Url}\", histograms = full, max-series = 2000, keep = [wait_seconds, depth] }}");

        await harness.TickAsync(2);

        Assert.Equal((6 - omitted, omitted), (GetBuckets(harness).Count(), harness.GetValue("application.series.omitted")));
        Assert.Equal((4, 40), (harness.GetValue("wait_seconds_count", "a"), harness.GetValue("wait_seconds_count", "b")));
        Assert.Equal(2, harness.Schema.Descriptors.Count(d => d is { Name: "wait_seconds_sum", Kind: MetricKind.Counter }));
        Assert.Equal(3, harness.Schema.Descriptors.Count(d => d.Name == "wait_seconds"));
        Assert.DoesNotContain(harness.Schema.Descriptors, d => d.Name == "wait_seconds_bucket.rate");
    }

    [Fact]
    public void Unknown_mode_is_rejected() => Assert.Contains(
        "must be summed or full",
        Assert.ThrowsAny<UserError>(() => ApplicationHarness.LoadSettings("{ a { prometheus = \"http://a\", histograms = all } }")).Message,
        StringComparison.Ordinal);

    private static IEnumerable<(string, double)> GetBuckets(ApplicationHarness harness) => harness.Schema.Descriptors
        .Where(d => d is { Name: "wait_seconds_bucket", Kind: MetricKind.Counter })
        .Select(d => (d.Attribute("le")!, harness.GetValue(d.Name, [.. d.Attributes.Select(a => a.Value)])));

    private static string Gauges(int count) => string.Concat(Enumerable.Range(0, count).Select(i => $"depth{{id=\"{i}\"}} 1\n"));

    private static string Route(string route, params (string Bound, int Count)[] buckets) =>
        string.Concat(buckets.Select(b => $"wait_seconds_bucket{{route=\"{route}\",le=\"{b.Bound}\"}} {b.Count}\n"))
            + $"wait_seconds_sum{{route=\"{route}\"}} 1\nwait_seconds_count{{route=\"{route}\"}} {buckets[^1].Count}\n";
}
