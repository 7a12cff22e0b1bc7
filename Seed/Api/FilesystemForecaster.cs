using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Api;

/// <summary>Estimates when file systems will be full, with the trend and window of the rule <c>filesystem-full-soon</c>.</summary>
internal static class FilesystemForecaster
{
    public const long WindowMs = 6 * ArchiveIntervals.HourMs;

    private const string Metric = "system.filesystem.utilization";
    private const string MountpointAttribute = "mountpoint";

    /// <summary>The latest samples are read individually, because they determine the current rate.</summary>
    private const long RecentMs = 5 * ArchiveIntervals.MinuteMs;

    /// <summary>The trend of a shorter history would mostly extrapolate noise.</summary>
    private const long MinHistoryMs = ArchiveIntervals.MinuteMs;

    /// <summary>The smallest deviation from steady growth that counts as its start, as a share of the growth since then.</summary>
    private const double MinBend = 0.03;

    /// <param name="lastSampleMs">The time of the node's latest sample, according to its own clock.</param>
    public static List<FilesystemForecast> Read(NodeHistoryReader history, IReadOnlyCollection<string> mountpoints, long lastSampleMs)
    {
        const long MinuteMs = ArchiveIntervals.MinuteMs;
        var fromMs = ArchiveIntervals.Floor(lastSampleMs - WindowMs, MinuteMs);
        var recentFromMs = ArchiveIntervals.Floor(lastSampleMs - RecentMs, MinuteMs);
        var toMs = ArchiveIntervals.Floor(lastSampleMs, 1000) + 1000;
        var selections = SelectSeries(history.GetSchemas(fromMs, toMs), mountpoints);
        var minutes = history.Read(selections, fromMs, recentFromMs, MinuteMs, CancellationToken.None);
        var seconds = history.Read(selections, recentFromMs, toMs, 1000, CancellationToken.None);
        return
        [
            .. selections
                .Select((selection, i) => Estimate(
                    GetMountpoint(selection.Metric),
                    [.. minutes[i].Select(p => (p.TimeMs + (MinuteMs / 2), p.Mean)), .. seconds[i].Select(p => (p.TimeMs, p.Mean))]))
                .OfType<FilesystemForecast>(),
        ];
    }

    /// <summary>Returns null if there is too little history.</summary>
    /// <param name="points">The utilization from 0 to 1, in time order.</param>
    public static FilesystemForecast? Estimate(string mountpoint, IReadOnlyList<(long TimeMs, double Value)> points)
    {
        if (points.Count == 0 || points[^1].TimeMs - points[0].TimeMs < MinHistoryMs)
        {
            return null;
        }

        var seconds = EstimateSecondsToFull(points);
        if (double.IsNaN(seconds))
        {
            return null;
        }

        var forecast = new FilesystemForecast { Mountpoint = mountpoint };
        if (seconds < TrendEstimator.HorizonSeconds)
        {
            if (FindGrowthStart(points) is { } start)
            {
                forecast.GrowingSinceMs = points[start].TimeMs;
                forecast.MayHaveStartedEarlier = start == 0;

                // The time before the growth flattens the trend, which makes the estimate too optimistic.
                seconds = double.MinNumber(seconds, EstimateSecondsToFull([.. points.Skip(start)]));
            }

            forecast.FullMs = points[^1].TimeMs + (long)(seconds * 1000);
        }

        return forecast;
    }

    private static double EstimateSecondsToFull(IReadOnlyList<(long TimeMs, double Value)> points)
    {
        var trend = new TrendEstimator(WindowMs);
        trend.Backfill(points);
        return trend.EstimateSecondsToFull(points[^1].Value);
    }

    /// <summary>
    /// Returns the index of the point that lies farthest below the line from the first point to the latest peak. That is 0 for steady
    /// growth. Returns null if there was no growth.
    /// </summary>
    private static int? FindGrowthStart(IReadOnlyList<(long TimeMs, double Value)> points)
    {
        // A full file system stays at its peak, which would flatten the line.
        var end = points.Count - 1;
        while (end > 0 && points[end - 1].Value >= points[^1].Value)
        {
            end--;
        }

        if (end == 0)
        {
            return null;
        }

        var slope = (points[end].Value - points[0].Value) / (points[end].TimeMs - points[0].TimeMs);
        var start = Enumerable.Range(0, end).MaxBy(GetDistanceBelowLine);
        return GetDistanceBelowLine(start) >= MinBend * (points[end].Value - points[start].Value) ? start : 0;

        double GetDistanceBelowLine(int i) => points[0].Value + (slope * (points[i].TimeMs - points[0].TimeMs)) - points[i].Value;
    }

    private static List<SeriesSelection> SelectSeries(IEnumerable<MetricSchema> schemas, IReadOnlyCollection<string> mountpoints) =>
    [
        .. schemas.SelectMany(schema => schema.Descriptors)
            .Where(metric => metric.Name == Metric && mountpoints.Contains(GetMountpoint(metric)))
            .DistinctBy(GetMountpoint)
            .Select(metric => new SeriesSelection(schema => FindColumn(schema, GetMountpoint(metric)), metric)),
    ];

    private static string GetMountpoint(MetricDescriptor metric) => metric.Attribute(MountpointAttribute) ?? "";

    private static int[] FindColumn(MetricSchema schema, string mountpoint) =>
    [
        .. Enumerable.Range(0, schema.Count)
            .Where(i => schema.Descriptors[i].Name == Metric && GetMountpoint(schema.Descriptors[i]) == mountpoint)
            .Take(1),
    ];
}
