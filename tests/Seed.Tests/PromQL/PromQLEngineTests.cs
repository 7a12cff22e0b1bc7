using ClusterMonitor.Benchmarks;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.PromQL;

public sealed class PromQLEngineTests
{
    [Fact]
    public async Task Every_eval_of_the_script_passes()
    {
        var lines = await File.ReadAllLinesAsync(Path.Combine(RepositoryPaths.Root, "tests/Seed.Tests/PromQL/engine.test"));
        var log = new StringWriter { NewLine = "\n" };
        var script = new PromQLScript("engine", log);

        await script.RunAsync(lines);

        Assert.Equal("", log.ToString());
        Assert.Equal(lines.Count(line => line.StartsWith("eval", StringComparison.Ordinal)), script.Passed);
    }

    [Theory]
    [InlineData("sum(rate(x[5m])", 15, "unexpected end of input")]
    [InlineData("rate(x)", 5, "must be a range vector")]
    [InlineData("x{job=api}", 6, "a label value in quotes")]
    [InlineData("x{a=~\"(\"}", 5, "invalid regular expression")]
    [InlineData("x{a=~\"a)|(b\"}", 5, "invalid regular expression")]
    [InlineData("x{a=~\"(a)\\\\1\"}", 5, "backreference")]
    [InlineData("x{a=\"\\d\"}", 5, "invalid escape sequence")]
    [InlineData("system.cpu.utilization", 6, "use underscores")]
    [InlineData("1 + avg_ovr_time(x[1m])", 4, "avg_over_time")]
    [InlineData("sum(x)[5m]", 6, "use a subquery")]
    [InlineData("x[5min]", 2, "invalid number or duration")]
    [InlineData("1 > 0", 2, "requires bool")]
    [InlineData("{a=\"\"}", 0, "non-empty matcher")]
    [InlineData("limitk(1, x)", 0, "not supported")]
    [InlineData("x[1m * 2]", 2, "not supported")]
    public void An_error_has_its_position(string text, int position, string message)
    {
        var error = Assert.Throws<PromQLException>(() => PromQLQuery.Parse(text));

        Assert.Contains(message, error.Message);
        Assert.Equal(position, error.Position);
    }

    [Theory]
    [InlineData("(", "1")]
    [InlineData("-", "x")]
    [InlineData("1+", "1")]
    [InlineData("2^", "1")]
    [InlineData("abs(", "x")]
    public void A_deep_expression_is_refused_before_it_can_overflow_the_stack(string repeated, string end) => Assert.Contains(
        "levels",
        Assert.Throws<PromQLException>(() => PromQLQuery.Parse(string.Concat(Enumerable.Repeat(repeated, 100_000)) + end)).Message);

    [Fact]
    public void A_pattern_can_list_ten_thousand_nodes()
    {
        var pattern = string.Join('|', Enumerable.Range(0, 10_000).Select(i => $@"web\-{i}\.example\.org"));

        var matcher = Assert.Single(PromQLQuery.ParseSelector($"{{node=~`({pattern})`}}"));

        Assert.Equal((true, false), (matcher.Matches("web-9999.example.org"), matcher.Matches("web-9999xexample.org")));
    }

    [Theory]
    [InlineData("x", 11_001, "steps")]
    [InlineData("max_over_time(x[1y:1s])", 1, "a subquery has more than")]
    [InlineData("count_values(\"v\", vector(time()))", 11_000, "samples")]
    public void A_query_past_a_limit_is_refused_with_advice(string text, int steps, string message)
    {
        var error = Assert.Throws<PromQLException>(() => Evaluate(text, new QueryRange(0, steps * 1_000L, 1_000), CreateSeries([1])));

        Assert.Matches($"{message}.*; (use|select)", error.Message);
    }

    [Theory]
    [InlineData("sum_over_time")]
    [InlineData("avg_over_time")]
    [InlineData("count_over_time")]
    [InlineData("min_over_time")]
    [InlineData("max_over_time")]
    public void A_sliding_window_gives_the_same_values_as_instant_queries(string function)
    {
        double[] specialValues = [double.NaN, double.PositiveInfinity, double.NegativeInfinity, 1e300, 1e17, Series.StaleMarker];
        for (var seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            var series = CreateSeries([.. Enumerable.Range(0, 400)
                .Select(i => random.Next(60) == 0 ? specialValues[random.Next(6)] : i / 50 % 2 * random.NextDouble())]);

            var sliding = Assert.Single(Evaluate($"{function}(x[20s])", new QueryRange(5_000, 400_000, 1_000), series));

            foreach (var (timeMs, value) in sliding.TimesMs.ToArray().Zip(sliding.Values.ToArray()))
            {
                var expected = Assert.Single(Evaluate($"{function}(x[20s])", QueryRange.At(timeMs), series)).Values.Span[0];
                Assert.True(expected.Equals(value) || Math.Abs(expected - value) <= Math.Abs(expected) * 1e-12, $"{seed} {timeMs}");
            }
        }
    }

    [Theory]
    [InlineData("rate(x[3m])", 180, 3)]
    [InlineData("increase(x[3m])", 180, 540)]
    [InlineData("irate(x[3m])", 180, 6)]
    [InlineData("increase(x[1h])", 180, 540)]
    [InlineData("increase(x[1h])", 3_000, 540)]
    public void Buckets_of_rates_give_the_increase_of_the_time_that_they_cover(string text, int atSeconds, double expected)
    {
        var buckets = new Series(LabelSet.Empty, new long[] { 60_000, 120_000, 180_000 }, new[] { 1.0, 2, 6 })
        {
            Counts = new[] { 60, 60, 60 },
            IsRate = true,
        };

        Assert.Equal(expected, Assert.Single(Evaluate(text, QueryRange.At(atSeconds * 1_000L), buckets)).Values.Span[0], tolerance: 1e-9);
    }

    private static Series CreateSeries(double[] values) => new(LabelSet.Empty, values.Select((_, i) => i * 1_000L).ToArray(), values);

    private static IReadOnlyList<Series> Evaluate(string text, QueryRange range, Series series) => PromQLQuery.Parse(text)
        .Evaluate(range, [new SeriesSet([series])], new QueryContext(new PromQLLimits { MaxSamples = 1_000_000 }, default)).Series;
}
