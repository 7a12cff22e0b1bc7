using ClusterMonitor.Seed.Clustering.Sharding;

namespace ClusterMonitor.Seed.Tests.Clustering;

public sealed class DatabaseConnectivityMonitorTests
{
    private static readonly StoredSeed North = new("", "north:4053", 1);
    private static readonly StoredSeed South = new("", "south:4053", 2);

    private readonly DatabaseConnectivityMonitor _monitor = new();
    private TimeSpan _now = TimeSpan.FromHours(1);

    [Fact]
    public void Reports_a_seed_after_45_seconds_without_a_database_heartbeat()
    {
        Assert.Empty(Poll(45, North));
        Assert.Equal([South], Poll(1, North));
    }

    [Fact]
    public void A_single_heartbeat_resets_the_timeout()
    {
        Assert.Empty(Poll(40, North));
        Assert.Empty(Poll(1, North, South));
        Assert.Empty(Poll(40, North));
    }

    [Fact]
    public void Excludes_time_during_which_the_local_seed_could_not_reach_the_database()
    {
        Assert.Empty(Poll(2, North));
        _now += TimeSpan.FromMinutes(10);
        Assert.Empty(Poll(45, North));
    }

    [Fact]
    public void Ignores_heartbeats_from_another_process_at_the_same_address() =>
        Assert.Equal([South], Poll(46, North, South with { Uid = 3 }));

    /// <summary>Polls the monitor once per simulated second and returns every seed reported as disconnected.</summary>
    private List<StoredSeed> Poll(int seconds, params StoredSeed[] reporting) =>
    [
        .. Enumerable.Range(0, seconds).SelectMany(_ => _monitor.FindDisconnectedSeeds(
            [North, South], [.. reporting.Select(s => s with { Name = "named" })], _now += TimeSpan.FromSeconds(1))),
    ];
}
