using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Akka.Coordination;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Fleet.Membership;
using ClusterMonitor.Seed.Host.Startup;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Tests when a seed that has lost its peer acquires the split brain lease.</summary>
public sealed class SeedLeaseTests : MultiSeedTestBase
{
    private static readonly TimeSpan MaxAgentWait = TimeSpan.FromMilliseconds(FailureDetectionTimeouts.FailoverGraceMs);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_without_agents_waits_before_it_acquires_the_lease()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));

        var duration = await MeasurePartitionAsync(server, a, isPeerAlive: true);

        Assert.True(duration >= MaxAgentWait, $"The lease was acquired after {duration}");
        await a.StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_without_agents_does_not_wait_for_a_peer_that_has_crashed()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));

        var duration = await MeasurePartitionAsync(server, a, isPeerAlive: false);

        Assert.True(duration < MaxAgentWait, $"The lease was acquired after {duration}");
        await a.StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_that_still_has_its_agents_acquires_the_lease_at_once()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));
        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(a.Address, stop.Token);
        await WaitUntilAsync("the node is sampled", () => IsSampledAsync(a, "a"));

        var duration = await MeasurePartitionAsync(server, a, isPeerAlive: true);

        Assert.True(duration < MaxAgentWait, $"The lease was acquired after {duration}");
        await stop.CancelAsync();
        await agent;
        await a.StopAsync();
    }

    [Fact]
    public async Task A_database_that_does_not_respond_ends_the_lease_request_after_the_operation_timeout()
    {
        using var silentServer = new TcpListener(IPAddress.Loopback, 0);
        silentServer.Start();
        Folder.CreateSubdirectory(Folder.SeedDirectory);
        await SeedTrustManager.PrepareAsync(Folder, "a", new ClockMonitor(TimeProvider.System), NullLogger.Instance);
        var settings = SettingsLoader.Load(new Dictionary<string, string> { ["MONITOR_SEED_PORT"] = "0" }, HoconObject.Empty);
        var overrides = ConfigurationFactory.ParseString($$"""
            monitor-lease.lease-operation-timeout = 200ms
            akka.persistence.journal.sql {
              provider-name = PostgreSQL
              connection-string = "Host=127.0.0.1;Port={{((IPEndPoint)silentServer.LocalEndpoint).Port}};Username=monitor;Timeout=600"
            }
            """);
        var system = ActorSystemFactory.Start(ShardingConfig.Create(AkkaConfig.ForSeed(settings, Folder), overrides), log: null);
        try
        {
            var lease = LeaseProvider.Get(system).GetLease("test", "monitor-lease", "a");

            Assert.False(await lease.Acquire().WaitAsync(Timeout));
            Assert.True(await lease.Release().WaitAsync(Timeout));
        }
        finally
        {
            await system.Terminate();
        }
    }

    /// <summary>Adds a second seed and makes it unreachable.</summary>
    /// <param name="isPeerAlive">Whether the seed table continues to list the second seed as alive, as it does in a partition.</param>
    /// <returns>The time for which the first seed must not send notifications.</returns>
    private async Task<TimeSpan> MeasurePartitionAsync(PostgresSchema server, SeedHost a, bool isPeerAlive)
    {
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        await WaitForMemberCountAsync(a, 2);
        Assert.False(SeedLease.MayBeReplaced(a.System));

        // Stopping the guardian bypasses coordinated shutdown, as a crash does.
        var stopwatch = Stopwatch.StartNew();
        ((ExtendedActorSystem)b.System).Guardian.Stop();
        await WaitUntilAsync("seed a holds its notifications", () => Task.FromResult(SeedLease.MayBeReplaced(a.System)));
        if (isPeerAlive)
        {
            server.Execute("UPDATE seed_member SET heard = clock_timestamp() + interval '1 hour' WHERE name = 'b'");
        }

        await WaitUntilAsync("seed a has acquired the lease", () => Task.FromResult(!SeedLease.MayBeReplaced(a.System)));
        var duration = stopwatch.Elapsed;
        await WaitForMemberCountAsync(a, 1);
        await b.StopAsync();
        return duration;
    }
}
