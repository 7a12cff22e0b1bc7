using System.Runtime.InteropServices;
using ClusterMonitor.Seed.Fleet.Forecasts;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Finds the programs whose memory grew steadily. Their baseline contains the growth, so a comparison misses them.</summary>
internal static class ProgramGrowthDetector
{
    private const int MaxPrograms = 3;
    private const long MaxPeriodMs = 14 * TimeSpan.MillisecondsPerDay;
    private const double MinGrowthBytes = 20 << 20;
    private const double MinRelativeGrowth = 0.1;

    // Most programs grow somewhat for a few minutes after they start or when their load rises.
    private const long ShortDurationMs = 30 * TimeSpan.MillisecondsPerMinute;
    private const double MinRelativeShortGrowth = 0.5;

    /// <summary>The hourly history of a program is read only if its memory rose by this much in the baseline and the window.</summary>
    private const double MinRecentGrowthBytes = 1 << 20;

    /// <summary>Returns the programs with the largest growth first.</summary>
    /// <param name="endsFromMs">Growth that ended before this time is omitted.</param>
    public static List<BusyWorkload> Read(
        NodeHistoryReader reader, NodeExtrema history, long endsFromMs, long atMs, CancellationToken cancellationToken)
    {
        var programs = history.Series
            .Where(series => series.Metric.Name == ProgramMetrics.Memory && history.GetTimeMs(series.LastStep) >= endsFromMs)
            .Where(series => series.Max.Aggregate(double.MaxNumber) - series.Min.Aggregate(double.MinNumber) >= MinRecentGrowthBytes)
            .ToList();
        if (programs.Count == 0)
        {
            return [];
        }

        var toMs = ArchiveIntervals.Floor(history.Range.FromMs, ArchiveIntervals.HourMs);
        var hours = reader.Read(programs.ConvertAll(Select), toMs - MaxPeriodMs, toMs, ArchiveIntervals.HourMs, cancellationToken);
        return
        [
            .. programs.Zip(hours, (series, earlier) => Detect(history, series, earlier, endsFromMs, atMs))
                .OfType<Finding>()
                .OrderByDescending(finding => finding.Bytes)
                .Take(MaxPrograms)
                .Select(finding => finding.Workload),
        ];

        static SeriesSelection Select(SeriesExtrema series) =>
            new(schema => schema.IndexOf(series.Metric) is >= 0 and var column ? [column] : [], series.Metric);
    }

    /// <summary>Adds the growth to the workloads of a summary: first for a memory alert, and not at all for other alerts.</summary>
    public static IEnumerable<BusyWorkload> AddToSummary(
        IEnumerable<BusyWorkload> workloads, IEnumerable<BusyWorkload> growth, MetricSelector? alertSeries)
    {
        if (alertSeries is null)
        {
            return workloads.Concat(growth);
        }

        var isMemoryAlert = AlertResources.Get(alertSeries.Metric, alertSeries.Attributes) == AlertResource.Memory;
        return isMemoryAlert ? growth.Concat(workloads) : workloads;
    }

    /// <summary>Returns the smallest growth in bytes that is reported.</summary>
    public static double GetMinGrowth(double initialBytes, long durationMs) =>
        Math.Max(MinGrowthBytes, initialBytes * (durationMs < ShortDurationMs ? MinRelativeShortGrowth : MinRelativeGrowth));

    private static Finding? Detect(NodeExtrema history, SeriesExtrema series, IEnumerable<HistoryPoint> hours, long endsFromMs, long atMs)
    {
        // Short peaks do not affect the lowest value of a step.
        List<GrowthPoint> points =
        [
            .. hours.Select(hour => new GrowthPoint(hour.TimeMs, hour.Min)),
            .. series.Min.Select((bytes, step) => new GrowthPoint(history.GetTimeMs(step), bytes)).Where(p => !double.IsNaN(p.Value)),
        ];

        // The growth ends before the last point if it has stopped or the program has been restarted.
        var peak = points.Index().Where(point => point.Item.TimeMs >= endsFromMs).MaxBy(point => point.Item.Value).Index;
        foreach (var end in new[] { peak, points.Count - 1 }.Distinct())
        {
            if (SteadyGrowth.FindStart(CollectionsMarshal.AsSpan(points)[..(end + 1)], GetMinGrowth) is { } start)
            {
                var growth = new Growth(points[start], points[end] with { Value = series.Max[history.GetStep(points[end].TimeMs)] });
                var hasEarlierData = points[start].TimeMs - points[0].TimeMs > ArchiveIntervals.MinuteMs;
                var workload = new BusyWorkload
                {
                    Kind = "process",
                    Name = series.Metric.Attribute(ProgramMetrics.Attribute) ?? "",
                    User = series.Metric.Attribute(UserMetrics.Attribute) ?? "",
                    SinceMs = points[start].TimeMs,
                };
                workload.Text = $"program {workload.Name} memory: {growth.Describe("By", atMs)}{FormatNote(workload.User, hasEarlierData)}";
                return new Finding(workload, growth.Amount);
            }
        }

        return null;
    }

    private static string FormatNote(string user, bool hasEarlierData) => (user, hasEarlierData) switch
    {
        ("", true) => "",
        ("", false) => " (no earlier data)",
        (_, true) => $" (user {user})",
        (_, false) => $" (user {user}, no earlier data)",
    };

    private sealed record Finding(BusyWorkload Workload, double Bytes);
}
