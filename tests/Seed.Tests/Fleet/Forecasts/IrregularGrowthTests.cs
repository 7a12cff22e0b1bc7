using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Tests.Fleet.Forecasts;

/// <summary>Verifies the forecast of usage that does not grow smoothly. Times are minutes since the first sample.</summary>
public sealed class IrregularGrowthTests
{
    private const long MinuteMs = 60_000;
    private const long StartMs = 1_800_000_000_000;
    private const int Hour = 60;
    private const int Day = 24 * Hour;
    private const int Week = 7 * Day;

    /// <summary>The utilization at each minute, and the period in which it is evaluated.</summary>
    private static readonly Dictionary<string, (Func<int, double> GetUsage, int From, int To)> HealthyShapes = new()
    {
        ["nightly dump that is deleted at once"] = (minute => 0.5 + GetDump(minute, write: 40, keep: 5, size: 0.3), 3 * Day, 5 * Day),
        ["nightly dump that is kept for hours"] = (minute => 0.3 + GetDump(minute, write: 150, keep: 240, size: 0.5), 3 * Day, 5 * Day),
        ["nightly dump of varying size"] =
            (minute => 0.5 + GetDump(minute, write: 40, keep: 30, size: 0.3 + (0.01 * (minute / Day * 7 % 4))), 5 * Day, 9 * Day),
        ["hourly log rotation"] = (minute => 0.7 + (0.05 * (minute % Hour) / Hour), 3 * Hour, Day),
        ["log rotation every four hours"] = (minute => 0.7 + (0.1 * (minute % 240) / 240), 9 * Hour, 2 * Day),
        ["daily log rotation"] = (minute => 0.6 + (0.2 * ((minute + 25) % Day) / Day), 3 * Day, 5 * Day),
        ["daily log rotation of varying size"] =
            (minute => 0.6 + (0.004 * (minute / Day * 7 % 4)) + (0.2 * (minute % Day) / Day), 5 * Day, 9 * Day),
        ["weekly log rotation"] = (minute => 0.5 + (0.3 * (minute % Week) / Week), 2 * Week, 3 * Week),
        ["short copy that has ended"] = (minute => 0.4 + GetRamp(minute, start: Day, length: 10, size: 0.4), Day + 15, 8 * Day),
        ["long copy that has ended"] = (minute => 0.4 + GetRamp(minute, start: Day, length: 120, size: 0.4), Day + 160, 8 * Day),
        ["package upgrade"] = (minute => 0.3 + GetRamp(minute, start: Day, length: 10, size: 0.02), Day, Day + Hour),
        ["two separate copies"] =
            (minute => 0.4 + GetRamp(minute, Day, 2, 0.1) + GetRamp(minute, Day + (2 * Hour), 2, 0.1), Day + 5, 3 * Day),
        ["temporary files"] = (minute => 0.8 + (0.03 * new Random(minute * 7919).NextDouble()), Day, 3 * Day),
    };

    /// <summary>The utilization at each minute, the period in which it is evaluated, and the minute at which it reaches 100%.</summary>
    private static readonly Dictionary<string, (Func<int, double> GetUsage, int From, int To, int Full)> FillingShapes = new()
    {
        ["hourly bursts"] = (minute => 0.2 + (0.02 * (minute / Hour)), 7 * Hour, 30 * Hour, 40 * Hour),
        ["bursts of varying size"] =
            (minute => 0.2 + Enumerable.Range(0, minute / 20).Sum(i => 0.002 * (1 + (i * i % 5))), 7 * Hour, 30 * Hour, 44 * Hour),
        ["nightly backups that are kept"] = (minute => 0.2 + (0.04 * (minute / Day)), 8 * Day, 12 * Day, 20 * Day),
        ["daily log rotation on a growing disk"] =
            (minute => 0.3 + (0.02 * minute / Day) + (0.1 * (minute % Day) / Day), 10 * Day, 12 * Day, 30 * Day),
        ["growth after one manual cleanup"] = (minute => 0.3 + (0.6 * (minute % Day) / Day), Day + 90, (2 * Day) - 1, 52 * Hour),
        ["leak beside a nightly dump"] = (
            minute => 0.3 + GetDump(minute, 40, 5, 0.3) + GetRamp(minute, (3 * Day) + (6 * Hour), 14 * Hour, 0.7),
            (3 * Day) + (10 * Hour) + 15,
            (3 * Day) + (19 * Hour),
            (3 * Day) + (20 * Hour)),
    };

    public static TheoryData<string> HealthyNames() => [.. HealthyShapes.Keys];

    public static TheoryData<string> FillingNames() => [.. FillingShapes.Keys];

    [Theory]
    [MemberData(nameof(HealthyNames))]
    public void A_healthy_file_system_is_never_forecast_to_be_full(string shape)
    {
        var (getUsage, from, to) = HealthyShapes[shape];

        var forecasts = Evaluate(getUsage, from, to).Where(result => result.FullMs > 0).ToList();

        Assert.True(forecasts.Count == 0, $"Forecasts at the minutes {string.Join(' ', forecasts.Select(result => result.Minute))}");
    }

    [Theory]
    [MemberData(nameof(FillingNames))]
    public void A_filling_file_system_always_has_a_forecast_of_the_right_magnitude(string shape)
    {
        var (getUsage, from, to, full) = FillingShapes[shape];

        var errors = Evaluate(getUsage, from, to)
            .Select(result => (result.Minute, Ratio: (ToMinute(result.FullMs) - result.Minute) / (double)(full - result.Minute)))
            .Where(result => result.Ratio is < 0.5 or > 2)
            .ToList();

        Assert.True(errors.Count == 0, string.Join(", ", errors.Select(error => $"{error.Ratio:0.0} at minute {error.Minute}")));
    }

    [Fact]
    public void A_dump_that_is_not_deleted_in_time_is_forecast_once_it_exceeds_its_usual_size()
    {
        const int Start = (4 * Day) + (2 * Hour) + 45;
        var results = Evaluate(
            minute => 0.5 + (minute < Start ? GetDump(minute, 40, 5, 0.3) : 0.0075 * (minute - Start)), Start + 50, Start + 60);

        Assert.All(results, result => Assert.InRange(ToMinute(result.FullMs), Start + 60, Start + 90));
    }

    [Fact]
    public void A_cycle_that_fills_the_file_system_is_forecast() => Assert.All(
        Evaluate(minute => 0.4 + (0.6 * (minute % Day) / Day), (4 * Day) + (3 * Hour), (5 * Day) - Hour),
        result => Assert.InRange(ToMinute(result.FullMs), (5 * Day) - Hour, (5 * Day) + Hour));

    [Fact]
    public void A_cleanup_ends_the_forecast_of_daily_growth() => Assert.All(
        Evaluate(minute => minute < (10 * Day) + Hour ? 0.2 + (0.04 * (minute / Day)) : 0.25, (10 * Day) + Hour + 5, 13 * Day),
        result => Assert.Equal(0, result.FullMs));

    private static double GetRamp(int minute, int start, int length, double size) =>
        size * Math.Clamp((minute - start) / (double)length, 0, 1);

    /// <summary>Returns the size of a file that is written from 02:45 every day.</summary>
    private static double GetDump(int minute, int write, int keep, double size)
    {
        const int Start = (2 * Hour) + 45;
        return minute % Day < Start + write + keep ? GetRamp(minute % Day, Start, write, size) : 0;
    }

    private static long ToMinute(long timeMs) => (timeMs - StartMs) / MinuteMs;

    /// <summary>Returns about 200 forecasts, from the points that the history would return.</summary>
    private static List<(int Minute, long FullMs)> Evaluate(Func<int, double> getUsage, int from, int to)
    {
        var minutes = Enumerable.Range(0, to + 1).Select(minute => Math.Round(getUsage(minute), 4))
            .Select((usage, minute) => new HistoryPoint(StartMs + (minute * MinuteMs), 1, usage, usage, usage))
            .ToArray();
        var hours = minutes.Chunk(Hour)
            .Select(hour => new HistoryPoint(hour[0].TimeMs, Hour, hour.Min(p => p.Min), hour.Average(p => p.Mean), hour.Max(p => p.Max)))
            .ToArray();

        // An odd step reaches different phases of a cycle.
        List<(int, long)> results = [];
        for (var minute = from; minute <= to; minute += ((to - from) / 200) | 1)
        {
            var firstHour = Math.Max(0, (minute / Hour) - 6);
            var trend = FilesystemForecaster.Estimate("/", hours[..firstHour], minutes[(firstHour * Hour)..(minute + 1)]);
            results.Add((minute, trend?.FullMs ?? 0));
        }

        return results;
    }
}
