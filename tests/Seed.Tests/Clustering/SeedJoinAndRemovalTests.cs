using System.Text.RegularExpressions;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.Seed.Host.Startup;
using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Tests the effects of seeds joining and leaving on history, agents and the seed table.</summary>
public sealed class SeedJoinAndRemovalTests : MultiSeedTestBase
{
    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_joined_seed_does_not_delete_history_within_the_retention_of_the_first_seed()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address), ("MONITOR_SEED_HISTORY_KEEP_RAW", "7d"));
        await JoinAsync("b", a);
        await a.StopAsync();

        // Both rows are older than the default retention of 24 hours. Deletion of the older one shows that expiration has run.
        var (retainedMs, expiredMs) = (GetHourStartMs(daysAgo: 3), GetHourStartMs(daysAgo: 9));
        var nodeId = GetAgentNodeId();
        server.Execute($"""
            INSERT INTO history_row(node_id, tier, start_ms, samples, data)
            SELECT '{nodeId}', {(int)ArchiveTier.RawDetail}, start_ms, 0, '' FROM unnest(ARRAY[{retainedMs}, {expiredMs}]) AS start_ms
            """);
        var b = await StartAsync("b", ("MONITOR_SEED_HISTORY_COMPACT_EVERY", "1s"));
        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(b.Address, stop.Token);
        await WaitUntilAsync("seed b deletes the expired row", () => Task.FromResult(CountRows(expiredMs) == 0));
        await stop.CancelAsync();
        await agent;
        await b.StopAsync();

        Assert.Equal(1, CountRows(retainedMs));

        long CountRows(long startMs) => QueryInt64(server, $"SELECT COUNT(*) FROM history_row WHERE start_ms = {startMs}");

        static long GetHourStartMs(int daysAgo) => TimeProvider.System.GetUtcNow().AddDays(-daysAgo).ToUnixTimeSeconds() / 3600 * 3_600_000;
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_joined_seed_knows_the_address_of_the_first_seed()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        await WaitUntilAsync("a knows b", () => Task.FromResult(SeedRosterStore.Read(GetDataFolder("a").SeedListFile).Seeds.Length == 2));
        await JoinAsync("c", a);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());

        var first = IssuingSeedClient.GetFirstSeed(GetDataFolder("c"));

        Assert.Equal(a.Address, first.Addresses[^1]);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Status_does_not_list_the_former_address_of_an_agent_that_moved_to_another_seed()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));
        await JoinAsync("b", a);
        var nodeId = GetAgentNodeId();
        var b = await StartAsync("b");
        await WaitForMemberCountAsync(a, 2);

        // The first shard is allocated to the seed without the singleton, so the agent is redirected from a to b.
        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(a.Address, stop.Token);
        var proxy = b.System.ActorSelection($"/user/nodes/{nodeId}");
        await WaitUntilAsync(
            "the agent connects to b", async () => (await proxy.Ask<ActorIdentity>(new Identify(0), Timeout)).Subject is not null);
        await WaitUntilAsync("the node is sampled", () => IsSampledAsync(a, "a"));

        await WaitUntilAsync("no former address is listed", async () => await GetAgentAddressesAsync() is { Former: 0 });
        await WaitUntilAsync("the current address is listed", async () => await GetAgentAddressesAsync() is (1, 0));
        await stop.CancelAsync();
        await agent;
        await Task.WhenAll(a.StopAsync(), b.StopAsync());

        async Task<(int Current, int Former)?> GetAgentAddressesAsync()
        {
            if (await QueryAsync(a, "a", "node", "list") is not { } table)
            {
                return null;
            }

            var members = table.Split('\n').Where(line => Regex.IsMatch(line, @"\b(joining|up|leaving|exiting|down) agent\b")).ToList();
            var formerCount = members.Count(line => line.StartsWith("cluster member without a node", StringComparison.Ordinal));
            return (members.Count - formerCount, formerCount);
        }
    }

    /// <summary>A downed seed that is not marked as removed could later acquire the lease and remove the surviving seeds.</summary>
    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_that_is_downed_while_the_lease_is_still_held_is_marked_as_removed()
    {
        using var server = new PostgresSchema();
        var config = Path.Combine(Folder.Path, "lease.conf");
        await File.WriteAllTextAsync(config, "akka.cluster.split-brain-resolver.lease-majority.release-after = 1h");
        List<SeedHost> seeds = [await StartAsync("a", (StoreVariable, server.Address), ("MONITOR_CONFIG", config))];
        foreach (var name in new[] { "b", "c" })
        {
            await JoinAsync(name, seeds[0]);
            seeds.Add(await StartAsync(name, ("MONITOR_CONFIG", config)));
        }

        // The leader runs the resolver, so it holds the lease after the first failure.
        await Task.WhenAll(seeds.Select(seed => WaitForMemberCountAsync(seed, 3)));
        var leader = seeds.MinBy(seed => Cluster.Get(seed.System).SelfAddress, Member.AddressOrdering)!;
        var memberCount = seeds.Count;
        foreach (var seed in seeds.Where(seed => seed != leader))
        {
            // Stopping the guardian bypasses coordinated shutdown, as a crash does.
            ((ExtendedActorSystem)seed.System).Guardian.Stop();
            await WaitForMemberCountAsync(leader, --memberCount);
        }

        var removedCount = QueryInt64(server, "SELECT COUNT(*) FROM seed_member WHERE removed");
        await Task.WhenAll(seeds.Select(seed => seed.StopAsync()));
        Assert.Equal(2, removedCount);
    }

    private static long QueryInt64(PostgresSchema server, string sql)
    {
        using var connection = HistoryDatabase.CreatePostgres(server.ConnectionString + ";Pooling=false").Open();
        return HistoryDatabase.QueryInt64(connection, sql);
    }

    private string GetAgentNodeId()
    {
        using var identity = AgentIdentity.Open(GetDataFolder("a"), "web", new Random(2));
        return identity.NodeId;
    }
}
