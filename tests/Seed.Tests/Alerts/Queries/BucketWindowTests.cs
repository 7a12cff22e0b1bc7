using ClusterMonitor.Seed.Alerts.Queries;
using ClusterMonitor.Seed.PromQL;

namespace ClusterMonitor.Seed.Tests.Alerts.Queries;

public sealed class BucketWindowTests
{
    [Theory]
    [InlineData("avg_over_time", 300)]
    [InlineData("min_over_time", 45)]
    [InlineData("max_over_time", 3_600)]
    [InlineData("count_over_time", 10)]
    [InlineData("last_over_time", 600)]
    [InlineData("deriv", 600)]
    [InlineData("rate", 3_600)]
    [InlineData("increase", 60)]
    public void A_window_agrees_with_the_raw_samples_to_within_one_bucket(string function, int rangeSeconds)
    {
        var random = new Random(rangeSeconds);
        var query = PromQLQuery.Parse($"{function}(a[{rangeSeconds}s])");
        var selector = query.GetSelectors(QueryRange.At(0))[0];
        var isRate = selector.Aggregation == SampleAggregation.Rate;
        var window = new BucketWindow(selector.RangeMs, selector.Aggregation);
        var times = Enumerable.Range(0, 3 * rangeSeconds).Select(second => 1_700_000_000_400 + (second * 1000L)).ToArray();
        var values = times.Select((_, second) => 100 + (second * 10.0 / rangeSeconds) + (random.NextDouble() / 10)).ToArray();

        // The first half comes from the history, after live samples have already arrived.
        var half = times.Length / 2;
        window.Add(times[half], values[half]);
        window.Fill(new Series(LabelSet.Empty, times.AsMemory(..half), values.AsMemory(..half)));
        for (var i = half + 1; i < times.Length; i++)
        {
            window.Add(times[i], values[i]);
            var nowMs = times[i] + random.Next(1000);
            var points = new PointBuffer();
            window.Read(nowMs, points);

            var expected = Evaluate(new Series(LabelSet.Empty, times.AsMemory(..(i + 1)), values.AsMemory(..(i + 1))) { IsRate = isRate });
            Assert.InRange(Evaluate(points.TakeSeries(LabelSet.Empty, isRate)!) / expected, 0.96, 1.04);

            double Evaluate(Series series) => query
                .Evaluate(QueryRange.At(nowMs), [new SeriesSet([series])], new QueryContext(new PromQLLimits(), default))
                .Series[0].Values.Span[0];
        }
    }
}
