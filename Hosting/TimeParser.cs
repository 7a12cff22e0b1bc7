using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting;

/// <summary>Points in time as people type them.</summary>
public static partial class TimeParser
{
    /// <summary>The allowed forms, for messages.</summary>
    public const string Hint = "a time such as 2026-11-21T20:15:00Z, 2026-11-21 20:15, 20:15, now, or 1h (ago)";

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-ddTHH:mmK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK",
    ];

    /// <summary>
    /// Reads a time. Without an offset it is local time; a time of day is today's, or yesterday's when today's is still to come.
    /// </summary>
    public static bool TryParse(string text, TimeProvider time, out DateTimeOffset value)
    {
        var now = time.GetUtcNow();
        value = now;
        if (text == "now")
        {
            return true;
        }

        if (HoconUnits.TryDuration(text, out var ago) && !long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            value = ago == Timeout.InfiniteTimeSpan || ago > now - DateTimeOffset.UnixEpoch ? DateTimeOffset.UnixEpoch : now - ago;
            return true;
        }

        if (TimeOnly.TryParseExact(text, ["HH:mm", "HH:mm:ss"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var clock))
        {
            value = LastTimeOf(clock, time.GetLocalNow(), time.LocalTimeZone);
            return true;
        }

        // In the query of an address a + means a space (URL Standard, 5.1).
        var whole = OffsetAfterSpace().Replace(text, "+");
        if (!DateTime.TryParseExact(whole, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var parsed))
        {
            return false;
        }

        value = parsed.Kind == DateTimeKind.Utc ? new DateTimeOffset(parsed) : Instants(parsed, time.LocalTimeZone).Last();
        return true;
    }

    [GeneratedRegex(@"(?<=:\d\d(\.\d+)?) (?=\d\d:?\d\d$)")]
    private static partial Regex OffsetAfterSpace();

    public static DateTimeOffset BeginOf(DateOnly day, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(FirstAt(day.ToDateTime(TimeOnly.MinValue), zone), zone);

    /// <summary>When clocks there show this time first. If they skip 2:30, that is at 3:30.</summary>
    public static DateTimeOffset FirstAt(DateTime local, TimeZoneInfo zone) => Instants(local, zone).First();

    /// <summary>When they show it last.</summary>
    public static DateTimeOffset LastAt(DateTime local, TimeZoneInfo zone) => Instants(local, zone).Last();

    /// <summary>
    /// When the clock on the wall showed this time last, today or yesterday. Where clocks were changed that night, that is not 24 hours
    /// ago.
    /// </summary>
    private static DateTimeOffset LastTimeOf(TimeOnly clock, DateTimeOffset localNow, TimeZoneInfo zone)
    {
        var today = DateOnly.FromDateTime(localNow.DateTime);
        return Instants(today.AddDays(-1).ToDateTime(clock), zone)
            .Concat(Instants(today.ToDateTime(clock), zone))
            .Last(i => i <= localNow);
    }

    /// <summary>When clocks there showed this time, oldest first: twice in the night in which they are set back.</summary>
    private static IEnumerable<DateTimeOffset> Instants(DateTime local, TimeZoneInfo zone) =>
        (zone.IsAmbiguousTime(local) ? zone.GetAmbiguousTimeOffsets(local) : [zone.GetUtcOffset(local)])
            .Select(offset => new DateTimeOffset(local, offset).ToUniversalTime())
            .Order();
}
