using System.Data.Common;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using MySqlConnector;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

public sealed class MySqlReaderTests() : DatabaseReaderTestBase("mysql")
{
    private const string Tools = "root kill mariadbd mariadb mariadb-install-db";

    private string[] _extraOptions = [];

    private string[] ServerOptions =>
        ["--no-defaults", "--user=root", $"--datadir={Folder.File("data")}", "--innodb-log-file-size=4M", "--innodb-buffer-pool-size=16M"];

    [FactRequires(Tools)]
    public async Task Values_match_the_client_and_failures_are_reported()
    {
        CreateServer();
        using (var agent = CreateAgent())
        {
            await agent.TickAsync(2);
            Query("SET long_query_time = 0; SELECT 1; SELECT 2");
            WaitUntil(() => GetStatus("Threads_connected") == 2);
            await agent.TickAsync(5);
            Assert.Equal((ApplicationOk, $"MariaDB {Query("SELECT VERSION()").Split('-')[0]}"), (agent.Info.State, agent.Info.Version));
            Assert.Equal(GetStatus("Slow_queries"), agent.GetValue("mysql.slow_queries"));
            Assert.Equal(GetStatus("Questions"), agent.GetValue("mysql.queries"), 10.0);
            Assert.Equal(agent.GetValue("mysql.connections.count") / 10, agent.GetValue(UtilizationMetric));
            Assert.Equal((0, 0), (agent.GetValue("mysql.replication.stopped"), agent.GetValue("mysql.replication.lag")));

            Query($"CHANGE MASTER 'source' TO MASTER_HOST = '127.0.0.1', MASTER_PORT = {Port}");
            await agent.TickAsync(5);
            Assert.Equal((1, double.NaN), (agent.GetValue("mysql.replication.stopped"), agent.GetValue("mysql.replication.lag")));
            Query("RESET SLAVE 'source' ALL");
        }

        WaitForNoClients();
        Assert.Equal(0, GetStatus("Aborted_clients"));
        await VerifyLoginAndTlsAsync();
        await VerifyPasswordOnSocketUsesTlsAsync();
        WaitForNoClients();
        await VerifyHangAndRestartAsync(() => $"{Server.Pid}", "mysql.queries");
        WaitForNoClients();
        await VerifyFullServerAsync();
    }

    [FactRequires("kill")]
    public async Task Missing_socket_is_unreachable()
    {
        using var agent = new ApplicationHarness($"db.mysql = \"{Folder.File("stopped.sock")}\"");
        await agent.TickAsync(2);
        Assert.Equal((ApplicationUnreachable, "connection failed"), (agent.Info.State, agent.Reason));
    }

    [FactRequires(Tools)]
    public async Task Snippets_complete_the_setup_of_a_discovered_server()
    {
        CreateServer();
        using var host = new DiscoveryHost();
        host.Expose(Server, Folder.Path);
        using var agent = new ApplicationHarness("", host: host);
        await agent.TickAsync(50);
        Assert.Equal((ApplicationNeedsSetup, 1), (agent.Info.State, GetStatus("Aborted_connects")));

        await agent.VerifyHangDuringSetupAsync(Server, maxSeconds: 20);

        var statements = agent.Info.Setup.Split('\n');
        Query(statements[0]);
        await agent.TickAsync(125);
        Assert.Equal((ApplicationNeedsSetup, statements[1]), (agent.Info.State, agent.Info.Setup));
        Assert.InRange(agent.GetValue("mysql.connections.count"), 1, 2);

        Query(agent.Info.Setup);
        await agent.TickAsync(65);
        Assert.Equal(ApplicationOk, agent.Info.State);
    }

    [FactRequires(Tools)]
    public async Task Snippet_grants_access_to_a_user_with_a_quote_and_a_backslash()
    {
        CreateServer();
        Query(@"CREATE USER `shop\team's`@localhost IDENTIFIED BY 'secret'");
        using var agent = CreateAgent("""user = "shop\\team's", password = secret""");
        await agent.TickAsync(2);
        Assert.Equal(ApplicationNeedsSetup, agent.Info.State);

        Query(agent.Info.Setup);
        await agent.TickAsync(65);
        Assert.Equal(ApplicationOk, agent.Info.State);
    }

    [FactRequires(Tools)]
    public async Task Configured_delay_of_a_replica_is_not_lag()
    {
        using var primary = new MySqlReaderTests();
        primary.CreateServer();
        CreateServer();
        primary.Query("RESET MASTER; SET timestamp = UNIX_TIMESTAMP() - 1000; CREATE DATABASE shop");
        Query($"CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = {primary.Port}, MASTER_USER = 'admin', MASTER_DELAY = 3600");
        Query("START SLAVE");
        WaitUntil(() => Query("SHOW SLAVE STATUS").Contains("Waiting until MASTER_DELAY", StringComparison.Ordinal));
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        Assert.Equal((0, 0), (agent.GetValue("mysql.replication.stopped"), agent.GetValue("mysql.replication.lag")));
    }

    [FactRequires(Tools)]
    public async Task Login_that_fails_for_the_agent_only_is_not_an_outage()
    {
        _extraOptions = ["--plugin-load-add=auth_ed25519"];
        CreateServer();
        Query("CREATE USER ed@localhost IDENTIFIED VIA ed25519 USING PASSWORD('secret')");
        using var unsupported = CreateAgent("user = ed, password = secret");
        await unsupported.TickAsync(2);
        Assert.Equal((ApplicationLoginRefused, 1), (unsupported.Info.State, unsupported.GetValue("application.up")));
        Assert.Contains("unsupported authentication method", unsupported.Info.Message, StringComparison.Ordinal);

        using var agent = CreateAgent();
        await agent.TickAsync(2);
        Query("ALTER USER monitor@localhost ACCOUNT LOCK");
        await agent.TickUntilAsync(ApplicationLoginRefused, maxSeconds: 20);
        Assert.Equal(1, agent.GetValue("application.up"));
        WaitForNoClients();
    }

    // Debian's mariadb-server depends on galera-4.
    [FactRequires(Tools)]
    public async Task Galera_node_outside_a_primary_component_is_down()
    {
        _extraOptions =
        [
            "--binlog-format=row", "--wsrep-on=ON", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--wsrep-cluster-address=gcomm://",
            "--wsrep-node-address=127.0.0.1",
            $"--wsrep-provider-options=gcache.size=4M;gmcast.listen_addr=tcp://127.0.0.1:{ServerProcess.GetFreePort()}",
        ];
        CreateServer();
        WaitUntil(() => Query("SHOW STATUS LIKE 'wsrep_ready'").EndsWith("ON", StringComparison.Ordinal));
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        Assert.Equal(ApplicationOk, agent.Info.State);

        Query("SET GLOBAL wsrep_cluster_address = ''");
        await agent.TickAsync(5);
        Assert.Equal((0, "not in a cluster with quorum"), (agent.GetValue("application.up"), agent.Reason));
    }

    [Theory]
    [InlineData("ONLINE ONLINE UNREACHABLE", true, null)]
    [InlineData("ONLINE UNREACHABLE", false, "only 1 of 2 Group Replication members are reachable")]
    [InlineData("ERROR", true, "the Group Replication member is ERROR")]
    [InlineData("OFFLINE", true, "the Group Replication member is OFFLINE")]
    [InlineData("OFFLINE", false, null)]
    public void Group_Replication_member_needs_a_majority(string states, bool isReadOnly, string? message)
    {
        var members = states.Split(' ').Select((state, i) => StatusFields.Parse($"state:{state}\nis_self:{(i == 0 ? 1 : 0)}"));
        Assert.Equal(message, MySqlReader.GetGroupFailure([.. members], isReadOnly)?.Message);
    }

    [Fact]
    public Task Server_with_another_protocol_is_down() => VerifyOtherProtocolAsync();

    private protected override void StartServer() => Server = new ServerProcess(Port, "mariadbd",
    [
        .. ServerOptions, $"--socket={Folder.File("mysqld.sock")}", "--bind-address=127.0.0.1", $"--port={Port}", "--max-connections=10",
        $"--ssl-cert={Folder.File("cert.pem")}", $"--ssl-key={Folder.File("key.pem")}", $"--init-file={Folder.File("init.sql")}",
        "--log-bin=binlog", $"--server-id={Port}", .. _extraOptions,
    ]);

    private protected override void RequestShutdown() => Query("SHUTDOWN");

    private protected override DbConnection CreateClient() =>
        new MySqlConnection($"Server=127.0.0.1;Port={Port};User=admin;Pooling=false;SslMode=Disabled");

    // MySQL rejects the first login after a restart without TLS. REQUIRE SSL has the same effect on MariaDB.
    private async Task VerifyPasswordOnSocketUsesTlsAsync()
    {
        Query("GRANT REPLICA MONITOR ON *.* TO secure@localhost IDENTIFIED BY 'secret' REQUIRE SSL");
        using var agent = new ApplicationHarness(
            $$"""db { mysql = "{{Folder.File("mysqld.sock")}}", user = secure, password = secret, timeout = 30s }""");
        await agent.TickAsync(2);
        Assert.Equal((ApplicationOk, ""), (agent.Info.State, agent.Info.Message));
    }

    private void CreateServer()
    {
        ServerProcess.WriteCertificate(Folder.File("cert.pem"), Folder.File("key.pem"));
        ServerProcess.Run("mariadb-install-db", [.. ServerOptions, "--skip-test-db"]);
        File.WriteAllText(Folder.File("init.sql"), """
            CREATE USER IF NOT EXISTS admin@localhost, monitor@localhost IDENTIFIED BY 'secret';
            GRANT ALL ON *.* TO admin@localhost WITH GRANT OPTION;
            GRANT REPLICA MONITOR ON *.* TO monitor@localhost;
            DROP USER IF EXISTS root@localhost;
            """);
        StartServer();
        WaitForNoClients();
    }

    private void WaitForNoClients() => WaitUntil(() => GetStatus("Threads_connected") == 1);

    private double GetStatus(string name) => StatusFields.ParseNumber(Query($"SHOW GLOBAL STATUS LIKE '{name}'").Split('\t')[1]);

    private string Query(string sql) =>
        ServerProcess.Run("mariadb", "--no-defaults", "-h127.0.0.1", $"-P{Port}", "-uadmin", "--skip-ssl", "-NBe", sql).Trim();
}
