using System.Data.Common;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using Npgsql;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

public sealed class PostgresReaderTests() : DatabaseReaderTestBase("postgresql")
{
    private const string Tools = "root setpriv kill psql pg_ctlcluster";
    private const string LinkDownMetric = "postgresql.replication.link_down";

    private static readonly string[] AsPostgres = ["--reuid=postgres", "--regid=postgres", "--clear-groups"];

    private static string BinDirectory => Directory.GetDirectories("/usr/lib/postgresql").Max() + "/bin";

    [FactRequires(Tools)]
    public async Task Values_match_psql_and_failures_are_reported()
    {
        CreateServer();
        using (var agent = CreateAgent())
        {
            Query("SELECT pg_create_physical_replication_slot('unused', true); CREATE TABLE t AS SELECT 1; SELECT pg_switch_wal()");
            WaitUntil(() => Query("SELECT failed_count > 0 FROM pg_stat_archiver") == "t");
            var blocked = BlockSession();
            await agent.TickAsync(2);
            Assert.Equal((ApplicationOk, ""), (agent.Info.State, agent.Info.Message));
            Assert.Equal(Query("SHOW server_version").Split(' ')[0], agent.Info.Version);
            Assert.Equal([1, 0, 1, 1], GetSessions(agent));
            Assert.Equal(0.3, agent.GetValue(UtilizationMetric));
            Assert.Equal((1, 0), (agent.GetValue("postgresql.archive.failed"), agent.GetValue("postgresql.replication.lag")));
            AssertMatches("SELECT sum(pg_database_size(oid)) FROM pg_database", "postgresql.databases.size", 500_000);
            AssertMatches("SELECT max(age(datfrozenxid)) FROM pg_database", "postgresql.transactions.id_age", 2);
            AssertMatches("SELECT sum(xact_commit) FROM pg_stat_database", "postgresql.commits", 20);
            AssertMatches(
                "SELECT pg_current_wal_lsn() - restart_lsn FROM pg_replication_slots", "postgresql.replication.retained_wal", 100_000);
            Query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE state = 'idle in transaction'");
            File.WriteAllText(Folder.File("data/archive-enabled"), "");
            await blocked;
            CloseClients();

            void AssertMatches(string sql, string metric, double tolerance) =>
                Assert.Equal(StatusFields.ParseNumber(Query(sql)), agent.GetValue(metric), tolerance);
        }

        await VerifyLoginAndTlsAsync();
        WaitForNoClients();
        await VerifyFullServerAsync();
        WaitForNoClients();
        await VerifyHangAndRestartAsync(
            () => Query("SELECT pid FROM pg_stat_activity WHERE usename = 'monitor' ORDER BY backend_start LIMIT 1"), "postgresql.commits");
    }

    [FactRequires(Tools)]
    public async Task Smart_shutdown_is_an_outage_and_does_not_wait_for_the_agent()
    {
        CreateServer();
        Query("ALTER ROLE monitor CONNECTION LIMIT 1");
        using var hourly = CreateAgent($"{Login}, interval = 1h");
        await hourly.TickAsync(2);
        WaitForNoClients();
        using var agent = CreateAgent();
        await agent.TickAsync(20);
        Assert.Equal(ApplicationOk, agent.Info.State);

        OpenClient();
        ServerProcess.Run("kill", "-TERM", $"{Server.Pid}");
        WaitUntil(() => File.ReadAllText(Folder.File("data/postmaster.pid")).Contains("stopping", StringComparison.Ordinal));
        await agent.TickUntilAsync(ApplicationUnreachable, maxSeconds: 65);
        Assert.Equal((0, "not accepting connections"), (agent.GetValue("application.up"), agent.Reason));
        CloseClients();
        WaitUntil(() => !Directory.Exists($"/proc/{Server.Pid}"));
    }

    [FactRequires(Tools)]
    public async Task Archiver_that_aborts_without_recording_an_error_has_failed()
    {
        CreateServer();
        Reconfigure("archive_command = 'exit 127'");
        WaitUntil(() => Query("SHOW archive_command") == "exit 127");
        Query("CREATE TABLE t (); SELECT pg_switch_wal()");
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        var segment = Assert.Single(Directory.GetFiles(Folder.File("data/pg_wal/archive_status"), "*.ready"));
        File.SetLastWriteTimeUtc(segment, File.GetLastWriteTimeUtc(segment).AddHours(-1));
        await agent.TickAsync(35);
        Assert.Equal(("0", 1), (Query("SELECT failed_count FROM pg_stat_archiver"), agent.GetValue("postgresql.archive.failed")));
    }

    [FactRequires(Tools + " pgbouncer")]
    public async Task Login_errors_from_PgBouncer_are_not_an_outage_but_a_lost_server_is()
    {
        CreateServer();
        var port = ServerProcess.GetFreePort();
        using var pooler = StartPooler(port);
        var address = $"postgresql = \"127.0.0.1:{port}\"";
        using var agent = new ApplicationHarness($$"""
            correct { {{address}}, {{Login}}, database = shop, timeout = 30s }
            lost { {{address}}, {{Login}}, database = lost, timeout = 1s }
            no-database { {{address}}, {{Login}}, timeout = 30s }
            wrong-password { {{address}}, user = monitor, password = old, database = shop, timeout = 30s }
            """);
        await agent.TickAsync(2);
        var states = agent.Lines.ToDictionary(line => line.Name, line => line.State);
        Assert.Equal(("ok", "login refused", "login refused"), (states["correct"], states["no-database"], states["wrong-password"]));
        Assert.Equal(0, agent.GetValue("application.up", "lost"));
    }

    [FactRequires(Tools + " pgbouncer")]
    public async Task PgBouncer_pauses_without_waiting_for_the_agent_and_is_then_down()
    {
        CreateServer();
        var port = ServerProcess.GetFreePort();
        using var pooler = StartPooler(port);
        using var agent = new ApplicationHarness($"pool {{ postgresql = \"127.0.0.1:{port}\", {Login}, database = shop, timeout = 3s }}");
        await agent.TickAsync(1);
        await agent.TickUntilAsync(ApplicationOk, maxSeconds: 100);

        ServerProcess.Run("timeout", "60", "psql", "-X", $"postgresql://monitor:secret@127.0.0.1:{port}/pgbouncer", "-c", "PAUSE");
        await agent.TickUntilAsync(ApplicationTimedOut, maxSeconds: 10);
        Assert.Equal(0, agent.GetValue("application.up"));
    }

    [FactRequires(Tools)]
    public async Task Unreadable_data_file_is_an_outage_but_a_missing_privilege_is_not()
    {
        CreateServer();
        Query("REVOKE CONNECT ON DATABASE postgres FROM PUBLIC");
        using var refused = CreateAgent();
        await refused.TickAsync(2);
        Assert.Equal(ApplicationLoginRefused, refused.Info.State);

        Query("GRANT CONNECT ON DATABASE postgres TO PUBLIC");
        ServerProcess.Run("chmod", "0", Folder.File("data/global/pg_filenode.map"));
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        Assert.Contains("pg_filenode.map", agent.Info.Message, StringComparison.Ordinal);
        Assert.Equal(0, agent.GetValue("application.up"));
    }

    [Fact]
    public void Replay_lag_excludes_the_time_without_commits()
    {
        var tracker = new ReplayLagTracker();
        Assert.Equal(0, tracker.Update(now: 0, receivedLsn: 10, replayedLsn: 10, serverTime: 1000, commitTime: 500));
        Assert.Equal(0, tracker.Update(5, 30, 20, 1005, 500));
        Assert.Equal(0, tracker.Update(10, 50, 40, 1010, 500));
        Assert.Equal(5, tracker.Update(15, 70, 40, 1015, 500));
        Assert.Equal(5, tracker.Update(20, 90, 60, 1020, 500));
    }

    [Fact]
    public void Replay_lag_includes_a_backlog_that_predates_the_agent()
    {
        var tracker = new ReplayLagTracker();
        Assert.Equal(500, tracker.Update(now: 0, receivedLsn: 90, replayedLsn: 10, serverTime: 1000, commitTime: 500));
        Assert.Equal(505, tracker.Update(5, 95, 10, 1005, 500));
        Assert.Equal(0, tracker.Update(10, 95, 95, 1010, 1009));
    }

    [FactRequires(Tools)]
    public async Task Discovered_server_is_measured_without_a_role_and_the_snippets_complete_the_setup()
    {
        CreateServer();
        using var host = new DiscoveryHost();
        host.Expose(Server, Folder.Path);
        var blocked = BlockSession();
        ExhaustConnections();
        foreach (var pid in File.ReadAllText($"/proc/{Server.Pid}/task/{Server.Pid}/children").Trim().Split(' '))
        {
            Directory.CreateSymbolicLink($"{host.Root}/proc/{pid}", $"/proc/{pid}");
        }

        using var agent = new ApplicationHarness("", host: host);
        await agent.TickAsync(3);
        Assert.Equal((ApplicationNeedsSetup, "CREATE ROLE \"root\" LOGIN IN ROLE pg_monitor;"), (agent.Info.State, agent.Info.Setup));
        Assert.Equal([0, 8, 1, 1], GetSessions(agent));
        Assert.Equal((1, 1), (agent.GetValue("application.up"), agent.GetValue(UtilizationMetric)));
        Query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE state = 'idle in transaction'");
        await blocked;
        CloseClients();
        WaitForNoClients();

        await agent.VerifyHangDuringSetupAsync(Server, maxSeconds: 10);
        Query(agent.Info.Setup);
        await agent.TickAsync(30);
        Assert.Equal((ApplicationNeedsSetup, 0), (agent.Info.State, agent.GetValue(UtilizationMetric)));
        await agent.TickAsync(35);
        Assert.Equal(ApplicationOk, agent.Info.State);

        Query("REVOKE pg_monitor FROM root");
        OpenClient();
        await agent.TickAsync(5);
        Assert.Equal((ApplicationNeedsSetup, 0.2), (agent.Info.State, agent.GetValue(UtilizationMetric)));
        Query(agent.Info.Setup);
        await agent.TickAsync(5);
        Assert.Equal(ApplicationOk, agent.Info.State);
    }

    [FactRequires(Tools)]
    public async Task Discovered_server_that_is_hung_at_startup_is_down()
    {
        CreateServer();
        using var host = new DiscoveryHost();
        host.Expose(Server, Folder.Path);
        await ApplicationHarness.VerifyHangAtStartupAsync(Server, host, ApplicationNeedsSetup);
    }

    [FactRequires(Tools)]
    public async Task Standby_reports_a_lost_primary_but_not_its_configured_delay()
    {
        CreateServer();
        using var standby = new PostgresReaderTests();
        standby.CreateStandby(this);
        Query("CREATE TABLE replayed ()");
        WaitUntil(() => standby.Query("SELECT to_regclass('replayed')") != "");
        using var agent = standby.CreateAgent();
        await agent.TickAsync(2);
        Assert.Equal(0, agent.GetValue(LinkDownMetric));

        standby.Reconfigure("recovery_min_apply_delay = '1h'");
        WaitUntil(WriteAndCheckDelay);
        await agent.TickAsync(5);
        Assert.Equal((0, 0), (agent.GetValue(LinkDownMetric), agent.GetValue("postgresql.replication.lag")));

        standby.Query("SELECT pg_wal_replay_pause()");
        standby.Reconfigure("recovery_min_apply_delay = 0");
        Query("INSERT INTO replayed DEFAULT VALUES");
        WaitUntil(() => standby.Query(
            "SELECT pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn() FROM pg_stat_activity WHERE wait_event = 'RecoveryPause'") == "t");
        await agent.TickAsync(10);
        Assert.InRange(agent.GetValue("postgresql.replication.lag"), 5, 600);

        standby.Reconfigure("recovery_min_apply_delay = '1h'");
        standby.Query("SELECT pg_wal_replay_resume()");
        WaitUntil(WriteAndCheckDelay);
        Server.Kill();
        WaitUntil(() => standby.Query("SELECT count(*) FROM pg_stat_wal_receiver") == "0");
        await agent.TickAsync(5);
        Assert.Equal(1, agent.GetValue(LinkDownMetric));
        Assert.Contains("delayed WAL", agent.Info.Message, StringComparison.Ordinal);

        standby.Query("SELECT pg_promote()");
        await agent.TickAsync(5);
        Assert.Equal(0, agent.GetValue(LinkDownMetric));

        bool WriteAndCheckDelay()
        {
            Query("INSERT INTO replayed DEFAULT VALUES");
            return standby.Query("SELECT wait_event FROM pg_stat_activity WHERE backend_type = 'startup'") == "RecoveryApplyDelay";
        }
    }

    [Fact]
    [LinuxOnly]
    public void Debian_config_and_process_titles_are_read_without_a_login()
    {
        using var tree = new KernelTree()
            .WithFile("etc/pg/postgresql.conf", "max_connections = 100 # default\n#reserved_connections = 9\ninclude_dir = 'conf.d'\n")
            .WithFile("etc/pg/conf.d/limits.conf", "max_connections '203'\n")
            .WithFile("proc/1/task/1/children", "2 3 4 5 ")
            .WithFile("proc/2/cmdline", "postgres: 15/main: checkpointer \0")
            .WithFile("proc/3/cmdline", "postgres: 15/main: walsender replica 10.0.0.2(4000) streaming 0/3000148\0")
            .WithFile("proc/4/cmdline", "postgres: 15/main: shop shop ::1(4001) idle in transaction (aborted)\0")
            .WithFile("proc/5/cmdline", "postgres: 15/main: shop shop [local] SELECT\0");
        var processes = new PostgresProcesses(
            tree.Root, new DiscoveredProcess(1, "postgres", 1, ["postgres", "-D", "/data", "-c", "config_file=/etc/pg/postgresql.conf"]));
        Assert.Equal((new PostgresSessions(2, 0, 1, 0), 200), (processes.CountSessions(), processes.ConnectionLimit));
    }

    [Fact]
    public Task Server_with_another_protocol_is_down() => VerifyOtherProtocolAsync();

    private protected override void StartServer()
    {
        Server = new ServerProcess(Port, "setpriv", [.. AsPostgres, $"{BinDirectory}/postgres", "-D", Folder.File("data")]);
        WaitUntil(() => File.ReadAllText(Folder.File("data/postmaster.pid")).Contains("ready", StringComparison.Ordinal));
    }

    private protected override void RequestShutdown() => ServerProcess.Run("kill", "-INT", $"{Server.Pid}");

    private protected override DbConnection CreateClient() =>
        new NpgsqlConnection($"Host={Folder.Path};Port={Port};Username=shop;Database=postgres;Pooling=false");

    private static double[] GetSessions(ApplicationHarness agent) =>
        [.. "active idle idle_in_transaction waiting".Split(' ').Select(state => agent.GetValue("postgresql.connections.count", state))];

    private void CreateServer()
    {
        ServerProcess.WriteCertificate(Folder.File("cert.pem"), Folder.File("key.pem"));
        ServerProcess.Run("chown", "-R", "postgres", Folder.Path);
        ServerProcess.Run("chmod", "600", Folder.File("key.pem"));
        ServerProcess.Run("setpriv", [.. AsPostgres, $"{BinDirectory}/initdb", "-N", "--auth-host=scram-sha-256", Folder.File("data")]);
        File.AppendAllText(Folder.File("data/postgresql.conf"), $"""
            port = {Port}
            listen_addresses = '127.0.0.1'
            unix_socket_directories = '{Folder.Path}'
            max_connections = 13
            shared_buffers = 8MB
            fsync = off
            archive_mode = on
            archive_command = 'test -e archive-enabled'
            ssl = on
            ssl_cert_file = '../cert.pem'
            ssl_key_file = '../key.pem'
            """);
        StartServer();
        Query("CREATE ROLE shop LOGIN; CREATE ROLE monitor LOGIN PASSWORD 'secret' IN ROLE pg_monitor");
    }

    private void CreateStandby(PostgresReaderTests primary)
    {
        ServerProcess.Run("chown", "postgres", Folder.Path);
        ServerProcess.Run("setpriv",
        [
            .. AsPostgres, $"{BinDirectory}/pg_basebackup", "--no-sync", "--checkpoint=fast", "--write-recovery-conf",
            "-h", primary.Folder.Path, "-p", $"{primary.Port}", "-D", Folder.File("data"),
        ]);
        File.AppendAllText(Folder.File("data/postgresql.conf"), $"\nport = {Port}\nunix_socket_directories = '{Folder.Path}'\nssl = off");
        StartServer();
    }

    private ServerProcess StartPooler(int port)
    {
        File.WriteAllText(Folder.File("users"), "\"monitor\" \"secret\"\n");
        File.WriteAllText(Folder.File("pool.ini"), $"""
            [databases]
            shop = host=127.0.0.1 port={Port} dbname=postgres
            lost = host={Folder.Path} port=1
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = {Folder.File("users")}
            admin_users = monitor
            """);
        return new ServerProcess(port, "pgbouncer", "-u", "postgres", Folder.File("pool.ini"));
    }

    private void Reconfigure(string setting)
    {
        Query($"ALTER SYSTEM SET {setting}");
        Query("SELECT pg_reload_conf()");
    }

    /// <summary>Leaves one session idle in a transaction, and returns the query of another session that waits for its lock.</summary>
    private Task<int> BlockSession()
    {
        var (holder, waiter) = (OpenClient().CreateCommand(), OpenClient().CreateCommand());
        holder.CommandText = "BEGIN; SELECT pg_advisory_xact_lock(1)";
        holder.ExecuteNonQuery();
        waiter.CommandText = "SELECT pg_advisory_xact_lock(1)";
        var blocked = waiter.ExecuteNonQueryAsync();
        WaitUntil(() => Query("SELECT count(*) FROM pg_locks WHERE NOT granted") == "1");
        return blocked;
    }

    private void WaitForNoClients() =>
        WaitUntil(() => Query("SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'") == "1");

    private string Query(string sql) =>
        ServerProcess.Run("psql", "-XAt", "-h", Folder.Path, "-p", $"{Port}", "-U", "postgres", "-c", sql).Trim();
}
