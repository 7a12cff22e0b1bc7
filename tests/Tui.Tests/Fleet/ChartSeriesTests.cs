using ClusterMonitor.Tui.Fleet;

namespace ClusterMonitor.Tui.Tests.Fleet;

public sealed class ChartSeriesTests
{
    [Fact]
    public void Merges_history_and_live_values_without_duplicates()
    {
        var series = new ChartSeries();
        series.Reset(TimeSpan.FromSeconds(1));
        var history = new HistorySeries();
        for (var s = 0; s < 4; s++)
        {
            history.Add(100_000 + (s * 1000), s, s, s);
        }

        series.Append(103_000, 77, TimeSpan.FromMinutes(1));
        series.Append(104_200, 4, TimeSpan.FromMinutes(1));
        series.Load(history);
        series.Append(105_100, 5, TimeSpan.FromMinutes(1));
        var columns = new double[6];
        series.Resample(columns, TimeSpan.FromSeconds(6), 105_500);

        Assert.Equal([0, 1, 2, 3, 4, 5], columns);
    }

    [Fact]
    public void Missing_samples_are_gaps_and_the_chart_scrolls_without_new_data()
    {
        var series = new ChartSeries();
        series.Reset(TimeSpan.FromSeconds(1));
        series.Append(100_000, 1, TimeSpan.FromMinutes(1));
        series.Append(102_000, 3, TimeSpan.FromMinutes(1));
        var columns = new double[4];
        series.Resample(columns, TimeSpan.FromSeconds(4), 102_500);
        Assert.Equal([double.NaN, 1, double.NaN, 3], columns);

        series.Resample(columns, TimeSpan.FromSeconds(4), 120_000);
        Assert.All(columns, c => Assert.True(double.IsNaN(c)));
    }

    [Fact]
    public void Averages_multiple_steps_in_one_column()
    {
        var series = new ChartSeries();
        series.Reset(TimeSpan.FromSeconds(1));
        for (var s = 0; s < 8; s++)
        {
            series.Append(80_000 + (s * 1000), s, TimeSpan.FromMinutes(1));
        }

        var columns = new double[4];
        series.Resample(columns, TimeSpan.FromSeconds(8), 88_000);
        Assert.Equal([0.5, 2.5, 4.5, 6.5], columns);
    }
}
