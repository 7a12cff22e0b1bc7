using System.Text.RegularExpressions;
using Akka.Coordination;
using ClusterMonitor.Hosting.Seeds;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Clustering;
using ClusterMonitor.Seed.Host.Cli;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterMonitor.Seed.Tests.Clustering;

// Covers seeds that must not start or keep running, and the state that a seed reports while the database is unusable.
[Slow]
public sealed partial class ShardedTopologyTests
{
    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Only_seeds_of_the_same_cluster_can_use_its_database()
    {
        using var server = new PostgresSchema();
        await (await StartAsync("a", (StoreVariable, server.Address))).StopAsync();
        await AssertStartFailsAsync("clustermonitor seed join", "b", (StoreVariable, server.Address));
        Assert.False(Directory.Exists(GetDataFolder("b").CaDirectory));

        await SeedTrustManager.PrepareAsync(GetDataFolder("c"), "c", new ClockMonitor(TimeProvider.System), NullLogger.Instance);
        await AssertStartFailsAsync("another cluster", "c", (StoreVariable, server.Address));
        await AssertStartFailsAsync("monitor.seed.store is not set", "a");

        // Simulate the database and data directory of an older release.
        server.Execute("DELETE FROM history_meta WHERE name IN ('seed_authority', 'seed_issuer'); DROP TABLE seed_revoked");
        File.Delete(GetDataFolder("a").StoreMarkerFile);
        await AssertStartFailsAsync("another cluster", "b", (StoreVariable, server.Address));
        await AssertStartFailsAsync("another cluster", "c", (StoreVariable, server.Address));
        await (await StartAsync("a", (StoreVariable, server.Address))).StopAsync();

        // Simulate the first seed replacing a compromised CA.
        Directory.Delete(GetDataFolder("a").CaDirectory, recursive: true);
        foreach (var file in Directory.GetFiles(GetDataFolder("a").SeedDirectory, "*.pfx"))
        {
            File.Delete(file);
        }

        await (await StartAsync("a", (StoreVariable, server.Address))).StopAsync();
    }

    [Fact]
    public async Task A_data_directory_migrated_by_an_older_release_requires_a_configured_store()
    {
        GetDataFolder("a").CreateSubdirectory(GetDataFolder("a").SeedDirectory);
        await File.WriteAllTextAsync(GetDataFolder("a").SeedDatabaseFile + ".moved", "");
        await AssertStartFailsAsync("journal.db.moved", "a");
        Assert.False(File.Exists(GetDataFolder("a").SeedDatabaseFile));
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Move_lists_the_standby_seed_which_then_shuts_down()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a");
        await JoinAsync("b", a);
        var b = await StartAsync("b");
        await WaitUntilAsync("a knows b", () => Task.FromResult(SeedRosterStore.Read(GetDataFolder("a").SeedListFile).Seeds.Length == 2));
        await a.StopAsync();

        var config = Path.Combine(Folder.Path, "a.conf");
        await File.WriteAllTextAsync(config, $"monitor.name = a\nmonitor.seed.store = \"{server.Address}\"");
        Assert.Contains($"b at {b.Address}", await RunAsync("a", "db", "migrate", "--config", config), StringComparison.Ordinal);
        File.Delete(GetDataFolder("a").SeedDatabaseFile + ".moved");
        await AssertStartFailsAsync("monitor.seed.store is not set", "a");

        a = await StartAsync("a", (StoreVariable, server.Address));
        await WaitUntilAsync("b stops", () => Task.FromResult(ProgramShutdown.Get(b.System).Reason is SeedRejectedShutdownReason));
        Assert.Null(ProgramShutdown.Get(a.System).Reason);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_revoked_seed_stops_and_cannot_restart()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address));
        await JoinAsync("b", a);
        var config = Path.Combine(Folder.Path, "b.conf");
        await File.WriteAllTextAsync(config, "monitor.seed { port = 0, agent = off, web.enabled = off }");
        var b = SeedCommands.Build(CreateContext(TextWriter.Null)).RunAsync(["--config", config, "--data", GetDataFolder("b").Path]);
        var listeningMessage = $"Listening on \\S+, data in {Regex.Escape(GetDataFolder("b").Path)}";
        await WaitUntilAsync("seed b is running", () => Task.FromResult(Regex.IsMatch(GetLog(), listeningMessage)));
        await WaitForMemberCountAsync(a, 2);

        var output = await RunAsync("a", "cert", "revoke", "b", "--seed", $"{a.Address}");

        await WaitUntilAsync("seed a continues without seed b", () => Task.FromResult(Cluster.Get(a.System).State.Members.Count == 1));
        Assert.Equal(ExitCodes.Failure, await b.WaitAsync(Timeout));
        await AssertStartFailsAsync("revoked", "b");
        Assert.Null(ProgramShutdown.Get(a.System).Reason);
        Assert.Contains("database password", output, StringComparison.Ordinal);

        // Akka skips Acquire while CheckLease returns true, and Acquire must run because it marks seeds as removed.
        var lease = LeaseProvider.Get(a.System).GetLease("test", "monitor-lease", "a");
        Assert.True(await lease.Acquire());
        Assert.False(lease.CheckLease());
        await a.StopAsync();
    }

    [Fact]
    public async Task A_seed_does_not_connect_to_a_revoked_seed()
    {
        var a = await StartAsync("a");
        await JoinAsync("b", a);
        await RunAsync("a", "cert", "revoke", "b", "--seed", $"{a.Address}");
        await WaitUntilAsync("a reads the revocation", () => Task.FromResult(a.Trust.GetRevokedSeedCertificates().Count > 0));
        var b = await StartAsync("b");

        var error = await Assert.ThrowsAsync<LinkException>(
            () => PeerLinkManager.Get(a.System).ConnectAsync(b.Address, CancellationToken.None));

        Assert.Contains("revoked", error.Message, StringComparison.Ordinal);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_joined_seed_uses_the_retention_of_the_first_seed_and_refers_token_requests_to_it()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", (StoreVariable, server.Address), ("MONITOR_SEED_HISTORY_KEEP_RAW", "7d"));
        await JoinAsync("b", a);
        var b = await StartAsync("b", ("MONITOR_SEED_HISTORY_COMPACT_EVERY", "1s"));
        await WaitUntilAsync("both log the retention", () => Task.FromResult(GetLog().Split("keep-raw 7").Length == 3));
        await WaitUntilAsync("the status has both seeds and the size of the history", async () =>
            await QueryAsync(b, "b", "node", "list") is { } status
            && status.Contains($"{b.Address} up seed", StringComparison.Ordinal)
            && status.Contains("\nhistory ", StringComparison.Ordinal));

        Assert.Null(await QueryAsync(b, "b", "join-token", "create"));
        Assert.Contains("only seed a holds the cluster CA", GetLog(), StringComparison.Ordinal);
        await Task.WhenAll(a.StopAsync(), b.StopAsync());
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_that_cannot_load_its_journals_rejects_requests_and_sends_a_notification()
    {
        using var server = new PostgresSchema();
        await using var webhook = new WebhookRecorder();
        await (await StartAsync("a", (StoreVariable, server.Address))).StopAsync();
        await File.WriteAllTextAsync(GetDataFolder("a").RulesFile, webhook.ReceiverConfig + "rules.seed-database.for = 0s");
        server.Execute("ALTER TABLE snapshot RENAME COLUMN snapshot TO broken");

        var a = await StartAsync("a", (StoreVariable, server.Address));
        var rejection = await a.RequestRouter.Ask<QueryRefused>(new FleetPull(), Timeout);
        Assert.Equal(QueryRefusal.Unavailable, rejection.Reason);
        Assert.NotEqual(new JournalWritabilityChanged(true), await a.RequestRouter.Ask<object>(new ReadinessQuery(), Timeout));
        await WaitUntilAsync("the receiver is notified", () => Task.FromResult(webhook.Kinds.Contains("firing")));
        await a.StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_database_that_rejects_writes_fires_an_alert_and_fails_readiness()
    {
        using var server = new PostgresSchema();
        await using var webhook = new WebhookRecorder();
        GetDataFolder("a").CreateSubdirectory(GetDataFolder("a").SeedDirectory);
        await File.WriteAllTextAsync(GetDataFolder("a").RulesFile, webhook.ReceiverConfig + "rules.seed-database.for = 0s");
        var a = await StartAsync("a", (StoreVariable, server.Address));
        await WaitUntilAsync("the seed is ready", IsReadyAsync);

        server.Execute("ALTER TABLE journal ADD CONSTRAINT refuse CHECK (FALSE) NOT VALID");

        await WaitUntilAsync("the receiver is notified", () => Task.FromResult(webhook.Kinds.Contains("firing")));
        await WaitUntilAsync("the seed is not ready", async () => !await IsReadyAsync());
        server.Execute("ALTER TABLE journal DROP CONSTRAINT refuse");
        await a.StopAsync();

        async Task<bool> IsReadyAsync() =>
            await a.RequestRouter.Ask<object>(new ReadinessQuery(), Timeout) is JournalWritabilityChanged { IsWritable: true };
    }

    [Fact]
    public async Task An_unusable_database_error_includes_the_file_that_configures_it()
    {
        var folder = GetDataFolder("b");
        folder.CreateSubdirectory(folder.SeedDirectory);
        await File.WriteAllTextAsync(folder.JoinedSeedFile, $"monitor.seed.store postgres:///monitor?host={Folder.Path}&user=monitor\n");
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync("b"));
        Assert.Contains(folder.JoinedSeedFile, error.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Failure, error.ExitCode);
    }

    private async Task AssertStartFailsAsync(string reason, string name, params (string Key, string Value)[] environment)
    {
        var rejection = await Assert.ThrowsAsync<UserError>(() => StartAsync(name, environment).WaitAsync(Timeout));
        Assert.Contains(reason, rejection.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Usage, rejection.ExitCode);
    }
}
