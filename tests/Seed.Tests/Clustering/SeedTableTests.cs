using System.Data.Common;
using ClusterMonitor.Seed.Clustering.Sharding;
using ClusterMonitor.Seed.Storage;
using ClusterMonitor.Seed.Tests.Fleet.Nodes;

namespace ClusterMonitor.Seed.Tests.Clustering;

/// <summary>Tests the seed table while other database sessions hold locks on it.</summary>
public sealed class SeedTableTests
{
    private const string HeartbeatSql = "UPDATE seed_member SET heard = clock_timestamp() WHERE name = 'b'";

    private static readonly StoredSeed A = new("a", "a:1", 1);
    private static readonly StoredSeed B = new("b", "b:1", 2);

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task An_abandoned_transaction_does_not_block_lease_acquisition()
    {
        using var schema = new PostgresSchema();
        var table = CreateTable(schema);
        using var abandoned = BeginSession(schema, HeartbeatSql);
        using var readOnly = BeginSession(schema, "SELECT * FROM seed_member");

        var acquireTask = Task.Run(() => table.TryAcquireLease("lease", A, [B]));
        await NodeRegistryHarness.WaitUntilAsync(() => table.RecordHeartbeat(A) is not null && acquireTask.IsCompleted);

        Assert.True(await acquireTask);
        Assert.Null(table.RecordHeartbeat(B));
        Assert.ThrowsAny<DbException>(() => HistoryDatabase.Execute(abandoned, "COMMIT"));
        HistoryDatabase.Execute(readOnly, "COMMIT");
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public async Task A_seed_registers_despite_its_own_abandoned_transaction_and_a_running_backup()
    {
        using var schema = new PostgresSchema();
        var table = CreateTable(schema);
        using var backup = BeginSession(schema, "SET application_name = 'pg_dump'; LOCK seed_member, seed_lease IN ACCESS SHARE MODE");
        using var abandoned = BeginSession(schema, HeartbeatSql);
        using var observer = HistoryDatabase.CreatePostgres(schema.ConnectionString).Open();
        var pid = HistoryDatabase.QueryInt64(abandoned, "SELECT pg_backend_pid()");
        await NodeRegistryHarness.WaitUntilAsync(() => HistoryDatabase.QueryInt64(
            observer, $"SELECT COUNT(*) FROM pg_stat_activity WHERE pid = {pid} AND state_change < now() - interval '3 seconds'") == 1);

        var restarted = B with { Uid = 3 };
        table.Register(restarted);

        Assert.Contains(restarted, table.RecordHeartbeat(restarted)!.Seeds);
        HistoryDatabase.Execute(backup, "COMMIT");
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void A_revoked_seed_cannot_acquire_a_lease_and_registers_only_with_a_new_certificate()
    {
        using var schema = new PostgresSchema();
        var table = CreateTable(schema);
        table.Revoke("b", "01");
        Assert.False(table.TryAcquireLease("lease", B, [A]));
        Assert.Throws<UserError>(() => table.Register(B, "01"));

        table.Register(B, "02");
        table.Revoke("b", "01");
        Assert.Equal([A, B], table.RecordHeartbeat(A)!.Seeds);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void A_seed_without_a_recent_heartbeat_is_listed_as_silent_until_it_is_removed()
    {
        using var schema = new PostgresSchema();
        var table = CreateTable(schema);
        using var session = BeginSession(schema, "UPDATE seed_member SET heard = heard - interval '1 minute'; COMMIT");
        Assert.Equal([B], table.RecordHeartbeat(A)!.SilentSeeds);

        Assert.True(table.TryAcquireLease("lease", A, [B]));
        Assert.Empty(table.RecordHeartbeat(A)!.SilentSeeds);
    }

    [FactRequires(PostgresSchema.EnvironmentVariableName)]
    public void A_lease_request_that_has_timed_out_removes_no_seed()
    {
        using var schema = new PostgresSchema();
        var table = CreateTable(schema);

        Assert.Throws<OperationCanceledException>(() => table.TryAcquireLease("lease", A, [B], new CancellationToken(canceled: true)));

        Assert.True(table.TryAcquireLease("lease", B, [A]));
    }

    private static SeedTable CreateTable(PostgresSchema schema)
    {
        var table = new SeedTable(HistoryDatabase.CreatePostgres(schema.ConnectionString));
        table.Register(A);
        table.Register(B);
        return table;
    }

    private static DbConnection BeginSession(PostgresSchema schema, string sql)
    {
        var connection = HistoryDatabase.CreatePostgres(schema.ConnectionString + ";Pooling=false").Open();
        HistoryDatabase.Execute(connection, "BEGIN; " + sql);
        return connection;
    }
}
