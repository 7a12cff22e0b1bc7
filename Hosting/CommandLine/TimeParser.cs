using System.Text.RegularExpressions;

namespace ClusterMonitor.Hosting.CommandLine;

/// <summary>Parses absolute and relative times entered by users.</summary>
public static partial class TimeParser
{
    /// <summary>Examples of the accepted formats, for use in help text.</summary>
    public const string Examples = "2026-11-21T20:15:00Z, 2026-11-21 20:15, 20:15, now, or 1h (ago)";

    /// <summary>A description of the accepted formats, for use in error messages.</summary>
    public const string ExpectedFormat = $"a time such as {Examples}";

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd", "yyyy-MM-dd HH:mmK", "yyyy-MM-dd HH:mm:ss.FFFFFFFK", "yyyy-MM-ddTHH:mmK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK",
    ];

    /// <summary>
    /// Parses a time. A time without an offset is interpreted as local time. A time of day refers to its most recent occurrence, today or
    /// yesterday.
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

        if (TimeOnly.TryParseExact(text, ["HH:mm", "HH:mm:ss"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var timeOfDay))
        {
            value = GetMostRecentOccurrence(timeOfDay, time.GetLocalNow(), time.LocalTimeZone);
            return true;
        }

        // A + in a query string is decoded as a space (URL Standard, section 5.1), so restore it.
        var normalized = SpaceBeforeOffsetRegex().Replace(text, "+");
        if (!DateTime.TryParseExact(normalized, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var parsed))
        {
            return false;
        }

        value = parsed.Kind == DateTimeKind.Utc ? new DateTimeOffset(parsed) : GetOccurrences(parsed, time.LocalTimeZone).Last();
        return true;
    }

    [GeneratedRegex(@"(?<=:\d\d(\.\d+)?) (?=\d\d:?\d\d$)")]
    private static partial Regex SpaceBeforeOffsetRegex();

    public static DateTimeOffset GetStartOfDay(DateOnly day, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(GetFirstOccurrence(day.ToDateTime(TimeOnly.MinValue), zone), zone);

    /// <summary>
    /// Returns the first occurrence of a local time in a time zone. A time skipped by daylight saving time moves forward, so 2:30 becomes
    /// 3:30.
    /// </summary>
    public static DateTimeOffset GetFirstOccurrence(DateTime local, TimeZoneInfo zone) => GetOccurrences(local, zone)[0];

    /// <summary>Returns the last occurrence of a local time in a time zone.</summary>
    public static DateTimeOffset GetLastOccurrence(DateTime local, TimeZoneInfo zone) => GetOccurrences(local, zone)[^1];

    /// <summary>
    /// Returns the most recent occurrence of a time of day. Subtracting 24 hours would be incorrect across a daylight saving time
    /// transition.
    /// </summary>
    private static DateTimeOffset GetMostRecentOccurrence(TimeOnly timeOfDay, DateTimeOffset localNow, TimeZoneInfo zone)
    {
        var today = DateOnly.FromDateTime(localNow.DateTime);
        return GetOccurrences(today.AddDays(-1).ToDateTime(timeOfDay), zone)
            .Concat(GetOccurrences(today.ToDateTime(timeOfDay), zone))
            .Last(i => i <= localNow);
    }

    /// <summary>
    /// Returns the occurrences of a local time in ascending order. A time occurs twice when clocks are set back, and a skipped time moves
    /// forward. <see cref="TimeZoneInfo.IsAmbiguousTime(DateTime)"/> is incorrect for zones with negative daylight saving time, such as
    /// Europe/Dublin, so offsets are looked up only by UTC time.
    /// </summary>
    private static DateTimeOffset[] GetOccurrences(DateTime local, TimeZoneInfo zone)
    {
        var (before, after) = (zone.GetUtcOffset(ToUtc(TimeSpan.FromDays(1))), zone.GetUtcOffset(ToUtc(TimeSpan.FromDays(-1))));
        return before == after || zone.GetUtcOffset(ToUtc(after)) != after ? [ToUtc(before)]
            : zone.GetUtcOffset(ToUtc(before)) != before ? [ToUtc(after)]
            : [ToUtc(before), ToUtc(after)];

        // The offset can move a time in the year 1 or 9999 out of range.
        DateTimeOffset ToUtc(TimeSpan offset) => new(Math.Clamp(local.Ticks - offset.Ticks, 0, DateTime.MaxValue.Ticks), TimeSpan.Zero);
    }
}
