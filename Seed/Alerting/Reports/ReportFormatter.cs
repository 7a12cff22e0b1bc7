using ClusterMonitor.Seed.Fleet;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>Formats numbers, durations and timestamps for reports.</summary>
internal static class ReportFormatter
{
    /// <summary>Returns the availability over the combined time of the subjects.</summary>
    public static AvailabilityRatio GetAvailability(params IReadOnlyList<ReportedSubject> subjects) =>
        new UptimeTotals(subjects.Sum(t => t.UpMs), subjects.Sum(t => t.DownMs), subjects.Sum(t => t.UnobservedMs)).Ratio;

    /// <summary>
    /// Formats a duration in its two largest units, for example <c>3 h 12 min</c>. Seconds are shown below ten minutes. The value is
    /// rounded down, as in all other views.
    /// </summary>
    public static string FormatDuration(long ms)
    {
        var (minutes, seconds) = Math.DivRem(ms / 1000, 60);
        return minutes switch
        {
            0 => $"{seconds} s",
            < 10 when seconds > 0 => $"{minutes} min {seconds} s",
            < 60 => $"{minutes} min",
            < 1440 => minutes % 60 == 0 ? $"{minutes / 60} h" : $"{minutes / 60} h {minutes % 60} min",
            _ => minutes / 60 % 24 == 0 ? $"{minutes / 1440} d" : $"{minutes / 1440} d {minutes / 60 % 24} h",
        };
    }

    /// <summary>Formats the report period, for example <c>2026-11-01 00:00 to 2026-12-01 00:00, Europe/Berlin</c>.</summary>
    public static string FormatRange(ReportResponse report, TimeZoneInfo zone) =>
        $"{FormatTime(report.FromMs, zone)} to {FormatTime(report.ToMs, zone)}, {zone.Id}";

    public static string FormatTime(long unixMs, TimeZoneInfo zone) =>
        ToLocalTime(unixMs, zone).ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    public static string FormatDate(long unixMs, TimeZoneInfo zone) =>
        ToLocalTime(unixMs, zone).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <summary>Formats a timestamp without the year, for example <c>Tue 3 Nov, 02:15</c>.</summary>
    public static string FormatShortTime(long unixMs, TimeZoneInfo zone) =>
        ToLocalTime(unixMs, zone).ToString("ddd d MMM, HH:mm", CultureInfo.InvariantCulture);

    /// <summary>Formats the date on which a disk is projected to be full.</summary>
    public static string FormatDiskFullDate(ReportedDisk disk, TimeZoneInfo zone) =>
        disk.Used >= 0.995 ? "now" : disk.FullMs == 0 ? "not within a year" : $"around {FormatDate(disk.FullMs, zone)}";

    /// <summary>Formats a byte count in decimal units, which are the units used for traffic quotas.</summary>
    public static string FormatBytes(double bytes) =>
        double.IsFinite(bytes) ? Quantity.Rate(bytes, new char[Quantity.BufferSize]).ToString() : "–";

    /// <summary>Formats a count with a pluralized noun, for example <c>no outages</c>, <c>1 outage</c> or <c>1,200 outages</c>.</summary>
    public static string FormatCount(int count, string singularNoun) =>
        $"{(count == 0 ? "no" : count.ToString("N0", CultureInfo.InvariantCulture))} {singularNoun}{(count == 1 ? "" : "s")}";

    public static string FormatTotals(IReadOnlyList<ReportedSubject> subjects, string singularNoun) =>
        $"{FormatCount(subjects.Count, singularNoun)}, {FormatCount(subjects.Sum(t => t.Outages), "outage")}, "
            + $"{FormatCount(subjects.Sum(t => t.Alerts), $"{singularNoun} alert")}";

    private static DateTimeOffset ToLocalTime(long unixMs, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(unixMs), zone);

    public static string FormatOmittedOutages(ReportResponse report) => string.Create(
        CultureInfo.InvariantCulture,
        $"Showing the {report.Outages.Count:N0} longest outages ({report.OutagesLeftOut:N0} omitted). Totals include all outages.");
}
