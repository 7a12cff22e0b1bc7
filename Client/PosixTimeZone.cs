using System.Text.RegularExpressions;

namespace ClusterMonitor.Client;

/// <summary>
/// Reads a TZ variable that holds a rule instead of a zone name, such as <c>JST-9</c> or <c>CET-1CEST,M3.5.0,M10.5.0/3</c>. .NET uses UTC
/// for these forms. The syntax is described in tzset(3).
/// </summary>
internal static partial class PosixTimeZone
{
    private const int FirstYear = 1970;
    private const int LastYear = 2100;

    /// <summary>The rules of the United States, which glibc applies if the variable has none.</summary>
    private const string DefaultStart = "M3.2.0";
    private const string DefaultEnd = "M11.1.0";

    private static readonly TimeSpan DefaultTransitionTime = TimeSpan.FromHours(2);

    /// <summary>The limit of <see cref="TimeZoneInfo"/>.</summary>
    private static readonly TimeSpan MaxOffset = TimeSpan.FromHours(14);

    [GeneratedRegex("""
        ^([A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>) (?<standard>[-+]?[0-9]{1,2}(:[0-5][0-9](:00)?)?)
        (
            (?<daylightName>[A-Za-z]{3,}|<[-+A-Za-z0-9]{3,}>) (?<daylight>[-+]?[0-9]{1,2}(:[0-5][0-9](:00)?)?)?
            ((,(?<rule>(M(1[0-2]|0?[1-9])\.[1-5]\.[0-6]|J?[0-9]{1,3})(/[-+]?[0-9]{1,3}(:[0-5][0-9]){0,2})?)){2})?
        )?\z
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Syntax { get; }

    public static ProgramContext Apply(ProgramContext context)
    {
        var value = context.Environment.GetValueOrDefault("TZ");
        if (string.IsNullOrEmpty(value) || TimeZoneInfo.TryFindSystemTimeZoneById(value, out _))
        {
            return context;
        }

        return Parse(value) is { } zone ? context with { Time = new ZonedTimeProvider(zone) } : context;
    }

    /// <summary>Returns the time zone, or null if the text is not a valid rule.</summary>
    public static TimeZoneInfo? Parse(string text)
    {
        if (Syntax.Match(text) is not { Success: true, Groups: var groups })
        {
            return null;
        }

        // POSIX offsets are positive west of Greenwich.
        var standard = -ParseTime(groups["standard"].Value);
        if (standard.Duration() > MaxOffset)
        {
            return null;
        }

        if (!groups["daylightName"].Success)
        {
            // The seed can look up an IANA name when a schedule or an export refers to this zone.
            var id = standard is { Minutes: 0, Hours: >= -12 }
                ? string.Create(CultureInfo.InvariantCulture, $"Etc/GMT{-standard.Hours:+0;-0;+0}")
                : text;
            return TimeZoneInfo.CreateCustomTimeZone(id, standard, text, text);
        }

        var daylight = groups["daylight"].Success ? -ParseTime(groups["daylight"].Value) : standard + TimeSpan.FromHours(1);
        if (daylight.Duration() > MaxOffset || (daylight - standard).Duration() > MaxOffset)
        {
            return null;
        }

        var (start, end) = groups["rule"].Captures is [var first, var second] ? (first.Value, second.Value) : (DefaultStart, DefaultEnd);
        var rules = new List<TimeZoneInfo.AdjustmentRule>();

        // A floating rule of .NET cannot express a day of the year or a time outside the day, so each year gets fixed dates.
        for (var year = FirstYear; year <= LastYear; year++)
        {
            var (from, to) = (GetTransition(start, year), GetTransition(end, year));
            if (from.Equals(to))
            {
                return null;
            }

            rules.Add(TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
                new DateTime(year, 1, 1), new DateTime(year, 12, 31), daylight - standard, from, to));
        }

        return TimeZoneInfo.CreateCustomTimeZone(text, standard, text, text, text, [.. rules]);
    }

    private static TimeZoneInfo.TransitionTime GetTransition(string rule, int year)
    {
        var parts = rule.Split('/');
        var time = GetDate(parts[0], year) + (parts.Length > 1 ? ParseTime(parts[1]) : DefaultTransitionTime);
        var clampedTicks = Math.Clamp(time.Ticks, new DateTime(year, 1, 1).Ticks, new DateTime(year, 12, 31, 23, 59, 59, 999).Ticks);
        var clamped = new DateTime(clampedTicks);
        return TimeZoneInfo.TransitionTime.CreateFixedDateRule(DateTime.MinValue + clamped.TimeOfDay, clamped.Month, clamped.Day);
    }

    private static DateTime GetDate(string date, int year)
    {
        var numbers = Array.ConvertAll(date.TrimStart('M', 'J').Split('.'), part => int.Parse(part, CultureInfo.InvariantCulture));
        if (numbers is [var month, var week, var weekday])
        {
            // Week 5 is the last week of the month.
            var first = new DateTime(year, month, 1);
            var day = first.AddDays(((weekday - (int)first.DayOfWeek + 7) % 7) + (7 * (week - 1)));
            return day.Month == month ? day : day.AddDays(-7);
        }

        if (date[0] == 'J')
        {
            // Julian days start at 1 and never count February 29.
            const int MarchFirst = 60;
            return new DateTime(year, 1, 1).AddDays(numbers[0] >= MarchFirst && DateTime.IsLeapYear(year) ? numbers[0] : numbers[0] - 1);
        }

        return new DateTime(year, 1, 1).AddDays(numbers[0]);
    }

    private static TimeSpan ParseTime(string text)
    {
        var parts = Array.ConvertAll(text.TrimStart('+', '-').Split(':'), part => int.Parse(part, CultureInfo.InvariantCulture));
        var time = new TimeSpan(parts[0], parts.ElementAtOrDefault(1), parts.ElementAtOrDefault(2));
        return text[0] == '-' ? -time : time;
    }

    private sealed class ZonedTimeProvider(TimeZoneInfo zone) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => zone;
    }
}
