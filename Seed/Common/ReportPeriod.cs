using System.Diagnostics.CodeAnalysis;

namespace ClusterMonitor.Seed.Common;

internal enum ReportLength
{
    Week,
    Month,
}

/// <summary>A month, or a week from Monday (ISO 8601), by the calendar of a time zone. Pure.</summary>
/// <param name="First">Its first day.</param>
internal sealed record ReportPeriod(ReportLength Length, DateOnly First, TimeZoneInfo Zone)
{
    public const string Hint = "a month such as 2026-11, or a week such as 2026-W47";

    /// <summary>The day after its last one.</summary>
    public DateOnly End => Length == ReportLength.Month ? First.AddMonths(1) : First.AddDays(7);

    public long FromMs => TimeParser.BeginOf(First, Zone).ToUnixTimeMilliseconds();

    public long ToMs => TimeParser.BeginOf(End, Zone).ToUnixTimeMilliseconds();

    public ReportPeriod Before => this with { First = Length == ReportLength.Month ? First.AddMonths(-1) : First.AddDays(-7) };

    /// <summary><c>2026-11</c> or <c>2026-W47</c>.</summary>
    public string Id => Length == ReportLength.Month
        ? First.ToString("yyyy-MM", CultureInfo.InvariantCulture)
        : $"{ISOWeek.GetYear(First):0000}-W{ISOWeek.GetWeekOfYear(First):00}";

    /// <summary><c>November 2026</c>, or <c>week 47 of 2026, from 16 November</c>.</summary>
    public string Name => Length == ReportLength.Month
        ? First.ToString("MMMM yyyy", CultureInfo.InvariantCulture)
        : string.Create(
            CultureInfo.InvariantCulture,
            $"week {ISOWeek.GetWeekOfYear(First)} of {ISOWeek.GetYear(First)}, from {First:d MMMM}");

    /// <summary>The period that a moment is in.</summary>
    public static ReportPeriod At(ReportLength length, TimeZoneInfo zone, long wallMs)
    {
        var day = DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(wallMs), zone).DateTime);
        var first = length == ReportLength.Month ? day.AddDays(1 - day.Day) : day.AddDays(-(((int)day.DayOfWeek + 6) % 7));
        return new ReportPeriod(length, first, zone);
    }

    public static bool TryParse(string text, TimeZoneInfo zone, [NotNullWhen(true)] out ReportPeriod? period)
    {
        period = null;
        if (text.Length == 7 && DateOnly.TryParseExact(text, "yyyy-MM", CultureInfo.InvariantCulture, DateTimeStyles.None, out var month)
            && month.Year is > 1970 and < 9999)
        {
            period = new ReportPeriod(ReportLength.Month, month, zone);
        }
        else if (text.Length == 8 && text[4..6] == "-W"
            && int.TryParse(text.AsSpan(0, 4), NumberStyles.None, CultureInfo.InvariantCulture, out var year) && year is > 1970 and < 9999
            && int.TryParse(text.AsSpan(6), NumberStyles.None, CultureInfo.InvariantCulture, out var week)
            && week >= 1 && week <= ISOWeek.GetWeeksInYear(year))
        {
            period = new ReportPeriod(ReportLength.Week, DateOnly.FromDateTime(ISOWeek.ToDateTime(year, week, DayOfWeek.Monday)), zone);
        }

        return period is not null;
    }

    /// <summary>A time zone by its name.</summary>
    /// <param name="local">The seed's own, for an empty name; it may have no name that can be found.</param>
    public static bool TryZone(string name, TimeZoneInfo local, [NotNullWhen(true)] out TimeZoneInfo? zone)
    {
        zone = name.Length == 0 || name == local.Id ? local : null;
        return zone is not null || TimeZoneInfo.TryFindSystemTimeZoneById(name, out zone);
    }
}
