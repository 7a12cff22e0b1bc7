namespace ClusterMonitor.Seed.Reports;

/// <summary>Numbers and times of reports as people read them.</summary>
internal static class ReportFormatter
{
    /// <summary>0 to 1; NaN when nothing counts.</summary>
    public static double Availability(ReportedThing thing) => Share(thing.UpMs, thing.DownMs);

    public static double Availability(IEnumerable<ReportedThing> things)
    {
        var (up, down) = things.Aggregate((Up: 0L, Down: 0L), (sum, t) => (sum.Up + t.UpMs, sum.Down + t.DownMs));
        return Share(up, down);
    }

    /// <summary>Rounded down, so that only all of the time is 100%; two digits, or as many as a short outage needs.</summary>
    public static string Percent(double share)
    {
        if (!double.IsFinite(share))
        {
            return "–";
        }

        // The small number makes up for what doubles can't hold.
        var (digits, format) = share >= 1 ? (0, "0") : share >= 0.9999 ? (4, "0.00##") : (2, "0.00");
        var scale = Math.Pow(10, digits);
        return (Math.Floor((share * 100 * scale) + 1e-6) / scale).ToString(format, CultureInfo.InvariantCulture) + "%";
    }

    /// <summary><c>2 min</c>, <c>3 h 12 min</c>, <c>2 d 4 h</c>; to the nearest minute, and less than one in seconds.</summary>
    public static string Length(long ms)
    {
        if (ms < 60_000)
        {
            return $"{ms / 1000} s";
        }

        var minutes = (ms + 30_000) / 60_000;
        return minutes switch
        {
            < 60 => $"{minutes} min",
            < 1440 => minutes % 60 == 0 ? $"{minutes / 60} h" : $"{minutes / 60} h {minutes % 60} min",
            _ => minutes / 60 % 24 == 0 ? $"{minutes / 1440} d" : $"{minutes / 1440} d {minutes / 60 % 24} h",
        };
    }

    /// <summary><c>2026-11-01 00:00 to 2026-12-01 00:00, Europe/Berlin</c>.</summary>
    public static string Range(ReportAnswer report, TimeZoneInfo zone) =>
        $"{Time(report.FromMs, zone)} to {Time(report.ToMs, zone)}, {zone.Id}";

    public static string Time(long unixMs, TimeZoneInfo zone) =>
        Local(unixMs, zone).ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    public static string Day(long unixMs, TimeZoneInfo zone) => Local(unixMs, zone).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    /// <summary>Of a day in short: <c>Tue 3 Nov, 02:15</c>.</summary>
    public static string ShortTime(long unixMs, TimeZoneInfo zone) =>
        Local(unixMs, zone).ToString("ddd d MMM, HH:mm", CultureInfo.InvariantCulture);

    /// <summary>When a disk is full: <c>now</c>, <c>about 2026-12-18</c>, <c>not within a year</c>.</summary>
    public static string Full(ReportedDisk disk, TimeZoneInfo zone) =>
        disk.Used >= 0.995 ? "now" : disk.FullMs == 0 ? "not within a year" : $"about {Day(disk.FullMs, zone)}";

    /// <summary>Traffic, in powers of 1000 as quotas are.</summary>
    public static string Bytes(double bytes) =>
        double.IsFinite(bytes) ? Quantity.Rate(bytes, new char[Quantity.BufferSize]).ToString() : "–";

    /// <summary><c>no outages</c>, <c>1 outage</c>, <c>1,200 outages</c>.</summary>
    public static string Count(int count, string one) =>
        $"{(count == 0 ? "no" : count.ToString("N0", CultureInfo.InvariantCulture))} {one}{(count == 1 ? "" : "s")}";

    /// <param name="one">What one of them is called.</param>
    public static string Counts(IReadOnlyList<ReportedThing> things, string one) =>
        $"{Count(things.Count, one)}, {Count(things.Sum(t => t.Outages), "outage")}, {Count(things.Sum(t => t.Alerts), "alert")}";

    private static DateTimeOffset Local(long unixMs, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(unixMs), zone);

    private static double Share(long up, long down) => up + down == 0 ? double.NaN : (double)up / (up + down);

    public static string OutagesLeftOut(ReportAnswer report) => string.Create(
        CultureInfo.InvariantCulture,
        $"The table of outages lists the {report.Outages.Count:N0} longest and omits {report.OutagesLeftOut:N0}. The totals include all.");
}
