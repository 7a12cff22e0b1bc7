using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>Finds the timestamp in a log line. The supported formats are listed in docs/reference/logs.md.</summary>
internal static partial class LogTimestamp
{
    public const int MaxPrefixBytes = 160;

    private const int MaxUnsupportedPrefixLength = 40;
    private const string Months = "Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec";

    public static long ToMicroseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Returns the time in Unix microseconds, or null if the start of the line has no timestamp.</summary>
    /// <param name="zone">The time zone of timestamps without an offset.</param>
    /// <param name="modified">The time of the last write to the log, which resolves a missing year or an ambiguous local time.</param>
    public static long? Find(ReadOnlySpan<byte> line, TimeZoneInfo zone, DateTimeOffset modified) => Find(line, zone, modified, out _);

    /// <summary>Returns true if a line starts with a time of day or a Unix time, whether or not its format is supported.</summary>
    public static bool StartsWithTime(ReadOnlySpan<byte> line) => StartsWithTime(GetPrefix(line));

    /// <param name="isLeading">Whether the timestamp starts the line, optionally after a bracket.</param>
    public static long? Find(ReadOnlySpan<byte> line, TimeZoneInfo zone, DateTimeOffset modified, out bool isLeading)
    {
        var prefix = GetPrefix(line);
        var match = TimestampRegex.Match(prefix);
        isLeading = match.Index == 0 || (match.Index == 1 && prefix[0] == '[');

        // A date that follows a timestamp in an unsupported format is part of the message.
        if (!match.Success || (!isLeading && StartsWithTime(prefix.AsSpan(0, match.Index))))
        {
            return null;
        }

        var microseconds = int.Parse(match.Groups["fraction"].Value.PadRight(6, '0'), CultureInfo.InvariantCulture);
        if (Has("unix"))
        {
            return (long.Parse(match.Groups["unix"].ValueSpan, CultureInfo.InvariantCulture) * 1_000_000) + microseconds;
        }

        var month = Has("name") ? (Months.IndexOf(match.Groups["name"].Value, StringComparison.Ordinal) / 4) + 1 : Get("month");
        var latest = modified.AddDays(1);
        var year = Has("year") ? Get("year") : month > latest.Month ? latest.Year - 1 : latest.Year;
        var day = Get("day");
        if (month is < 1 or > 12 || day < 1 || day > DateTime.DaysInMonth(year, month))
        {
            return null;
        }

        var hour = Has("pm") ? (Get("hour") % 12) + 12 : Has("am") ? Get("hour") % 12 : Get("hour");
        var local = new DateTime(year, month, day, hour, Get("minute"), Get("second"), DateTimeKind.Unspecified);
        var offset = Has("utc") ? TimeSpan.Zero
            : Has("sign") ? new TimeSpan(Get("zoneHour"), Get("zoneMinute"), 0) * (match.Groups["sign"].Value == "-" ? -1 : 1)
            : GetOffset(local, zone, modified);
        return ToMicroseconds(new DateTimeOffset(local - offset, TimeSpan.Zero)) + microseconds;

        bool Has(string group) => match.Groups[group].Success;

        int Get(string group) => Has(group) ? int.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    private static string GetPrefix(ReadOnlySpan<byte> line) =>
        TerminalText.ToPlain(Encoding.Latin1.GetString(line[..Math.Min(line.Length, MaxPrefixBytes)]));

    private static bool StartsWithTime(ReadOnlySpan<char> text) =>
        TimeRegex.IsMatch(text[..Math.Min(text.Length, MaxUnsupportedPrefixLength)]);

    // An hour repeats when daylight saving time ends. A line cannot be newer than the file's modification time, within the resolution of
    // the file system clock.
    private static TimeSpan GetOffset(DateTime local, TimeZoneInfo zone, DateTimeOffset modified) =>
        local - (TimeParser.GetLastOccurrence(local, zone) is var last && last <= modified.AddMinutes(1)
            ? last
            : TimeParser.GetFirstOccurrence(local, zone)).UtcDateTime;

    [GeneratedRegex(
        @"((?<year>2\d{3})[-/.](?<month>\d\d)[-/.](?<day>\d\d)(T| - |  ?)"
            + @"|(?<day>\d\d)\.(?<month>\d\d)\.(?<year>2\d{3}) "
            + @"|(?<day>\d\d)[-/ ](?<name>" + Months + @")[-/ ](?<year>2\d{3})[: ]"
            + "|(?<name>" + Months + @")  ?(?<day>\d\d?)(,? (?<year>2\d{3}))? "
            + @"|^[IWEF](?<year>2\d{3})?(?<month>\d\d)(?<day>\d\d) )"
            + @"(?<hour>[01]?\d|2[0-3]):(?<minute>[0-5]\d):(?<second>[0-5]\d)([.,](?<fraction>\d{1,6})\d*)?( ((?<am>AM)|(?<pm>PM))\b(?!:))?"
            + @"(( UTC| GMT| )?(?<sign>[-+])(?<zoneHour>[01]\d)(:?(?<zoneMinute>[0-5]\d))?\b|(?<utc>Z| UTC| GMT))?"
            + @"|^(?<unix>[12]\d{9})\.(?<fraction>\d{3}) "
            + @"|^\[(?<unix>[12]\d{9})\]"
            + @"|(audit\(|""(ts|time|timestamp)"": ?)(?<unix>[12]\d{9})\.?(?<fraction>\d{0,6})",
        RegexOptions.ExplicitCapture)]
    private static partial Regex TimestampRegex { get; }

    // The lookarounds exclude parts of IPv6 and MAC addresses.
    [GeneratedRegex(@"(?<![\d:])\d\d?:\d\d:\d\d(?!\d|:\w\w:)|^\W?[12]\d{9}(\d{3})?\b", RegexOptions.ExplicitCapture)]
    private static partial Regex TimeRegex { get; }
}
