namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Selects the rows for each section of a report. Long lists are truncated; the CSV export contains more rows.</summary>
/// <param name="maxRows">The maximum number of rows per section.</param>
internal sealed class ReportSections(ReportResponse report, int maxRows)
{
    private const double NearlyFullThreshold = 0.9;
    private const int MaxTopTrafficRows = 10;

    /// <summary>The nodes and checks that had downtime, longest first.</summary>
    public (IReadOnlyList<ReportedSubject> Rows, int OmittedCount) Downtime { get; } = Truncate(
        report.Checks.Concat(report.Nodes).Where(t => t.DownMs > 0).OrderByDescending(t => t.DownMs), maxRows);

    public (IReadOnlyList<ReportedOutage> Rows, int OmittedCount) Outages { get; } = Truncate(
        report.Outages, maxRows, report.OutagesLeftOut);

    public (IReadOnlyList<ReportedRule> Rows, int OmittedCount) Rules { get; } = Truncate(report.Rules, maxRows);

    /// <summary>The disks that are nearly full or are projected to fill up within a year.</summary>
    public (IReadOnlyList<ReportedDisk> Rows, int OmittedCount) Disks { get; } = Truncate(
        report.Disks.Where(d => d.FullMs > 0 || d.Used >= NearlyFullThreshold), maxRows);

    public bool HasQuotas { get; } = report.Nodes.Any(n => n.QuotaBytes > 0);

    /// <summary>The nodes closest to their quota, or the nodes with the most traffic if no quotas are configured.</summary>
    public (IReadOnlyList<ReportedSubject> Rows, int OmittedCount) Traffic { get; } = report.Nodes.Any(n => n.QuotaBytes > 0)
        ? Truncate(
            report.Nodes.Where(n => n.QuotaBytes > 0)
                .OrderByDescending(n => double.IsNaN(n.CountedBytes) ? -1 : n.CountedBytes / n.QuotaBytes), maxRows)
        : ([.. report.Nodes.Where(n => n.CountedBytes > 0).OrderByDescending(n => n.CountedBytes).Take(MaxTopTrafficRows)], 0);

    /// <summary>Returns notes that describe missing or incomplete data in the report.</summary>
    public IEnumerable<string> GetNotes(TimeZoneInfo zone)
    {
        if (report.Nodes.Count + report.Checks.Count == 0)
        {
            yield return "No nodes or checks existed during this period.";
        }

        if (report.IsOngoing)
        {
            yield return $"This period is still in progress. Data is included up to {ReportFormatter.FormatTime(report.ToMs, zone)}.";
        }

        if (report.Nodes.Count > 0 && report.Nodes.Max(n => n.UnobservedMs) is > 60_000 and var unmonitoredMs)
        {
            yield return $"Monitoring was offline for up to {ReportFormatter.FormatDuration(unmonitoredMs)}. "
                + $"This time is excluded from availability.";
        }

        if (report.AlertsFromMs > 0)
        {
            yield return $"Alert history before {ReportFormatter.FormatTime(report.AlertsFromMs, zone)} is no longer available.";
        }

        if (report.OutagesLeftOut > 0)
        {
            yield return ReportFormatter.FormatOmittedOutages(report);
        }

        if (report.NodesWithoutHistory > 0)
        {
            yield return
                $"No disk or traffic history is available for {ReportFormatter.FormatCount(report.NodesWithoutHistory, "node")}.";
        }
    }

    /// <summary>Returns the mean availability of the subjects for each day, or NaN for days without data.</summary>
    public static IReadOnlyList<AvailabilityRatio> GetDailyAvailability(IReadOnlyList<ReportedSubject> subjects) => subjects.Count == 0
        ? []
        : [.. Enumerable.Range(0, subjects.Max(t => t.Days.Count)).Select(day => GetMeanAvailability(subjects, day))];

    private static AvailabilityRatio GetMeanAvailability(IReadOnlyList<ReportedSubject> subjects, int day)
    {
        var ratios = subjects.Where(t => day < t.Days.Count)
            .Select(t => new AvailabilityRatio(t.Days[day], t.UnobservedPercentByDay.ElementAtOrDefault(day) / 100.0))
            .Where(ratio => double.IsFinite(ratio.Value) || ratio.Unobserved > 0)
            .ToList();
        return new AvailabilityRatio(
            ratios.Select(ratio => ratio.Value).Where(double.IsFinite).DefaultIfEmpty(double.NaN).Average(),
            ratios.Select(ratio => ratio.Unobserved).DefaultIfEmpty().Average());
    }

    private static (IReadOnlyList<T> Rows, int OmittedCount) Truncate<T>(IEnumerable<T> items, int maxRows, int omittedCount = 0)
    {
        var rows = items.ToList();
        return (rows.Take(maxRows).ToList(), Math.Max(0, rows.Count - maxRows) + omittedCount);
    }
}
