namespace ClusterMonitor.Seed.Reports;

/// <summary>The readable parts of a report. Long lists are cut to their first rows; the sheets have more. Pure.</summary>
/// <param name="most">Rows of a list.</param>
internal sealed class ReportParts(ReportAnswer report, int most)
{
    private const double NearlyFull = 0.9;
    private const int MostWithoutQuota = 10;

    /// <summary>Nodes and services that were down, longest first.</summary>
    public (IReadOnlyList<ReportedThing> Rows, int More) Down { get; } = Cut(
        report.Services.Concat(report.Nodes).Where(t => t.DownMs > 0).OrderByDescending(t => t.DownMs), most);

    public (IReadOnlyList<ReportedOutage> Rows, int More) Outages { get; } = Cut(report.Outages, most, report.OutagesLeftOut);

    public (IReadOnlyList<ReportedRule> Rows, int More) Rules { get; } = Cut(report.Rules, most);

    /// <summary>Disks that are nearly full, or will be within a year.</summary>
    public (IReadOnlyList<ReportedDisk> Rows, int More) Disks { get; } = Cut(
        report.Disks.Where(d => d.FullMs > 0 || d.Used >= NearlyFull), most);

    public bool HasQuotas { get; } = report.Nodes.Any(n => n.QuotaBytes > 0);

    /// <summary>Those closest to their quota; if nobody has one, those with the most traffic.</summary>
    public (IReadOnlyList<ReportedThing> Rows, int More) Traffic { get; } = report.Nodes.Any(n => n.QuotaBytes > 0)
        ? Cut(
            report.Nodes.Where(n => n.QuotaBytes > 0)
                .OrderByDescending(n => double.IsNaN(n.CountedBytes) ? -1 : n.CountedBytes / n.QuotaBytes), most)
        : ([.. report.Nodes.Where(n => n.CountedBytes > 0).OrderByDescending(n => n.CountedBytes).Take(MostWithoutQuota)], 0);

    /// <summary>The limits of the report, in sentences.</summary>
    public IEnumerable<string> Remarks(TimeZoneInfo zone)
    {
        if (report.Nodes.Count + report.Services.Count == 0)
        {
            yield return "No node or service was known then.";
        }

        if (report.Lasts)
        {
            yield return $"The period is not over: this is up to {ReportFormatter.Time(report.ToMs, zone)}.";
        }

        if (report.Nodes.Count > 0 && report.Nodes.Max(n => n.UnwatchedMs) is > 60_000 and var unwatched)
        {
            yield return $"Up to {ReportFormatter.Length(unwatched)} were not watched by any seed; they count neither as up nor as down.";
        }

        if (report.AlertsFromMs > 0)
        {
            yield return $"Alerts before {ReportFormatter.Time(report.AlertsFromMs, zone)} are no longer known.";
        }

        if (report.OutagesLeftOut > 0)
        {
            yield return ReportFormatter.OutagesLeftOut(report);
        }

        if (report.NodesWithoutHistory > 0)
        {
            yield return
                $"The history of {ReportFormatter.Count(report.NodesWithoutHistory, "node")} has nothing about disks and traffic.";
        }
    }

    /// <summary>The availability of each day over all of these; NaN where nothing counted.</summary>
    public static IReadOnlyList<double> Days(IReadOnlyList<ReportedThing> things) => things.Count == 0 ? [] :
        [.. Enumerable.Range(0, things.Max(t => t.Days.Count)).Select(day => things
            .Where(t => day < t.Days.Count && !float.IsNaN(t.Days[day]))
            .Select(t => (double)t.Days[day])
            .DefaultIfEmpty(double.NaN)
            .Average())];

    private static (IReadOnlyList<T> Rows, int More) Cut<T>(IEnumerable<T> all, int most, int more = 0)
    {
        var rows = all.ToList();
        return (rows.Take(most).ToList(), Math.Max(0, rows.Count - most) + more);
    }
}
