using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Finds the file systems that are filling up, with the start and the forecast that the node view shows.</summary>
internal static class FillingDiskDetector
{
    private const int MaxFilesystems = 3;

    /// <summary>Most file systems grow, which is not a finding unless they will be full soon.</summary>
    private const long MaxRemainingMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>Returns the file systems that will be full first.</summary>
    public static List<BusyWorkload> Read(NodeHistoryReader reader, NodeExtrema history, long atMs, CancellationToken cancellationToken)
    {
        var mountpoints = history.Series
            .Where(series => SummaryColumn.Disk.Counts(series.Metric) && GetSpread(series) >= FilesystemForecaster.MinGrowth)
            .Select(series => FilesystemForecaster.GetMountpoint(series.Metric))
            .ToHashSet(StringComparer.Ordinal);
        if (mountpoints.Count == 0)
        {
            return [];
        }

        return
        [
            .. FilesystemForecaster.Read(reader, mountpoints, atMs, cancellationToken)
                .Where(trend => trend.Growth is not null && trend.FullMs - atMs <= MaxRemainingMs)
                .OrderBy(trend => trend.FullMs)
                .Take(MaxFilesystems)
                .Select(trend => ToWorkload(trend, trend.Growth!, atMs)),
        ];
    }

    /// <summary>Returns the file systems for a summary: all of them without an alert, and otherwise the one of the alert.</summary>
    public static IEnumerable<BusyWorkload> SelectForSummary(IEnumerable<BusyWorkload> disks, MetricSelector? alertSeries) =>
        disks.Where(disk => alertSeries is null || alertSeries.Attributes.GetValueOrDefault("mountpoint") == disk.Name);

    private static double GetSpread(SeriesExtrema series) =>
        series.Max.Aggregate(double.MaxNumber) - series.Min.Aggregate(double.MinNumber);

    private static BusyWorkload ToWorkload(FilesystemTrend trend, Growth growth, long atMs)
    {
        var note = trend.MayHaveStartedEarlier ? " (no earlier data)" : "";
        var forecast = ForecastFormatter.FormatRemaining(trend.FullMs - atMs);
        return new BusyWorkload
        {
            Kind = ChangesFormatter.FilesystemKind,
            Name = trend.Mountpoint,
            Text = $"file system {trend.Mountpoint}: {forecast}, {growth.Describe("1", atMs)}{note}",
            SinceMs = growth.First.TimeMs,
        };
    }
}
