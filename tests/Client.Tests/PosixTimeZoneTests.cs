using System.Globalization;

namespace ClusterMonitor.Client.Tests;

public sealed class PosixTimeZoneTests
{
    [Theory]
    [InlineData("JST-9", "Asia/Tokyo")]
    [InlineData("<+0545>-5:45", "Asia/Kathmandu")]
    [InlineData("<-03>3", "America/Sao_Paulo")]
    [InlineData("CET-1CEST,M3.5.0,M10.5.0/3", "Europe/Berlin")]
    [InlineData("EST+5EDT", "America/New_York")]
    [InlineData("AEST-10AEDT,M10.1.0,M4.1.0/3", "Australia/Sydney")]
    [InlineData("IST-2IDT,M3.4.4/26,M10.5.0", "Asia/Jerusalem")]
    [InlineData("IST-1GMT0,M10.5.0,M3.5.0/1", "Europe/Dublin")]
    public void A_rule_has_the_offsets_of_its_zone_in_every_hour_of_a_year(string rule, string name)
    {
        var zone = PosixTimeZone.Parse(rule)!;
        var expected = TimeZoneInfo.FindSystemTimeZoneById(name);
        for (var time = new DateTimeOffset(2024, 1, 1, 0, 0, 0, TimeSpan.Zero); time.Year == 2024; time = time.AddHours(1))
        {
            Assert.Equal((time, expected.GetUtcOffset(time)), (time, zone.GetUtcOffset(time)));
        }
    }

    [Theory]
    [InlineData("AAA0BBB,J60,J300", "2024-02-29T12:00Z", 0)]
    [InlineData("AAA0BBB,J60,J300", "2024-03-01T12:00Z", 1)]
    [InlineData("AAA0BBB,59,300", "2024-02-29T12:00Z", 1)]
    public void Only_zero_based_days_count_the_leap_day(string rule, string time, int hours) => Assert.Equal(
        TimeSpan.FromHours(hours), PosixTimeZone.Parse(rule)!.GetUtcOffset(DateTimeOffset.Parse(time, CultureInfo.InvariantCulture)));

    [Theory]
    [InlineData("JST-9", "Etc/GMT-9")]
    [InlineData("EST5", "Etc/GMT+5")]
    [InlineData("UTC0", "Etc/GMT+0")]
    public void A_whole_hour_offset_has_an_IANA_name(string rule, string name) => Assert.Equal(name, PosixTimeZone.Parse(rule)!.Id);

    [Theory]
    [InlineData("Mars/Olympus")]
    [InlineData("JST")]
    [InlineData("JST-99")]
    [InlineData("CET-1CEST,M13.5.0,M10.5.0")]
    [InlineData("CET-1CEST,M3.5.0,M3.5.0")]
    public void Other_text_is_not_a_rule(string text) => Assert.Null(PosixTimeZone.Parse(text));
}
