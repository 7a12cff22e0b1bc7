using ClusterMonitor.Seed.Sharding;

namespace ClusterMonitor.Seed.Tests.Sharding;

public sealed class DatabaseConnectivityMonitorTests
{
    private static readonly StoredSeed s_north = new("", "north:4053", 1);
    private static readonly StoredSeed s_south = new("", "south:4053", 2);

    private readonly DatabaseConnectivityMonitor _watch = new();
    private TimeSpan _now = TimeSpan.FromHours(1);

    [Fact]
    public void A_seed_that_alone_does_not_report_is_named_after_45_seconds()
    {
        Assert.Empty(Look(45, s_north));
        Assert.Equal([s_south], Look(1, s_north));
    }

    [Fact]
    public void One_report_starts_the_count_again()
    {
        Assert.Empty(Look(40, s_north));
        Assert.Empty(Look(1, s_north, s_south));
        Assert.Empty(Look(40, s_north));
    }

    [Fact]
    public void The_time_in_which_this_seed_did_not_reach_the_database_either_does_not_count()
    {
        Assert.Empty(Look(2, s_north));
        _now += TimeSpan.FromMinutes(10);
        Assert.Empty(Look(45, s_north));
    }

    [Fact]
    public void The_report_of_another_process_at_the_address_does_not_count() =>
        Assert.Equal([s_south], Look(46, s_north, s_south with { Uid = 3 }));

    /// <summary>Looks once a second, and gives all that were named.</summary>
    private List<StoredSeed> Look(int seconds, params StoredSeed[] reporting) =>
    [
        .. Enumerable.Range(0, seconds).SelectMany(_ => _watch.Look(
            [s_north, s_south], [.. reporting.Select(s => s with { Name = "named" })], _now += TimeSpan.FromSeconds(1))),
    ];
}
