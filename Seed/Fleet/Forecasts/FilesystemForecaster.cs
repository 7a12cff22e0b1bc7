using System.Runtime.InteropServices;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Forecasts;

/// <summary>
/// Estimates when file systems will be full, with the trend and window of the rule <c>filesystem-full-soon</c>. The growth must be steady,
/// and must not be part of a cycle that has released its space before.
/// </summary>
internal static class FilesystemForecaster
{
    public const long WindowMs = 6 * ArchiveIntervals.HourMs;

    /// <summary>Ten times the resolution of a stored ratio.</summary>
    public const double MinGrowth = 0.001;

    private const string MountpointAttribute = "mountpoint";
    private const long DayMs = TimeSpan.MillisecondsPerDay;

    /// <summary>Covers two complete weekly log rotations.</summary>
    private const long HistoryMs = 21 * DayMs;

    /// <summary>The latest samples are read individually, because they determine the current rate.</summary>
    private const long RecentMs = 5 * ArchiveIntervals.MinuteMs;

    /// <summary>The trend of a shorter history would mostly extrapolate noise.</summary>
    private const long MinHistoryMs = ArchiveIntervals.MinuteMs;

    /// <summary>Shorter growth can be noise, so it counts only if the trend of the window confirms it.</summary>
    private const long MinUnconfirmedGrowthMs = 30 * ArchiveIntervals.MinuteMs;

    /// <summary>How far growth is extrapolated, relative to its duration. A build or an upgrade says nothing about the next day.</summary>
    private const int MaxExtrapolationFactor = 20;

    /// <summary>Fewer daily peaks often rise by chance.</summary>
    private const long MinDailyGrowthMs = 5 * DayMs;

    /// <summary>Growth that starts within this share of the history may have started before it.</summary>
    private const double MaxInitialShare = 0.01;

    private static string Metric => SummaryColumn.Disk.Metric;

    public static string GetMountpoint(MetricDescriptor metric) => metric.Attribute(MountpointAttribute) ?? "";

    /// <param name="lastSampleMs">The time of the node's latest sample, according to its own clock.</param>
    public static async Task<List<FilesystemTrend>> ReadAsync(
        INodeHistory history, string nodeId, IReadOnlyCollection<string> mountpoints, long lastSampleMs)
    {
        var results = await history.ReadManyAsync(
            [nodeId],
            lastSampleMs - WindowMs,
            long.MaxValue,
            node => Read(node, mountpoints, lastSampleMs, CancellationToken.None)).ConfigureAwait(false);
        return results.GetValueOrDefault(nodeId) ?? [];
    }

    /// <inheritdoc cref="ReadAsync"/>
    public static List<FilesystemTrend> Read(
        NodeHistoryReader history, IReadOnlyCollection<string> mountpoints, long lastSampleMs, CancellationToken cancellationToken)
    {
        const long MinuteMs = ArchiveIntervals.MinuteMs;
        var fromMs = ArchiveIntervals.Floor(lastSampleMs - WindowMs, ArchiveIntervals.HourMs);
        var recentFromMs = ArchiveIntervals.Floor(lastSampleMs - RecentMs, MinuteMs);
        var toMs = ArchiveIntervals.Floor(lastSampleMs, 1000) + 1000;
        var selections = SelectSeries(history.GetSchemas(fromMs, toMs), mountpoints);
        var hours = history.Read(selections, fromMs - HistoryMs, fromMs, ArchiveIntervals.HourMs, cancellationToken);
        var minutes = history.Read(selections, fromMs, recentFromMs, MinuteMs, cancellationToken);
        var seconds = history.Read(selections, recentFromMs, toMs, 1000, cancellationToken);
        return
        [
            .. selections
                .Select((selection, i) => Estimate(
                    GetMountpoint(selection.Metric),
                    hours[i],
                    [.. minutes[i].Select(p => p with { TimeMs = p.TimeMs + (MinuteMs / 2) }), .. seconds[i]]))
                .OfType<FilesystemTrend>(),
        ];
    }

    /// <summary>Returns null if the history or the growth is too short to tell.</summary>
    /// <param name="hours">The utilization from 0 to 1 before the window, in time order.</param>
    /// <param name="window">The utilization in the window, in time order.</param>
    public static FilesystemTrend? Estimate(string mountpoint, IReadOnlyList<HistoryPoint> hours, IReadOnlyList<HistoryPoint> window)
    {
        if (window.Count == 0 || window[^1].TimeMs - window[0].TimeMs < MinHistoryMs)
        {
            return null;
        }

        var seconds = EstimateSecondsToFull(window);
        if (double.IsNaN(seconds))
        {
            return null;
        }

        List<HistoryPoint> history = [.. hours, .. window];
        var nowMs = window[^1].TimeMs;
        var isTooEarly = false;
        if (FindRecentGrowth(hours, window) is { } recent
            && EstimateSecondsToFull(window, recent, seconds) is var refined and < TrendEstimator.HorizonSeconds
            && (seconds == 0 || !UsageCycles.Explain(history, recent)))
        {
            isTooEarly = refined * 1000 > MaxExtrapolationFactor * recent.DurationMs;
            if (!isTooEarly)
            {
                return CreateTrend(refined, recent);
            }
        }

        if (seconds == 0)
        {
            return new FilesystemTrend(mountpoint, nowMs);
        }

        if (FindDailyGrowth(history) is { } daily && ExtrapolateToFull(daily) is var remaining and < TrendEstimator.HorizonSeconds
            && !UsageCycles.Explain(history, daily))
        {
            return CreateTrend(remaining, daily);
        }

        return isTooEarly ? null : new FilesystemTrend(mountpoint, FullMs: 0);

        FilesystemTrend CreateTrend(double secondsToFull, Growth growth) => new(mountpoint, nowMs + (long)(secondsToFull * 1000))
        {
            Growth = growth,
            MayHaveStartedEarlier = growth.First.TimeMs - history[0].TimeMs <= MaxInitialShare * (nowMs - history[0].TimeMs),
        };
    }

    private static double EstimateSecondsToFull(IReadOnlyList<HistoryPoint> points)
    {
        var trend = new TrendEstimator(WindowMs);
        trend.Backfill(points.Select(point => (point.TimeMs, point.Mean)));
        return trend.EstimateSecondsToFull(points[^1].Mean);
    }

    /// <summary>Corrects the estimate of the whole window, which the time before the growth and pauses within it make too late.</summary>
    private static double EstimateSecondsToFull(IReadOnlyList<HistoryPoint> window, Growth growth, double windowSeconds)
    {
        if (windowSeconds >= TrendEstimator.HorizonSeconds && growth.DurationMs < MinUnconfirmedGrowthMs)
        {
            return windowSeconds;
        }

        var seconds = double.MinNumber(windowSeconds, EstimateSecondsToFull([.. window.Where(p => p.TimeMs >= growth.First.TimeMs)]));

        // In the last hour, only the current rate counts, so that the forecast ends as soon as the writer stops.
        return ExtrapolateToFull(growth) is var atMeanRate and > TimeSpan.SecondsPerHour ? Math.Min(seconds, atMeanRate) : seconds;
    }

    private static double ExtrapolateToFull(Growth growth) => (1 - growth.Last.Value) / growth.Rate;

    private static Growth? FindRecentGrowth(IReadOnlyList<HistoryPoint> hours, IReadOnlyList<HistoryPoint> window)
    {
        List<GrowthPoint> points =
            [.. hours.Select(hour => new GrowthPoint(hour.TimeMs, hour.Min)), .. window.Select(p => new GrowthPoint(p.TimeMs, p.Mean))];

        // A full file system cannot grow, so its growth ended when it became full.
        while (points.Count > 1 && points[^2].Value >= Math.Max(points[^1].Value, TrendEstimator.EffectivelyFullRatio))
        {
            points.RemoveAt(points.Count - 1);
        }

        return FindGrowth(points);
    }

    /// <summary>Finds growth that the window cannot show, such as nightly backups that are never deleted.</summary>
    private static Growth? FindDailyGrowth(List<HistoryPoint> history)
    {
        var now = history[^1];
        var days = history.GroupBy(point => (now.TimeMs - point.TimeMs) / DayMs).ToList();
        var peaks = days.ConvertAll(
            day => new GrowthPoint(Math.Max(history[0].TimeMs, now.TimeMs - (day.Key * DayMs)), day.Max(point => point.Max)));
        if (FindGrowth(peaks) is not { DurationMs: >= MinDailyGrowthMs } growth)
        {
            return null;
        }

        // The latest peak does not show a cleanup that followed it.
        var wasCleanedUp = now.Mean < days[^2].Min(point => point.Min) - (growth.Rate * TimeSpan.SecondsPerDay);
        return wasCleanedUp ? null : growth;
    }

    private static Growth? FindGrowth(List<GrowthPoint> points) =>
        SteadyGrowth.FindStart(CollectionsMarshal.AsSpan(points), (_, _) => MinGrowth) is { } start
            ? new Growth(points[start], points[^1])
            : null;

    private static List<SeriesSelection> SelectSeries(IEnumerable<MetricSchema> schemas, IReadOnlyCollection<string> mountpoints) =>
    [
        .. schemas.SelectMany(schema => schema.Descriptors)
            .Where(metric => metric.Name == Metric && mountpoints.Contains(GetMountpoint(metric)))
            .DistinctBy(GetMountpoint)
            .Select(metric => new SeriesSelection(schema => FindColumn(schema, GetMountpoint(metric)), metric)),
    ];

    private static int[] FindColumn(MetricSchema schema, string mountpoint) =>
    [
        .. Enumerable.Range(0, schema.Count)
            .Where(i => schema.Descriptors[i].Name == Metric && GetMountpoint(schema.Descriptors[i]) == mountpoint)
            .Take(1),
    ];
}
