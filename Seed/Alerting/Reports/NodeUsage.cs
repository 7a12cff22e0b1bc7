using ClusterMonitor.Seed.Alerting.Alerts.Evaluation;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <param name="Disks">The disk usage entries, with the node name left unset.</param>
/// <param name="ReceivedBytes">The number of bytes received, or NaN if not measured.</param>
internal sealed record NodeUsage(IReadOnlyList<ReportedDisk> Disks, double ReceivedBytes, double SentBytes)
{
    private const string DiskUsageMetric = "system.filesystem.utilization";
    private const string NetworkIoMetric = "system.network.io";
    private const string MountpointAttribute = "mountpoint";

    /// <summary>The forecast horizon. No date is reported for disks that are projected to fill up after this period.</summary>
    private const long MaxForecastMs = 366L * 24 * ArchiveIntervals.HourMs;

    /// <summary>The minimum amount of history required to calculate a trend.</summary>
    private const long MinTrendDurationMs = 24 * ArchiveIntervals.HourMs;

    /// <summary>
    /// The tolerance for comparing summed rates with the counter increase. Rates are rounded, so the two can differ even without a reset.
    /// Reports have a precision of 1 MB.
    /// </summary>
    private const double ToleranceBytes = 1e6;

    /// <summary>Returns the time from which samples do not affect the usage of a range.</summary>
    public static long GetReadEndMs(long toMs) => ArchiveIntervals.Floor(toMs + ArchiveIntervals.HourMs - 1, ArchiveIntervals.HourMs);

    /// <summary>Calculates the disk usage and network traffic of a node from its hourly rollups.</summary>
    public static NodeUsage FromHistory(NodeHistoryReader history, long fromMs, long toMs, CancellationToken cancellationToken)
    {
        var metrics = history.GetSchemas(fromMs - ArchiveIntervals.HourMs, toMs)
            .SelectMany(s => s.Descriptors)
            .Where(d => d.Name == NetworkIoMetric || (d.Name == DiskUsageMetric && SummaryColumn.Disk.Counts(d)))
            .DistinctBy(GetSeriesKey)
            .ToList();
        if (metrics.Count == 0)
        {
            return new NodeUsage([], double.NaN, double.NaN);
        }

        // Read one extra hour before the range to get the baseline for counters.
        var alignedFromMs = ArchiveIntervals.Floor(fromMs, ArchiveIntervals.HourMs);
        var alignedToMs = GetReadEndMs(toMs);
        var series = metrics.ConvertAll(
            c => new SeriesSelection(CreateColumnSelector(GetSeriesKey(c)), c) { IncludeLastValue = true });
        var points = history.Read(series, alignedFromMs - ArchiveIntervals.HourMs, alignedToMs, ArchiveIntervals.HourMs, cancellationToken);
        var seriesPoints = metrics.Zip(points).ToList();
        return new NodeUsage(
            [.. seriesPoints.Where(r => r.First.Name == DiskUsageMetric).Select(r => CreateDiskForecast(r.First, r.Second, fromMs, toMs))
                .OfType<ReportedDisk>()],
            SumTraffic("receive"),
            SumTraffic("transmit"));

        double SumTraffic(string direction)
        {
            var increases = seriesPoints
                .Where(r => r.First.Name == NetworkIoMetric && r.First.Attribute("direction") == direction)
                .Select(r => CalculateIncrease(r.Second, fromMs, toMs, restartsAtZero: !DeviceNode.IsDeviceId(history.NodeId)))
                .Where(bytes => !double.IsNaN(bytes))
                .ToList();
            return increases.Count == 0 ? double.NaN : increases.Sum();
        }
    }

    /// <summary>
    /// Calculates the increase of a counter from its last value in each hour. This accounts for increases during gaps in sampling. After a
    /// reset, the counter is assumed to start at 0, and the increase before the reset is estimated from the rates for that hour. Partial
    /// hours are prorated.
    /// </summary>
    /// <param name="restartsAtZero">
    /// False for a device, whose totals restart at the device's own counter value when another agent starts polling it.
    /// </param>
    /// <returns>The increase, or NaN if there is no data.</returns>
    public static double CalculateIncrease(IReadOnlyList<HistoryPoint> hours, long fromMs, long toMs, bool restartsAtZero = true)
    {
        var sum = 0.0;
        var previousValue = double.NaN;
        var hasData = false;
        var previousTimeMs = 0L;
        var excess = 0.0;
        foreach (var hour in hours.Where(h => !double.IsNaN(h.Last)))
        {
            var hourEnd = hour.TimeMs + ArchiveIntervals.HourMs;
            var overlapFraction = (double)(Math.Min(hourEnd, toMs) - Math.Max(hour.TimeMs, fromMs)) / ArchiveIntervals.HourMs;

            // Estimate the increase from the rates if there is no previous value. An hour that spans multiple schemas stores the highest
            // counter value, so a reset is not visible until the next hour. Subtract the excess in that hour to avoid counting it twice.
            var rateEstimate = hour.Mean * hour.Count;
            var counterDelta = double.IsNaN(previousValue) || (!restartsAtZero && hour.Last < previousValue)
                ? rateEstimate
                : hour.Last >= previousValue ? hour.Last - previousValue : Math.Max(0, hour.Last - excess);
            var increase = rateEstimate > counterDelta + ToleranceBytes ? rateEstimate : counterDelta;
            excess = hour.Last >= previousValue ? increase - counterDelta : 0;
            if (overlapFraction > 0)
            {
                var isAfterGap = !double.IsNaN(previousValue) && hour.TimeMs > previousTimeMs + ArchiveIntervals.HourMs;
                sum += isAfterGap ? increase : increase * Math.Min(1, overlapFraction);
                hasData = true;
            }

            previousValue = hour.Last;
            previousTimeMs = hour.TimeMs;
        }

        return hasData ? sum : double.NaN;
    }

    /// <summary>Returns the usage and forecast of a disk, or null if the disk was not measured during the last day of the range.</summary>
    private static ReportedDisk? CreateDiskForecast(MetricDescriptor metric, IReadOnlyList<HistoryPoint> hours, long fromMs, long toMs)
    {
        var hoursInRange = hours.Where(h => h.TimeMs >= ArchiveIntervals.Floor(fromMs, ArchiveIntervals.HourMs)).ToList();
        if (hoursInRange.Count == 0 || hoursInRange[^1].TimeMs < toMs - MinTrendDurationMs)
        {
            return null;
        }

        var trend = new TrendEstimator(toMs - fromMs);
        foreach (var hour in hoursInRange)
        {
            trend.Add(hour.TimeMs, hour.Mean);
        }

        var used = hoursInRange[^1].Last;
        var secondsUntilFull = trend.SpanMs >= MinTrendDurationMs ? trend.EstimateSecondsTo(1, used) : double.NaN;
        return new ReportedDisk
        {
            Mountpoint = metric.Attribute(MountpointAttribute) ?? "",
            Used = used,
            Before = hours[0].TimeMs < hoursInRange[0].TimeMs ? hours[0].Last : hoursInRange[0].Mean,
            FullMs = secondsUntilFull * 1000 <= MaxForecastMs ? toMs + (long)(secondsUntilFull * 1000) : 0,
        };
    }

    private static (string Name, string Attributes) GetSeriesKey(MetricDescriptor metric) => metric.Name == DiskUsageMetric
        ? (DiskUsageMetric, metric.Attribute(MountpointAttribute) ?? "")
        : (metric.Name, string.Join('\n', metric.Attributes.Select(a => $"{a.Key}={a.Value}")));

    private static Func<MetricSchema, int[]> CreateColumnSelector((string Name, string Attributes) key) => schema =>
    [
        .. Enumerable.Range(0, schema.Count)
            .Where(c => schema.Descriptors[c].Name == key.Name && GetSeriesKey(schema.Descriptors[c]) == key)
            .Take(1),
    ];
}
