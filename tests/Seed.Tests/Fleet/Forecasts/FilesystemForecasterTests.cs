using ClusterMonitor.Seed.Alerting.Reports;
using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History;
using ClusterMonitor.Seed.History.Query;
using ClusterMonitor.Seed.Tests.Alerting.Alerts.Queries;

namespace ClusterMonitor.Seed.Tests.Fleet.Forecasts;

public sealed class FilesystemForecasterTests
{
    private const long MinuteMs = 60_000;
    private const long StartMs = 1_800_000_000_000;
    private const int Minutes = 360;

    [Fact]
    public void Steady_growth_may_have_started_before_the_window()
    {
        var forecast = Estimate(minute => 0.3 + (minute * 0.001))!;

        Assert.InRange(ToMinute(forecast.FullMs), 695, 705);
        Assert.Equal((0, true), (ToMinute(forecast.GrowingSinceMs), forecast.MayHaveStartedEarlier));
    }

    [Theory]
    [InlineData(60, 0.001)]
    [InlineData(300, 0.004)]
    [InlineData(350, 0.02)]
    [InlineData(200, 0.05)] // The file system has been full for two hours.
    public void Finds_the_start_of_the_growth(int startMinute, double growthPerMinute)
    {
        var random = new Random(startMinute);
        var forecast = Estimate(
            minute => Math.Min(1, 0.4 + (random.NextDouble() * 0.0002) + (Math.Max(0, minute - startMinute) * growthPerMinute)))!;

        Assert.InRange(ToMinute(forecast.GrowingSinceMs), startMinute - 1, startMinute + 1);
        Assert.False(forecast.MayHaveStartedEarlier);
    }

    [Theory]
    [InlineData(300, 190, 3060)]
    [InlineData(300, 390, 2880)]
    [InlineData(300, 550, 2700)]
    [InlineData(7200, 3600, 36_000)]
    public void Recent_growth_is_estimated_from_its_start(int flatSeconds, int growthSeconds, int remainingSeconds)
    {
        var rate = 0.7 / (growthSeconds + remainingSeconds);
        var points = Enumerable.Range(0, flatSeconds + growthSeconds + 1)
            .Select(second => (TimeMs: StartMs + (second * 1000L), Math.Round(0.3 + (Math.Max(0, second - flatSeconds) * rate), 4)))
            .ToList();

        var forecast = Estimate(points)!;

        Assert.InRange((forecast.FullMs - points[^1].TimeMs) / 1000.0, remainingSeconds * 0.95, remainingSeconds * 1.05);
    }

    [Theory]
    [InlineData(0.5, 0.5)]
    [InlineData(0.2, 0.8)]
    [InlineData(0.8, 0.2)]
    public void A_single_step_has_no_forecast_date(double before, double after) =>
        Assert.Equal(new FilesystemForecast { Mountpoint = "/" }, Estimate(minute => minute < 300 ? before : after));

    [Fact]
    public void The_forecast_is_unknown_without_enough_history() =>
        Assert.Null(Estimate(Enumerable.Range(0, 30).Select(i => (StartMs + (i * 1000L), i / 100.0))));

    [Fact]
    public async Task Forecasts_and_reports_use_the_stored_samples()
    {
        const string Metric = "system.filesystem.utilization";
        var schema = new MetricSchema([new MetricDescriptor(Metric, "1", MetricKind.Gauge, -4, [new("mountpoint", "/data")])]);
        var samples = Enumerable.Range(0, 1200)
            .Select(i => new LiveSampleEntry(1, schema, new Sample(StartMs + (i * 1000L), [2000 + (5 * Math.Max(0, i - 600))], [])))
            .ToList();
        var lastMs = samples[^1].TimeMs;

        var forecast = Assert.Single(await ReadAsync(node => FilesystemForecaster.Read(node, ["/data"], lastMs, default))).ToMessage();
        var usage = await ReadAsync(node => NodeUsage.FromHistory(node, StartMs, lastMs + 1, CancellationToken.None));

        Assert.InRange(ToMinute(forecast.GrowingSinceMs), 9, 10);
        Assert.InRange(ToMinute(forecast.FullMs), 35, 50);
        Assert.Equal(0.4995, Assert.Single(usage.Disks).Used, tolerance: 1e-9);

        async Task<T> ReadAsync<T>(Func<NodeHistoryReader, T> read)
            where T : class => (await new SampleListHistory(_ => samples, lastMs).ReadManyAsync(["n"], 0, long.MaxValue, read))["n"];
    }

    private static long ToMinute(long timeMs) => (timeMs - StartMs) / MinuteMs;

    private static FilesystemForecast? Estimate(Func<int, double> getValue) =>
        Estimate(Enumerable.Range(0, Minutes).Select(i => (StartMs + (i * MinuteMs), getValue(i))));

    private static FilesystemForecast? Estimate(IEnumerable<(long TimeMs, double Value)> points) => FilesystemForecaster
        .Estimate("/", [], [.. points.Select(p => new HistoryPoint(p.TimeMs, 1, p.Value, p.Value, p.Value))])?.ToMessage();
}
