using ClusterMonitor.Seed.Storage;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Runs two seeds with a shared database in one process. Process kills are covered by bench/faults/seeds.py.</summary>
public sealed partial class ShardedTopologyTests : MultiSeedTestBase
{
    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_joined_seed_inherits_the_database_lists_all_nodes_and_takes_over_on_failover()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
        await JoinAsync("b", a);

        // The second seed is started without a database setting.
        var b = await StartAsync("b");

        using var stop = new CancellationTokenSource();
        var agent = RunAgentAsync(a.Address, stop.Token);
        await WaitUntilAsync(
            "both seeds show the node's samples", async () => await IsSampledAsync(a, "a") && await IsSampledAsync(b, "b"));
        var events = await QueryAsync(b, "b", "event", "list", "--json");
        await PersistencePlugins.AssertLibraryIsUsedAsync(a.System);

        await a.StopAsync();
        await WaitUntilAsync("the second seed receives samples", () => IsSampledAsync(b, "b"));
        Assert.Equal(events, await QueryAsync(b, "b", "event", "list", "--json"));
        await WaitUntilAsync("the node is a member of the second seed's cluster", async () =>
            await b.RequestRouter.Ask<object>(new NodeQuery { Node = "web" }, Timeout)
                is NodeDetail { Evidence.MemberStatus: "Joining" or "WeaklyUp" or "Up" });

        await stop.CancelAsync();
        await agent;
        await b.StopAsync();
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task Startup_completes_a_partial_schema_and_is_not_blocked_by_a_backup()
    {
        const string UniqueConstraintSql = "FROM pg_constraint WHERE conrelid = to_regclass('journal') AND contype = 'u'";
        using var server = new PostgresSchema();
        using var other = HistoryDatabase.CreatePostgres(server.ConnectionString + ";Pooling=false").Open();
        await StartAndWriteAsync();
        server.Execute(
            $"DO $$ BEGIN EXECUTE (SELECT format('ALTER TABLE journal DROP CONSTRAINT %I', conname) {UniqueConstraintSql}); END $$");
        await StartAndWriteAsync();
        Assert.Equal(1, HistoryDatabase.QueryInt64(other, $"SELECT COUNT(*) {UniqueConstraintSql}"));

        HistoryDatabase.Execute(other, "BEGIN; SET application_name = 'pg_dump'; LOCK journal, snapshot, seed_member IN ACCESS SHARE MODE");
        await StartAndWriteAsync();

        async Task StartAndWriteAsync()
        {
            var before = GetLastOrdering();
            var seed = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
            await WaitUntilAsync("the seed writes its journal", () => Task.FromResult(GetLastOrdering() > before));
            await seed.StopAsync();
        }

        long GetLastOrdering() => HistoryDatabase.QueryInt64(other, "SELECT COUNT(to_regclass('journal'))") == 0 ? 0
            : HistoryDatabase.QueryInt64(other, "SELECT MAX(ordering) FROM journal");
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_with_local_history_requires_a_move_before_using_a_shared_store()
    {
        using var server = new PostgresSchema();
        await (await StartAsync("a")).StopAsync();
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync("a", ("MONITOR_SEED_STORE", server.Address)));
        Assert.Contains("clustermonitor db migrate", error.Message, StringComparison.Ordinal);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_standalone_seed_rejects_a_database_shared_by_other_seeds()
    {
        using var server = new PostgresSchema();
        var a = await StartAsync("a", ("MONITOR_SEED_STORE", server.Address));
        var error = await Assert.ThrowsAsync<UserError>(() => StartAsync(
            "b",
            ("MONITOR_SEED_STORAGE_PROVIDER", "PostgreSQL.15"),
            ("MONITOR_SEED_STORAGE_CONNECTION_STRING", server.ConnectionString)));
        Assert.Contains("monitor.seed.store", error.Message, StringComparison.Ordinal);
        await a.StopAsync();
    }
}
