using ClusterMonitor.Simulation.Faults;

namespace ClusterMonitor.Simulation.Tests;

public sealed class NodeChurnTests
{
    /// <summary>The maximum time to detect an outage, as in <see cref="MissedOutageChecker"/>.</summary>
    private const long DetectionTimeMs = 4_000;

    private const int PoolSize = 4;
    private const string MembershipJournal = "membership";

    private static readonly TimeSpan ReplacementInterval = TimeSpan.FromSeconds(3);

    [Slow]
    [Fact]
    public void State_stays_bounded_and_availability_stays_true_while_1000_nodes_come_and_go()
    {
        var fleet = new Fleet(new SimulationOptions(1, Agents: 1));
        var maxAggregates = 0;

        var stopTimes = ReplaceNodes(fleet, 1_000, () => maxAggregates = Math.Max(maxAggregates, CountAggregates(fleet)));

        AssertOnlyStoppedNodesRetired(fleet, stopTimes);
        Assert.InRange(maxAggregates, PoolSize, 50);
        foreach (var (node, availability) in fleet.Retirement.Records.Values)
        {
            Assert.InRange(node.LastSeenMs - stopTimes[node.Name], 0, DetectionTimeMs);
            Assert.True(node.RetiredMs - node.LastSeenMs >= Fleet.RetireAfter.TotalMilliseconds);
            Assert.Equal(
                [AvailabilityJoining, AvailabilityUp],
                availability.Transitions.Where(change => change.TimeMs < stopTimes[node.Name]).Select(change => change.To));
            Assert.Equal(AvailabilityDown, availability.Transitions[^1].To);
        }
    }

    [Slow]
    [Fact]
    public void Only_stopped_nodes_retire_under_random_faults()
    {
        for (var randomSeed = 1; randomSeed <= 10; randomSeed++)
        {
            var fleet = new Fleet(new SimulationOptions(randomSeed, Agents: 2));

            var stopTimes = ReplaceNodes(fleet, 20, () => FaultCatalog.All[fleet.Rng.Next(FaultCatalog.All.Count)](fleet));

            AssertOnlyStoppedNodesRetired(fleet, stopTimes);
        }
    }

    [Fact]
    public void A_partition_or_seed_outage_retires_nothing()
    {
        var fleet = new Fleet(new SimulationOptions(1, Agents: 1));
        string[] hosts = [fleet.StartEphemeral(), fleet.StartEphemeral()];
        fleet.Run(TimeSpan.FromSeconds(20));
        foreach (var host in hosts)
        {
            fleet.Network.Partition(host, Fleet.SeedHost);
        }

        fleet.Run(4 * Fleet.RetireAfter);
        Assert.All(hosts, host => Assert.Equal(AvailabilityDown, GetState(fleet, host)));
        fleet.Kill(Fleet.SeedHost);
        fleet.Run(4 * Fleet.RetireAfter);
        fleet.Start(Fleet.SeedHost);
        fleet.Run(4 * Fleet.RetireAfter);
        foreach (var host in hosts)
        {
            fleet.Network.Heal(host, Fleet.SeedHost);
        }

        fleet.Run(2 * Fleet.RetireAfter);

        Assert.Empty(fleet.Retirement.Records);
        Assert.All(hosts, host => Assert.Equal(AvailabilityUp, GetState(fleet, host)));
    }

    [Fact]
    public void A_partition_of_part_of_a_pool_retires_only_the_nodes_that_stopped()
    {
        var fleet = new Fleet(new SimulationOptions(1, Agents: 1));
        fleet.StartEphemeral();
        string[] partitioned = [fleet.StartEphemeral(), fleet.StartEphemeral()];
        string[] stopped = [fleet.StartEphemeral(), fleet.StartEphemeral()];
        fleet.Run(TimeSpan.FromSeconds(20));
        foreach (var host in partitioned)
        {
            fleet.Network.Partition(host, Fleet.SeedHost);
        }

        foreach (var host in stopped)
        {
            fleet.Kill(host);
        }

        fleet.Run(4 * Fleet.RetireAfter);
        fleet.Kill(Fleet.SeedHost);
        fleet.Start(Fleet.SeedHost);
        fleet.Run(4 * Fleet.RetireAfter);

        Assert.Equal(stopped.Order(), fleet.Retirement.Records.Values.Select(record => record.Node.Name).Order());
        Assert.All(partitioned, host => Assert.Equal(AvailabilityDown, GetState(fleet, host)));
    }

    [Fact]
    public void The_last_node_of_a_pool_retires_only_after_another_node_reports()
    {
        var fleet = new Fleet(new SimulationOptions(1, Agents: 1));
        var host = fleet.StartEphemeral();
        fleet.Run(TimeSpan.FromSeconds(20));
        fleet.Kill(host);
        fleet.Run(4 * Fleet.RetireAfter);
        Assert.Empty(fleet.Retirement.Records);

        fleet.StartEphemeral();
        fleet.Run(4 * Fleet.RetireAfter);
        Assert.Equal(host, Assert.Single(fleet.Retirement.Records.Values).Node.Name);
    }

    /// <returns>The time at which each host was killed, in Unix milliseconds.</returns>
    private static Dictionary<string, long> ReplaceNodes(Fleet fleet, int count, Action onReplaced)
    {
        var running = new Queue<string>(Enumerable.Range(0, PoolSize).Select(_ => fleet.StartEphemeral()));
        var stopTimes = new Dictionary<string, long>();
        fleet.Run(TimeSpan.FromSeconds(15));
        for (var i = 0; i < count; i++)
        {
            var host = running.Dequeue();
            stopTimes[host] = fleet.Time.GetUtcNow().ToUnixTimeMilliseconds();
            fleet.Kill(host);
            running.Enqueue(fleet.StartEphemeral());
            onReplaced();
            fleet.Run(ReplacementInterval);
        }

        while (fleet.PendingFaults > 0)
        {
            fleet.Run(TimeSpan.FromSeconds(1));
        }

        fleet.Run(5 * Fleet.RetireAfter);
        return stopTimes;
    }

    private static void AssertOnlyStoppedNodesRetired(Fleet fleet, Dictionary<string, long> stopTimes)
    {
        var registered = fleet.Disk.GetAllEvents(MembershipJournal).Select(row => row.Deserialize()).OfType<NodeRegistered>();
        var retired = fleet.Retirement.Records.Values.Select(record => record.Node.Name).ToHashSet();
        Assert.NotEmpty(retired);
        Assert.Subset(stopTimes.Keys.ToHashSet(), retired);
        Assert.Superset(registered.Select(e => e.Hello.Name).Where(stopTimes.ContainsKey).ToHashSet(), retired);
        Assert.All(fleet.Trace.Entries.OfType<NotificationDelivered>(), page => Assert.Contains(page.Host, fleet.AgentHosts));

        var snapshot = (MembershipSnapshot)fleet.Disk.GetSnapshots(MembershipJournal)[^1].Deserialize();
        Assert.Equal(fleet.AgentHosts.Count + PoolSize, snapshot.Nodes.Count);
        Assert.All(snapshot.Nodes, node => Assert.Equal(AvailabilityUp, GetState(fleet, node.Hello.Name)));
        Assert.Empty(snapshot.Former);
        Assert.Empty(snapshot.Forgotten);
        Assert.Equal(snapshot.Nodes.Count, CountAggregates(fleet));
    }

    private static int CountAggregates(Fleet fleet) => ((ActorRefWithCell)fleet.Seed.GetActor("nodes")).Children.Count();

    private static AvailabilityState GetState(Fleet fleet, string host) =>
        fleet.Trace.Entries.OfType<StateObserved>().Last(entry => entry.Host == host).State;
}
