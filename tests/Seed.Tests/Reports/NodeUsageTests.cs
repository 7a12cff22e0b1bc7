using ClusterMonitor.Seed.Nodes.History;
using ClusterMonitor.Seed.Reports;

namespace ClusterMonitor.Seed.Tests.Reports;

public sealed class NodeUsageTests
{
    private const long Hour = 3_600_000;

    [Fact]
    public void Traffic_is_the_growth_of_the_counter_from_the_last_reading_before() =>
        Assert.Equal(70, NodeUsage.Growth([At(9, 100), At(10, 130), At(11, 170)], 10 * Hour, 12 * Hour));

    [Fact]
    public void A_counter_that_starts_over_has_grown_from_zero_and_not_by_4_GB() =>
        Assert.Equal(30 + 5, NodeUsage.Growth([At(9, 3_000_000_000), At(10, 3_000_000_030), At(11, 5)], 10 * Hour, 12 * Hour));

    [Fact]
    public void What_was_sent_while_nobody_read_the_counter_counts() =>
        Assert.Equal(900, NodeUsage.Growth([At(9, 100), At(10, 200), At(40, 1_000)], 10 * Hour, 48 * Hour));

    [Fact]
    public void A_month_that_begins_at_half_an_hour_takes_half_of_that_hour() =>
        Assert.Equal(15 + 40, NodeUsage.Growth([At(9, 100), At(10, 130), At(11, 170)], (10 * Hour) + (Hour / 2), 12 * Hour));

    [Fact]
    public void Without_a_reading_before_the_rates_of_the_first_hour_count() =>
        Assert.Equal(3_600 + 40, NodeUsage.Growth([At(10, 130), At(11, 170)], 10 * Hour, 12 * Hour));

    [Fact]
    public void What_was_never_read_is_not_known() => Assert.True(double.IsNaN(NodeUsage.Growth([], 0, Hour)));

    // 50 GB before a reboot in hour 10, then `after` GB in the rest of that hour and 2 GB in the next.
    [Theory]
    [InlineData(700, 1, 1)]
    [InlineData(3, 4, 4)] // the new reading is above the old one
    [InlineData(700, 1, 750)] // the hour has two schemas and keeps its highest reading
    public void Traffic_before_a_reboot_in_the_same_hour_counts(double start, double after, double last)
    {
        HistoryPoint[] hours = [Gigabytes(9, 0, start), Gigabytes(10, 50 + after, last), Gigabytes(11, 2, after + 2)];
        Assert.Equal(52 + after, NodeUsage.Growth(hours, 10 * Hour, 12 * Hour) / 1e9, 3);

        static HistoryPoint Gigabytes(int hour, double sent, double last) => At(hour, last * 1e9) with { Mean = sent * 1e9 / 3_600 };
    }

    private static HistoryPoint At(int hour, double last) => new(hour * Hour, 3_600, 1, 1, 1) { Last = last };
}
