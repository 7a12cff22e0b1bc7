using FsCheck;
using FsCheck.Fluent;

namespace ClusterMonitor.Messages.Tests;

public sealed class HistorySeriesTests
{
    [Fact]
    public void Concatenation_preserves_the_min_average_and_max_of_every_point() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var combined = new HistorySeries();
            var points = new List<(long TimeMs, double Min, double Avg, double Max)>();
            for (var part = random.Next(4); part >= 0; part--)
            {
                var next = new HistorySeries();
                for (var i = random.Next(20); i > 0; i--)
                {
                    var value = random.Next(5);
                    var spread = random.Next(3) == 0 ? random.Next(1, 3) : 0;
                    points.Add((points.Count, value - spread, value, value + spread));
                    next.Add(points[^1].TimeMs, points[^1].Min, points[^1].Avg, points[^1].Max);
                }

                combined.Add(next);
            }

            return points.SequenceEqual(Enumerable.Range(0, combined.TimeMs.Count)
                .Select(i => (combined.TimeMs[i], combined.MinOf(i), combined.Avg[i], combined.MaxOf(i))));
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(500));

    [Fact]
    public void Min_and_max_are_omitted_for_single_value_points()
    {
        var series = new HistorySeries();
        series.Add(1000, 3, 3, 3);
        series.Add(2000, 1, 3, 4);
        Assert.Equal([1], series.Spread);
        Assert.Equal([1.0], series.Min);
        Assert.Equal([4.0], series.Max);
    }
}
