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
    [InlineData("auto", 850, 25, 0)]
    [InlineData("summed", 850, 25, 0)]
    [InlineData("auto", 0, 81, 600)]
    [LinuxOnly]
    public async Task Buckets_use_the_allowance_for_histograms_and_a_loss_is_counted(string mode, int gauges, int histograms, int omitted)
    {
        var page = Gauges(gauges) + Unlabeled(histograms, bounds: 100);
        await using var server = new FakeHttpServer((_, _) => ("200 OK", page));
        using var harness = new ApplicationHarness($"shop {{ prometheus = \"{server.Url}\", histograms = {mode} }}");

        await harness.TickAsync(2);

        Assert.Equal((100 * histograms) - omitted, harness.Schema.Descriptors.Count(d => d.Attribute("le") is not null));
        Assert.Equal(omitted, harness.GetValue("application.series.omitted"));
        Assert.Matches(omitted == 0 ? "^$" : "^no room for buckets; .*: step75_seconds, ", harness.Info.Message);
    }

    [Fact]
    public async Task Endpoints_share_the_allowance_for_buckets_without_losing_other_series()
    {
        await using var wide = new FakeHttpServer((_, _) => ("200 OK", Unlabeled(60, bounds: 100)));
        await using var large = new FakeHttpServer((_, _) => ("200 OK", Gauges(990)));
        using var harness = new ApplicationHarness($"a = \"{wide.Url}\", b = \"{wide.Url}\", c = \"{large.Url}\"");

        await harness.TickAsync(50);

        Assert.Equal(0, harness.GetValue("application.series.omitted", "c"));
        Assert.All(["a", "b"], name => Assert.Equal(2_800, harness.GetValue("application.series.omitted", name)));
    }

    [Theory]
    [InlineData("auto", 256, "^more than 256 bucket bounds; set histograms = full: step0_seconds$")]
    [InlineData("full", 0, "^$")]
    public async Task Too_many_bounds_count_as_omitted(string mode, int omitted, string message)
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", Unlabeled(1, bounds: 300)));
        using var harness = new ApplicationHarness($"shop {{ prometheus = \"{server.Url}\", histograms = {mode} }}");

        await harness.TickAsync(2);

        Assert.Equal(omitted, harness.GetValue("application.series.omitted"));
        Assert.Matches(message, harness.Info.Message);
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

    [Theory]
    [InlineData(2, 2, 6, "")]
    [InlineData(2_000, 2_000, 0, "wait_seconds_bucket")]
    [InlineData(5_000, 0, 0, "wait_seconds")]
    public async Task Labels_are_kept_while_they_fit_and_buckets_lose_them_first(int routes, int counts, int buckets, string summed)
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", Routes(routes)));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");

        await harness.TickAsync(2);

        Assert.Equal(counts, harness.Schema.Descriptors.Count(d => d.Name == "wait_seconds_count.labeled"));
        Assert.Equal(buckets, harness.Schema.Descriptors.Count(d => d.Name == "wait_seconds_bucket.labeled"));
        Assert.Equal(4 * routes, harness.GetValue("wait_seconds_count"));
        Assert.Equal(summed, string.Concat(harness.Schema.Descriptors.Select(d => d.Attribute("histogram"))));
        Assert.Matches(summed.Length == 0 ? "^$" : $"^histogram labels dropped .*keep.: {summed}$", harness.Info.Message);
    }

    [Fact]
    public async Task Labels_are_dropped_and_restored_as_a_histogram_grows_and_shrinks()
    {
        var page = TwoRoutes;
        await using var server = new FakeHttpServer((_, _) => ("200 OK", page));
        using var harness = new ApplicationHarness($"shop = \"{server.Url}\"");
        await harness.TickAsync(15);

        page = Routes(5_000);
        await harness.TickAsync(15);
        Assert.DoesNotContain(harness.Schema.Descriptors, d => d.Attribute("route") is not null);
        Assert.Equal(20_000, harness.GetValue("wait_seconds_count"));

        page = TwoRoutes;
        await harness.TickAsync(30);
        Assert.Equal((40, ""), (harness.GetValue("wait_seconds_count.labeled", "b"), harness.Info.Message));
        Assert.DoesNotContain(harness.Schema.Descriptors, d => d.Name == HistogramColumns.SummedMetric);
    }

    [Fact]
    public async Task Endpoints_share_the_capacity_for_labels()
    {
        await using var server = new FakeHttpServer((_, _) => ("200 OK", Routes(1_500)));
        using var harness = new ApplicationHarness($"a = \"{server.Url}\", b = \"{server.Url}\"");

        for (var scrape = 0; scrape < 4; scrape++)
        {
            await harness.TickAsync(15);
            Assert.InRange(harness.Schema.Descriptors.Count(d => d.Attribute("route") is not null), 3_000, 8_000);
        }

        Assert.All(harness.Lines, line => Assert.EndsWith(": wait_seconds_bucket", line.Application.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("summed", 1, "^$")]
    [InlineData("auto", 300, "^histogram labels dropped .*200.*: wait_seconds$")]
    public async Task The_setting_or_an_invalid_label_causes_summing(string mode, int labelLength, string message)
    {
        var page = TwoRoutes + Route(new string('x', labelLength), ("+Inf", 1));
        await using var server = new FakeHttpServer((_, _) => ("200 OK", page));
        using var harness = new ApplicationHarness($"shop {{ prometheus = \"{server.Url}\", histograms = {mode} }}");

        await harness.TickAsync(2);

        Assert.Equal((45, 1), (harness.GetValue("wait_seconds_count"), harness.GetValue(HistogramColumns.SummedMetric)));
        Assert.DoesNotContain(harness.Schema.Descriptors, HistogramColumns.IsLabeled);
        Assert.Matches(message, harness.Info.Message);
    }

    [Fact]
    public void Unknown_mode_is_rejected() => Assert.Contains(
        "must be auto, summed or full",
        Assert.ThrowsAny<UserError>(() => ApplicationHarness.LoadSettings("{ a { prometheus = \"http://a\", histograms = all } }")).Message,
        StringComparison.Ordinal);

    private static IEnumerable<(string, double)> GetBuckets(ApplicationHarness harness) => harness.Schema.Descriptors
        .Where(d => d is { Name: "wait_seconds_bucket", Kind: MetricKind.Counter })
        .Select(d => (d.Attribute("le")!, harness.GetValue(d.Name, [.. d.Attributes.Select(a => a.Value)])));

    private static string Routes(int count) =>
        Header + string.Concat(Enumerable.Range(0, count).Select(i => Route($"{i}", ("0.1", 1), ("1.0", 2), ("+Inf", 4))));

    private static string Unlabeled(int count, int bounds) => string.Concat(Enumerable.Range(0, count).Select(i =>
        $"# TYPE step{i}_seconds histogram\n"
        + string.Concat(Enumerable.Range(1, bounds).Select(le => $"step{i}_seconds_bucket{{le=\"{le}\"}} 5\n"))
        + $"step{i}_seconds_sum 2\nstep{i}_seconds_count 5\n"));

    private static string Gauges(int count) => string.Concat(Enumerable.Range(0, count).Select(i => $"depth{{id=\"{i}\"}} 1\n"));

    private static string Route(string route, params (string Bound, int Count)[] buckets) =>
        string.Concat(buckets.Select(b => $"wait_seconds_bucket{{route=\"{route}\",le=\"{b.Bound}\"}} {b.Count}\n"))
            + $"wait_seconds_sum{{route=\"{route}\"}} 1\nwait_seconds_count{{route=\"{route}\"}} {buckets[^1].Count}\n";
}
