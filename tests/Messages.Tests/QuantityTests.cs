namespace ClusterMonitor.Messages.Tests;

public sealed class QuantityTests
{
    [Theory]
    [InlineData(0.912, "1", "91.2%")]
    [InlineData(0.9, "1", "90%")]
    [InlineData(1_610_612_736, "By", "1.50 GiB")]
    [InlineData(12_500_000, "By/s", "12.5 MB/s")]
    [InlineData(0.35, "s", "350ms")]
    [InlineData(2.7, "s", "2.7s")]
    [InlineData(5100, "s", "1h 25m")]
    [InlineData(61, "Cel", "61 °C")]
    [InlineData(3, "{error}", "3 errors")]
    [InlineData(1, "{thread}", "1 thread")]
    [InlineData(0, "{process}", "0 processes")]
    [InlineData(2, "{series}", "2 series")]
    [InlineData(2, "{entry}", "2 entries")]
    [InlineData(2, "{key}", "2 keys")]
    [InlineData(2, "{switch}", "2 switches")]
    [InlineData(12, "{operation}/s", "12/s")]
    [InlineData(0.42, "", "0.42")]
    [InlineData(double.NaN, "1", "?")]
    public void Formats_a_value_with_its_unit(double value, string unit, string expected) =>
        Assert.Equal(expected, Quantity.Format(value, unit));

    [Theory]
    [InlineData(0.912, "1", "91%")]
    [InlineData(1_500_000, "By/s", "1.50 MB")]
    [InlineData(17.31, "{thread}", "17.3")]
    [InlineData(double.NaN, "1", "-")]
    public void Summary_uses_a_compact_format(double value, string unit, string expected)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        Assert.Equal(expected, Quantity.Summary(value, unit, buffer).ToString());
    }

    [Theory]
    [InlineData(0, "0.0s")]
    [InlineData(2_749, "2.7s")]
    [InlineData(10_000, "10s")]
    [InlineData(125_000, "2m 05s")]
    [InlineData(300_000, "5m")]
    [InlineData(7_200_000, "2h")]
    [InlineData(86_400_000, "1d")]
    [InlineData(11_520_000, "3h 12m")]
    [InlineData(1_483_200_000, "17d 4h")]
    public void Formats_a_duration_using_at_most_its_two_largest_units(long ms, string expected) =>
        Assert.Equal(expected, Durations.Format(ms));

    [Theory]
    [InlineData(0, "0 samples")]
    [InlineData(1, "1 sample")]
    [InlineData(1200, "1200 samples")]
    public void Formats_a_count_with_a_singular_or_plural_noun(long count, string expected) =>
        Assert.Equal(expected, Quantity.FormatCount(count, "sample"));

    [Theory]
    [InlineData(0, "0%", "0 B", "0 B", "0.00")]
    [InlineData(0.634, "63%", "1 B", "1 B", "0.63")]
    [InlineData(999.4, "99940%", "999 B", "999 B", "999")]
    [InlineData(1000, "100000%", "1.00 kB", "0.98 KiB", "1000")]
    [InlineData(1.5e9, "150000000000%", "1.50 GB", "1.40 GiB", "1.50e9")]
    [InlineData(double.NaN, "-", "-", "-", "-")]
    public void Formats_percentages_rates_sizes_and_numbers(double value, string percent, string rate, string size, string number)
    {
        Span<char> buffer = stackalloc char[Quantity.BufferSize];
        Assert.Equal(percent, Quantity.Percent(value, buffer).ToString());
        Assert.Equal(rate, Quantity.Rate(value, buffer).ToString());
        Assert.Equal(size, Quantity.Size(value, buffer).ToString());
        Assert.Equal(number, Quantity.Number(value, buffer).ToString());
    }

    [Theory]
    [InlineData(1, "100%")]
    [InlineData(0.999999, "99.99%")]
    [InlineData(0.5, "50.00%")]
    public void Availability_is_never_rounded_up_to_100_percent(double value, string expected) =>
        Assert.Equal(expected, Quantity.Availability(value, new char[Quantity.BufferSize]).ToString());
}
