namespace ClusterMonitor.Seed.Tests.Alerting.Alerts;

public sealed class TrendEstimatorTests
{
    private static TrendEstimator CreateTrend(Func<int, double> valueAt, int seconds, long windowMs = 6 * 3_600_000)
    {
        var trend = new TrendEstimator(windowMs);
        for (var i = 0; i < seconds; i++)
        {
            trend.Add(1_700_000_000_000 + (i * 1000L), valueAt(i));
        }

        return trend;
    }

    [Fact]
    public void Predicts_the_time_until_full_for_a_linear_increase()
    {
        // The value starts at 10% and rises by 1% per minute, so 85 minutes remain after 5 minutes.
        var trend = CreateTrend(i => 0.1 + (i / 6000.0), 300);
        Assert.InRange(trend.EstimateSecondsTo(1, 0.15), 5_000, 5_200);
        Assert.Equal("full in 1h 25m", trend.Format(0.15, 1));
        Assert.Equal("no capacity left", trend.Format(1, 1));
        Assert.Equal("no capacity left", new TrendEstimator(3_600_000).Format(0.999, 1));
    }

    [Fact]
    public void Discards_samples_older_than_the_window()
    {
        // The value is flat for 10 hours and then rises for 6 hours, so the window contains only the rise.
        var trend = CreateTrend(i => i < 36_000 ? 0.5 : 0.5 + ((i - 36_000) * 1e-5), 36_000 + 21_600);
        Assert.InRange(trend.Slope, 0.9e-5, 1.1e-5);
        Assert.InRange(trend.SpanMs, 5 * 3_600_000, 7 * 3_600_000);
    }

    [Theory]
    [InlineData(60)]
    [InlineData(7_200)]
    public void Single_step_increase_is_reported_as_not_growing(int stepAtSeconds)
    {
        var trend = CreateTrend(i => i < stepAtSeconds ? 0.2 : 0.92, stepAtSeconds + Math.Max(40, stepAtSeconds));
        Assert.Equal("not growing", trend.Format(0.92, 1));
    }

    [Theory]
    [InlineData(20, 1)]
    [InlineData(100, 6)]
    [InlineData(400, 9)]
    [InlineData(4_000, 1)]
    [InlineData(4_000, 6)]
    public void A_single_step_never_gives_a_forecast(int earliestSecond, int durationSeconds)
    {
        // The offsets cover every position of the step within a bucket.
        for (var start = earliestSecond; start < earliestSecond + 90; start++)
        {
            var trend = new TrendEstimator(3_600_000);
            for (var second = 0; second < start + 1_500; second++)
            {
                var value = 0.2 + (0.72 * Math.Clamp((second - start) / (double)durationSeconds, 0, 1));
                trend.Add(1_700_000_000_000 + (second * 1000L), value);
                Assert.Matches("^(not growing|trend not available yet)$", trend.Format(value, 1));
            }
        }
    }

    [Fact]
    public void A_step_after_an_earlier_one_was_reverted_gives_no_forecast()
    {
        var trend = CreateTrend(i => i is (> 1_000 and < 1_600) or > 3_300 ? 0.92 : 0.2, 3_600, windowMs: 3_600_000);
        Assert.Equal("not growing", trend.Format(0.92, 1));
    }

    [Fact]
    public void A_step_does_not_change_the_forecast_for_steady_growth()
    {
        var trend = CreateTrend(i => 0.1 + (i * 1e-5) + (i > 20_000 ? 0.5 : 0), 21_600);
        Assert.InRange(trend.Slope, 0.9e-5, 1.1e-5);
    }

    [Fact]
    public void Growth_that_has_just_started_and_continues_is_not_a_step()
    {
        var trend = CreateTrend(i => 0.2 + (Math.Max(0, i - 21_600) * 2e-4), 22_800);
        Assert.InRange(trend.Slope, 1e-6, 2e-4);
    }

    [Fact]
    public void Long_growth_that_has_just_stopped_gives_no_forecast()
    {
        var trend = CreateTrend(i => 0.2 + (Math.Min(i, 3_000) * 0.00024), 3_060, windowMs: 3_600_000);
        Assert.Equal("not currently growing", trend.Format(0.92, 1));
    }

    [Fact]
    public void Repeated_steps_give_a_forecast()
    {
        var trend = CreateTrend(i => 0.1 + (i / 3_600 * 0.036), 23_000);
        Assert.InRange(trend.Slope, 0.7e-5, 1.3e-5);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public void A_disk_that_starts_to_fill_quickly_gets_a_forecast(int readingIntervalSeconds)
    {
        var trend = CreateTrend(i => 0.5 + (Math.Max(0, i - 4_000) / readingIntervalSeconds * readingIntervalSeconds * 0.002), 4_051);
        Assert.Matches("^full in [3-6]m.* at the current rate$", trend.Format(0.6, 1));
    }

    [Fact]
    public void Noise_around_a_constant_value_does_not_predict_full_within_a_day()
    {
        var random = new Random(1);
        var trend = CreateTrend(_ => 0.5 + (random.NextDouble() * 0.01), 7_200);
        Assert.True(trend.EstimateSecondsTo(1, 0.5) > 86_400);
    }

    [Fact]
    public void Decreasing_value_never_becomes_full()
    {
        var trend = CreateTrend(i => 0.9 - (i * 1e-5), 3_600);
        Assert.Equal(double.PositiveInfinity, trend.EstimateSecondsTo(1, 0.86));
        Assert.Equal("falling", trend.Format(0.86, 1));
    }

    [Theory]
    [InlineData(-1e-5, 1, 1, "^falling$")]
    [InlineData(-1e-5, 1.5, 1, "^falling$")]
    [InlineData(-1e-5, 0.2, 0, "^falling to 0% in 5h")]
    [InlineData(1e-5, 0.6, 0.8, "^rising to 80% in 5h")]
    [InlineData(1e-5, 0.9, 0.8, "^rising$")]
    public void Only_a_value_that_rises_to_100_percent_becomes_full(double slope, double value, double target, string expected) =>
        Assert.Matches(expected, CreateTrend(i => value + ((i - 3_600) * slope), 3_600).Format(value, target));

    [Fact]
    public void Slope_is_NaN_with_too_few_samples_or_after_the_clock_is_set_back()
    {
        var trend = CreateTrend(i => i, 10);
        Assert.True(double.IsNaN(trend.Slope));
        trend = CreateTrend(i => i, 600);
        trend.Add(1_600_000_000_000, 5);
        Assert.True(double.IsNaN(trend.Slope));
        Assert.False(trend.Add(1_600_000_001_000, double.NaN));
    }

    [Fact]
    public void Backfilled_history_extends_a_new_trend_to_the_full_window()
    {
        const long HourMs = 3_600_000;
        const long NowMs = 1_700_000_000_000;
        double GetValueAt(long timeMs) => 0.9 - ((NowMs - timeMs) / (double)HourMs * 0.01);
        var trend = new TrendEstimator(6 * HourMs);
        for (var second = 0; second < 30; second++)
        {
            trend.Add(NowMs + (second * 1000L), GetValueAt(NowMs));
        }

        // The history deliberately overlaps the live samples.
        trend.Backfill(
            Enumerable.Range(0, 361).Select(i => (NowMs - (6 * HourMs) + (i * 60_000L), GetValueAt(NowMs - (6 * HourMs) + (i * 60_000L)))));
        trend.Add(NowMs + 30_000, GetValueAt(NowMs));
        Assert.InRange(trend.SpanMs, 5 * HourMs, 6 * HourMs);
        Assert.InRange(trend.EstimateSecondsTo(1, 0.9), 9.5 * 3600, 10.5 * 3600);
    }
}
