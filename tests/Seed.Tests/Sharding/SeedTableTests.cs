using System.Data.Common;
using ClusterMonitor.Seed.Nodes.Archive;
using ClusterMonitor.Seed.Sharding;
using ClusterMonitor.Seed.Tests.Nodes;

namespace ClusterMonitor.Seed.Tests.Sharding;

/// <summary>Other sessions hold locks on the table of seeds.</summary>
public sealed class SeedTableTests
{
    private const string Report = "UPDATE seed_member SET heard = clock_timestamp() WHERE name = 'b'";

    private static readonly StoredSeed s_a = new("a", "a:1", 1);
    private static readonly StoredSeed s_b = new("b", "b:1", 2);

    [FactWith(PostgresSchema.Variable)]
    public async Task A_seed_that_lost_its_power_in_a_transaction_does_not_keep_the_others_from_going_on()
    {
        using var schema = new PostgresSchema();
        var table = Table(schema);
        using var dead = Session(schema, Report);
        using var harmless = Session(schema, "SELECT * FROM seed_member");

        var decided = Task.Run(() => table.Acquire("lease", s_a, [s_b]));
        await NodesBench.Eventually(() => table.Live(s_a) is not null && decided.IsCompleted);

        Assert.True(await decided);
        Assert.Null(table.Live(s_b));
        Assert.ThrowsAny<DbException>(() => HistoryDatabase.Execute(dead, "COMMIT"));
        HistoryDatabase.Execute(harmless, "COMMIT");
    }

    [FactWith(PostgresSchema.Variable)]
    public async Task A_seed_starts_although_its_last_process_died_in_a_transaction_and_a_backup_runs()
    {
        using var schema = new PostgresSchema();
        var table = Table(schema);
        using var backup = Session(schema, "SET application_name = 'pg_dump'; LOCK seed_member, seed_lease IN ACCESS SHARE MODE");
        using var dead = Session(schema, Report);
        using var watcher = HistoryDatabase.Postgres(schema.ConnectionString).Open();
        var pid = HistoryDatabase.Number(dead, "SELECT pg_backend_pid()");
        await NodesBench.Eventually(() => HistoryDatabase.Number(
            watcher, $"SELECT COUNT(*) FROM pg_stat_activity WHERE pid = {pid} AND state_change < now() - interval '3 seconds'") == 1);

        var again = s_b with { Uid = 3 };
        table.Enter(again);

        Assert.Contains(again, table.Live(again)!.Seeds);
        HistoryDatabase.Execute(backup, "COMMIT");
    }

    [FactWith(PostgresSchema.Variable)]
    public void A_revoked_seed_gets_no_lease_and_enters_only_with_a_new_certificate()
    {
        using var schema = new PostgresSchema();
        var table = Table(schema);
        table.Revoke("b", "01");
        Assert.False(table.Acquire("lease", s_b, [s_a]));
        Assert.Throws<UserError>(() => table.Enter(s_b, "01"));

        table.Enter(s_b, "02");
        table.Revoke("b", "01");
        Assert.Equal([s_a, s_b], table.Live(s_a)!.Seeds);
    }

    private static SeedTable Table(PostgresSchema schema)
    {
        var table = new SeedTable(HistoryDatabase.Postgres(schema.ConnectionString));
        table.Enter(s_a);
        table.Enter(s_b);
        return table;
    }

    private static DbConnection Session(PostgresSchema schema, string sql)
    {
        var connection = HistoryDatabase.Postgres(schema.ConnectionString + ";Pooling=false").Open();
        HistoryDatabase.Execute(connection, "BEGIN; " + sql);
        return connection;
    }
}
