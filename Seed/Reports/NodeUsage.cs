using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Nodes.History;

namespace ClusterMonitor.Seed.Reports;

/// <param name="Disks">Without their node.</param>
/// <param name="Received">Bytes; NaN = not measured.</param>
internal sealed record NodeUsage(IReadOnlyList<ReportedDisk> Disks, double Received, double Sent)
{
    private const string Used = "system.filesystem.utilization";
    private const string Traffic = "system.network.io";
    private const string Mountpoint = "mountpoint";

    /// <summary>How far a trend reaches: later than this is no forecast.</summary>
    private const long FarMs = 366L * 24 * ArchiveTimes.HourMs;

    /// <summary>A shorter past makes no trend.</summary>
    private const long LeastMs = 24 * ArchiveTimes.HourMs;

    /// <summary>Rates are rounded, so their sum can differ from the increase without a reset. Reports show whole MB.</summary>
    private const double ToleranceBytes = 1e6;

    /// <summary>Reads a node's disks and traffic from its history of hours.</summary>
    public static NodeUsage Of(NodeHistoryReader past, long fromMs, long toMs, CancellationToken cancel)
    {
        var columns = past.Schemas
            .SelectMany(s => s.Descriptors)
            .Where(d => d.Name == Traffic || (d.Name == Used && SummaryColumn.Disk.Counts(d)))
            .DistinctBy(Key)
            .ToList();
        if (columns.Count == 0)
        {
            return new NodeUsage([], double.NaN, double.NaN);
        }

        // Counters grow from the last reading before.
        var begin = ArchiveTimes.Floor(fromMs, ArchiveTimes.HourMs);
        var end = ArchiveTimes.Floor(toMs + ArchiveTimes.HourMs - 1, ArchiveTimes.HourMs);
        var series = columns.ConvertAll(c => new SeriesSelection(Columns(Key(c)), c) { WithReadings = c.Kind == MetricKind.Counter });
        var points = past.Read(series, begin - ArchiveTimes.HourMs, end, ArchiveTimes.HourMs, cancel);
        var read = columns.Zip(points).ToList();
        return new NodeUsage(
            [.. read.Where(r => r.First.Name == Used).Select(r => Disk(r.First, r.Second, fromMs, toMs)).OfType<ReportedDisk>()],
            Sum("receive"),
            Sum("transmit"));

        double Sum(string direction)
        {
            var grown = read
                .Where(r => r.First.Name == Traffic && r.First.Attribute("direction") == direction)
                .Select(r => Growth(r.Second, fromMs, toMs))
                .Where(bytes => !double.IsNaN(bytes))
                .ToList();
            return grown.Count == 0 ? double.NaN : grown.Sum();
        }
    }

    /// <summary>
    /// How much a counter grew in a range, by its last reading of each hour: so what it counted while nobody read it is in it. One that
    /// starts over, as after a reboot, has grown from 0, and the hour's rates supply what it counted before the reset. Of an hour that
    /// is only partly in the range, that part counts.
    /// </summary>
    /// <returns>NaN: it was not read.</returns>
    public static double Growth(IReadOnlyList<HistoryPoint> hours, long fromMs, long toMs)
    {
        var sum = 0.0;
        var before = double.NaN;
        var found = false;
        var beforeMs = 0L;
        var excess = 0.0;
        foreach (var hour in hours.Where(h => !double.IsNaN(h.Last)))
        {
            var hourEnd = hour.TimeMs + ArchiveTimes.HourMs;
            var share = (double)(Math.Min(hourEnd, toMs) - Math.Max(hour.TimeMs, fromMs)) / ArchiveTimes.HourMs;

            // Without a reading before, its rates of this hour are all that is known. An hour with several schemas keeps its highest
            // reading, so its reset shows only in the next hour, whose reading includes the excess that was already counted.
            var sampled = hour.Mean * hour.Count;
            var read = double.IsNaN(before) ? sampled : hour.Last >= before ? hour.Last - before : Math.Max(0, hour.Last - excess);
            var growth = sampled > read + ToleranceBytes ? sampled : read;
            excess = hour.Last >= before ? growth - read : 0;
            if (share > 0)
            {
                var isAfterGap = !double.IsNaN(before) && hour.TimeMs > beforeMs + ArchiveTimes.HourMs;
                sum += isAfterGap ? growth : growth * Math.Min(1, share);
                found = true;
            }

            before = hour.Last;
            beforeMs = hour.TimeMs;
        }

        return found ? sum : double.NaN;
    }

    /// <summary>A level and its direction; null: it was not measured in the last day of the range.</summary>
    private static ReportedDisk? Disk(MetricDescriptor metric, IReadOnlyList<HistoryPoint> hours, long fromMs, long toMs)
    {
        var within = hours.Where(h => h.TimeMs >= ArchiveTimes.Floor(fromMs, ArchiveTimes.HourMs)).ToList();
        if (within.Count == 0 || within[^1].TimeMs < toMs - LeastMs)
        {
            return null;
        }

        var trend = new Trend(toMs - fromMs);
        foreach (var hour in within)
        {
            trend.Add(hour.TimeMs, hour.Mean);
        }

        var seconds = trend.SpanMs >= LeastMs ? trend.SecondsTo(1, within[^1].Mean) : double.NaN;
        return new ReportedDisk
        {
            Mountpoint = metric.Attribute(Mountpoint) ?? "",
            Used = within[^1].Mean,
            Before = within[0].Mean,
            FullMs = seconds * 1000 <= FarMs ? toMs + (long)(seconds * 1000) : 0,
        };
    }

    private static (string Name, string Attributes) Key(MetricDescriptor metric) => metric.Name == Used
        ? (Used, metric.Attribute(Mountpoint) ?? "")
        : (metric.Name, string.Join('\n', metric.Attributes.Select(a => $"{a.Key}={a.Value}")));

    private static Func<MetricSchema, int[]> Columns((string, string) key) => schema =>
        [.. Enumerable.Range(0, schema.Count).Where(c => Key(schema.Descriptors[c]) == key).Take(1)];
}
