namespace ClusterMonitor.Seed.Common;

/// <summary>Days by the calendar, as people write them: <c>sunday</c>, <c>first sunday</c>, <c>12-25</c>. Pure.</summary>
internal sealed class CalendarDays
{
    public const string Hint =
        "a day such as sunday, \"monday to friday\", \"first sunday\", \"last friday\", \"last day\", 15 (of each month), "
            + "12-25 (of each year), 2026-12-24, or \"2026-12-24 to 2027-01-02\"";

    private const string To = " to ";

    private static readonly string[] Weekdays = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
    private static readonly string[] Places = ["first", "second", "third", "fourth"];

    private readonly ImmutableArray<Func<DateOnly, bool>> _parts;

    private CalendarDays(ImmutableArray<Func<DateOnly, bool>> parts) => _parts = parts;

    public static CalendarDays Every { get; } = new([_ => true]);

    public bool Fit(DateOnly day) => _parts.Any(p => p(day));

    /// <summary>Null: one of them can't be read, which <paramref name="unknown"/> names.</summary>
    public static CalendarDays? TryParse(IEnumerable<string> texts, out string unknown)
    {
        unknown = "";
        var parts = ImmutableArray.CreateBuilder<Func<DateOnly, bool>>();
        foreach (var text in texts)
        {
            if (Part(text.Trim().ToLowerInvariant()) is not { } part)
            {
                unknown = text;
                return null;
            }

            parts.Add(part);
        }

        return parts.Count == 0 ? Every : new CalendarDays(parts.ToImmutable());
    }

    private static Func<DateOnly, bool>? Part(string text)
    {
        if (text.Split(To) is [var from, var to])
        {
            return WeekdayOf(from) is { } first && WeekdayOf(to) is { } last
                ? day => ((int)day.DayOfWeek - first + 7) % 7 <= (last - first + 7) % 7
                : DateOf(from) is { } begin && DateOf(to) is { } end && begin <= end ? day => day >= begin && day <= end : null;
        }

        if (text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var place, var name] && WeekdayOf(name) is { } weekday)
        {
            var week = Array.IndexOf(Places, place);
            return place == "last" ? day => (int)day.DayOfWeek == weekday && day.AddDays(7).Month != day.Month
                : week >= 0 ? day => (int)day.DayOfWeek == weekday && (day.Day - 1) / 7 == week
                : null;
        }

        if (text is "every day" or "last day")
        {
            return text == "every day" ? _ => true : day => day.AddDays(1).Day == 1;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ofMonth))
        {
            return ofMonth is >= 1 and <= 31 ? day => day.Day == ofMonth : null;
        }

        // A leap year, so that 02-29 is a day.
        return WeekdayOf(text) is { } one ? day => (int)day.DayOfWeek == one
            : DateOf(text) is { } date ? day => day == date
            : text.Length == 5 && DateOf("2024-" + text) is { } ofYear ? day => (day.Month, day.Day) == (ofYear.Month, ofYear.Day)
            : null;
    }

    /// <summary>Also by its first letters: <c>sun</c>.</summary>
    private static int? WeekdayOf(string text) =>
        text.Length >= 3 && Array.FindIndex(Weekdays, d => d.StartsWith(text, StringComparison.Ordinal)) is >= 0 and var found
            ? found
            : null;

    private static DateOnly? DateOf(string text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date) ? date : null;
}

/// <summary>Hours on some days, by the clocks of a time zone. Pure.</summary>
/// <param name="Days">On which they start.</param>
/// <param name="To">Earlier than <paramref name="From"/>: on the next day; the same: a whole day.</param>
internal sealed record CalendarHours(CalendarDays Days, TimeOnly From, TimeOnly To, TimeZoneInfo Zone)
{
    /// <summary>So that the 29th of February is found.</summary>
    private const int FarDays = 366 * 8;

    /// <summary>Bounds the merging of windows that follow each other without end.</summary>
    private const long MaxMergeMs = 366L * 86_400_000;

    /// <summary>Length by the zone's clocks, which replaces <see cref="To"/> and may exceed a day; null: not set.</summary>
    public TimeSpan? Length { get; init; }

    /// <summary>The hours that a moment is in, Unix milliseconds; null: none. Of several, those that end last.</summary>
    public (long FromMs, long ToMs)? At(long wallMs)
    {
        var today = DayOf(wallMs);
        (long FromMs, long ToMs)? found = null;
        for (var day = today.AddDays(-1 - (Length?.Days ?? 0)); day <= today; day = day.AddDays(1))
        {
            if (Days.Fit(day) && Of(day) is var hours && wallMs >= hours.FromMs && wallMs < hours.ToMs)
            {
                found = hours;
            }
        }

        return found;
    }

    /// <summary>The next ones that start after a moment; null: there are none.</summary>
    public (long FromMs, long ToMs)? After(long wallMs)
    {
        var today = DayOf(wallMs);
        for (var i = 0; i < FarDays; i++)
        {
            var day = today.AddDays(i);
            if (Days.Fit(day) && Of(day) is var hours && hours.FromMs > wallMs)
            {
                return hours;
            }
        }

        return null;
    }

    /// <summary>Extends a window by all windows that touch or overlap it, up to a year in each direction.</summary>
    public (long FromMs, long ToMs) Merge((long FromMs, long ToMs) window)
    {
        var (fromMs, toMs) = window;
        while (window.FromMs - fromMs < MaxMergeMs && At(fromMs - 1) is { } previous)
        {
            fromMs = previous.FromMs;
        }

        while (toMs - window.ToMs < MaxMergeMs && At(toMs) is { } next)
        {
            toMs = next.ToMs;
        }

        return (fromMs, toMs);
    }

    private DateOnly DayOf(long wallMs) =>
        DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(wallMs), Zone).DateTime);

    /// <summary>Of a time that clocks show twice, the first one begins and the second one ends them.</summary>
    private (long FromMs, long ToMs) Of(DateOnly day)
    {
        var from = TimeParser.FirstAt(day.ToDateTime(From), Zone).ToUnixTimeMilliseconds();
        var length = Length ?? (To == From ? TimeSpan.FromDays(1) : To - From);
        var to = TimeParser.LastAt(day.ToDateTime(From) + length, Zone).ToUnixTimeMilliseconds();
        return (from, to > from ? to : from + (long)length.TotalMilliseconds);
    }
}
