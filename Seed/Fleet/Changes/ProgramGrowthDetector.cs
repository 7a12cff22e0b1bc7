using System.Runtime.InteropServices;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Fleet.Changes;

/// <summary>Finds the programs whose memory grew steadily. Their baseline contains the growth, so a comparison misses them.</summary>
internal static class ProgramGrowthDetector
{
    private const int MaxPrograms = 3;
    private const long MaxPeriodMs = 14 * TimeSpan.MillisecondsPerDay;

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
                .OfType<Growth>()
                .OrderByDescending(growth => growth.Bytes)
                .Take(MaxPrograms)
                .Select(growth => growth.Workload),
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

    private static Growth? Detect(NodeExtrema history, SeriesExtrema series, IEnumerable<HistoryPoint> hours, long endsFromMs, long atMs)
    {
        List<MemoryPoint> points =
        [
            .. hours.Select(hour => new MemoryPoint(hour.TimeMs, hour.Min)),
            .. series.Min.Select((bytes, step) => new MemoryPoint(history.GetTimeMs(step), bytes)).Where(p => !double.IsNaN(p.Bytes)),
        ];

        // The growth ends before the last point if it has stopped or the program has been restarted.
        var peak = points.Index().Where(point => point.Item.TimeMs >= endsFromMs).MaxBy(point => point.Item.Bytes).Index;
        foreach (var end in new[] { peak, points.Count - 1 }.Distinct())
        {
            if (SteadyGrowth.FindStart(CollectionsMarshal.AsSpan(points)[..(end + 1)]) is { } start)
            {
                var last = points[end] with { Bytes = series.Max[history.GetStep(points[end].TimeMs)] };
                var program = series.Metric.Attribute(ProgramMetrics.Attribute) ?? "";
                var hasEarlierData = points[start].TimeMs - points[0].TimeMs > ArchiveIntervals.MinuteMs;
                var text = $"program {program} memory: {Describe(points[start], last, atMs)}{(hasEarlierData ? "" : " (no earlier data)")}";
                var workload = new BusyWorkload { Kind = "process", Name = program, Text = text, SinceMs = points[start].TimeMs };
                return new Growth(workload, last.Bytes - points[start].Bytes);
            }
        }

        return null;
    }

    private static string Describe(MemoryPoint first, MemoryPoint last, long atMs)
    {
        var growth = $"grew steadily from {Quantity.Format(first.Bytes, "By")} to {Quantity.Format(last.Bytes, "By")}";
        var durationMs = last.TimeMs - first.TimeMs;

        // Slow growth does not reach a new peak in every step.
        var isOngoing = atMs - last.TimeMs <= Math.Max(2 * ArchiveIntervals.MinuteMs, durationMs / 20);
        return isOngoing
            ? $"{growth} in the last {FormatMinutes(atMs - first.TimeMs)}"
            : $"{growth} in {FormatMinutes(durationMs)}, until {FormatMinutes(atMs - last.TimeMs)} earlier";
    }

    private static string FormatMinutes(long durationMs) =>
        Durations.Format(ArchiveIntervals.Floor(durationMs + (ArchiveIntervals.MinuteMs / 2), ArchiveIntervals.MinuteMs));

    private sealed record Growth(BusyWorkload Workload, double Bytes);
}
