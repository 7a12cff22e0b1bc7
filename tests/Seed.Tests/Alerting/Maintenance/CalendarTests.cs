using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Maintenance;

namespace ClusterMonitor.Seed.Tests.Alerting.Maintenance;

public sealed class CalendarTests
{
    [Theory]
    [InlineData("sunday", "2026-12-20 2026-12-27")]
    [InlineData("Sun", "2026-12-20 2026-12-27")]
    [InlineData("monday to wednesday", "2026-12-21 2026-12-22 2026-12-23 2026-12-28 2026-12-29 2026-12-30")]
    [InlineData("saturday to sunday", "2026-12-19 2026-12-20 2026-12-26 2026-12-27")]
    [InlineData("first friday", "2027-01-01")]
    [InlineData("third sunday", "2026-12-20")]
    [InlineData("last sunday", "2026-12-27")]
    [InlineData("24", "2026-12-24")]
    [InlineData("last day", "2026-12-31")]
    [InlineData("fourth tuesday", "2026-12-22")]
    [InlineData("12-25", "2026-12-25")]
    [InlineData("2026-12-31 to 2027-01-02", "2026-12-31 2027-01-01")]
    public void Day_expression_matches_the_expected_dates(string text, string expected)
    {
        var days = CalendarDays.TryParse([text], out _)!;
        var found = Enumerable.Range(0, 15).Select(i => new DateOnly(2026, 12, 18).AddDays(i)).Where(days.Matches);
        Assert.Equal(expected, string.Join(' ', found.Select(d => d.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture))));
    }

    [Theory]
    [InlineData("someday")]
    [InlineData("s")]
    [InlineData("32")]
    [InlineData("13-01")]
    [InlineData("fifth sunday")]
    [InlineData("2026-12-31 to 2026-12-30")]
    [InlineData("2026-02-30")]
    [InlineData("monday to")]
    [InlineData("")]
    public void Reports_an_invalid_day_expression(string text)
    {
        Assert.Null(CalendarDays.TryParse(["monday", text], out var unknown));
        Assert.Equal(text, unknown);
    }

    // In Berlin, daylight saving time skips 02:00-03:00 on March 29, 2026 and repeats that hour on October 25.
    [Theory]
    [InlineData("sunday", "02:00", "04:00", "2026-03-23T00:00Z", "2026-03-29T01:00Z", "2026-03-29T02:00Z")]
    [InlineData("sunday", "02:30", "03:00", "2026-03-23T00:00Z", "2026-03-29T01:30Z", "2026-03-29T02:00Z")]
    [InlineData("sunday", "02:00", "03:00", "2026-10-20T00:00Z", "2026-10-25T00:00Z", "2026-10-25T02:00Z")]
    [InlineData("saturday", "22:00", "06:00", "2026-10-20T00:00Z", "2026-10-24T20:00Z", "2026-10-25T05:00Z")]
    [InlineData("02-29", "00:00", "00:00", "2026-10-20T00:00Z", "2028-02-28T23:00Z", "2028-02-29T23:00Z")]
    public void Windows_follow_local_time_across_DST_changes_and_leap_days(
        string days, string from, string to, string after, string expectedStart, string expectedEnd)
    {
        var hours = new RecurringTimeWindow(
            CalendarDays.TryParse([days], out _)!, ParseTime(from), ParseTime(to), TestTimeZones.Find("Europe/Berlin"));
        var next = hours.GetNextWindow(ParseUnixMs(after))!.Value;
        Assert.Equal((ParseUnixMs(expectedStart), ParseUnixMs(expectedEnd)), next);
        Assert.Equal(next, hours.GetWindowAt(next.FromMs));
        Assert.Equal(next, hours.GetWindowAt(next.ToMs - 1));
        Assert.Null(hours.GetWindowAt(next.FromMs - 1));
        Assert.Null(hours.GetWindowAt(next.ToMs));
    }

    [Fact]
    public void Daily_window_starts_at_the_same_local_time_all_year()
    {
        var zone = TestTimeZones.Find("Europe/Berlin");
        var hours = new RecurringTimeWindow(CalendarDays.EveryDay, ParseTime("03:55"), ParseTime("04:35"), zone);
        var cursorMs = ParseUnixMs("2026-01-01T00:00Z");
        for (var day = 0; day < 365; day++)
        {
            var (from, to) = hours.GetNextWindow(cursorMs)!.Value;
            Assert.Equal("03:55", TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(from), zone).ToString("HH:mm"));
            Assert.Equal(40 * 60_000, to - from);
            cursorMs = from;
        }

        Assert.Equal(ParseUnixMs("2026-12-31T02:55Z"), cursorMs);
    }

    [Fact]
    public void Past_date_has_no_next_occurrence()
    {
        var hours = new RecurringTimeWindow(CalendarDays.TryParse(["2026-12-24"], out _)!, default, default, TimeZoneInfo.Utc);
        Assert.Null(hours.GetNextWindow(ParseUnixMs("2026-12-24T00:00Z")));
    }

    [Theory]
    [InlineData("2026-11", "Europe/Berlin", "2026-10-31T23:00Z", "2026-11-30T23:00Z", "November 2026")]
    [InlineData("2026-W01", "Etc/UTC", "2025-12-29T00:00Z", "2026-01-05T00:00Z", "Week 1 of 2026 (from 29 December)")]
    [InlineData("2026-W53", "Etc/UTC", "2026-12-28T00:00Z", "2027-01-04T00:00Z", "Week 53 of 2026 (from 28 December)")]
    [InlineData("2026-03", "Asia/Beirut", "2026-02-28T22:00Z", "2026-03-31T21:00Z", "March 2026")]
    public void Parses_calendar_months_and_ISO_weeks_in_the_given_time_zone(string id, string zone, string from, string to, string name)
    {
        Assert.True(ReportPeriod.TryParse(id, TestTimeZones.Find(zone), out var period));
        Assert.Equal((ParseUnixMs(from), ParseUnixMs(to), id, name), (period.FromMs, period.ToMs, period.Id, period.Name));
        Assert.Equal(period, ReportPeriod.FromTimestamp(period.Kind, period.Zone, period.ToMs - 1));
        Assert.Equal(period, ReportPeriod.FromTimestamp(period.Kind, period.Zone, period.ToMs).Previous);
    }

    [Fact]
    public void A_legacy_time_zone_name_resolves_like_its_current_name() => Assert.All(TimeZoneLookup.CurrentNames, names =>
    {
        var time = new DateTimeOffset(2026, 7, 1, 0, 0, 0, TimeSpan.Zero);

        Assert.True(TimeZoneLookup.TryFind(names.Key, out var zone));
        Assert.Equal(TestTimeZones.Find(names.Value).GetUtcOffset(time), zone.GetUtcOffset(time));
    });

    [Theory]
    [InlineData("2025-W53")]
    [InlineData("2026-13")]
    [InlineData("2026-W00")]
    [InlineData("november")]
    [InlineData("0001-01")]
    [InlineData("")]
    public void Rejects_an_invalid_period(string text) => Assert.False(ReportPeriod.TryParse(text, TimeZoneInfo.Utc, out _));

    private static TimeOnly ParseTime(string text) => TimeOnly.ParseExact(text, "HH:mm", CultureInfo.InvariantCulture);

    private static long ParseUnixMs(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
}
