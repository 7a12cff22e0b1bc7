using System.Globalization;
using ClusterMonitor.NodeAgent.Collectors.Applications;
using static ClusterMonitor.Messages.ApplicationState;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications;

public sealed class RedisReaderTests : IDisposable
{
    private const string Tools = "redis-server redis-cli kill";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = ServerProcess.GetFreePort();

    private string Port => _port.ToString(CultureInfo.InvariantCulture);

    public void Dispose() => _folder.Dispose();

    [FactRequires(Tools)]
    public async Task Values_match_the_client_and_rates_span_the_poll_interval()
    {
        using var server = StartServer("--maxmemory", "100mb");
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        RunClient("mset", "a", "1", "b", "2");
        RunClient("-n", "3", "set", "c", "3");
        RunClient("mget", "a", "b", "a", "missing");
        await agent.TickAsync(5);

        var info = StatusFields.Parse(RunClient("info"));
        Assert.Equal((ApplicationOk, info.GetText("redis_version")), (agent.Info.State, agent.Info.Version));
        Assert.Equal($"127.0.0.1:{_port}", agent.Info.Address);
        Assert.Equal(1, agent.GetValue("application.up", "cache", "redis"));
        Assert.Equal(3, agent.GetValue("redis.keys.count"));
        Assert.Equal(0.75, agent.GetValue("redis.keyspace.hit_ratio"));
        Assert.Equal(info.GetNumber("keyspace_misses"), agent.GetValue("redis.keyspace.misses"));
        Assert.Equal(info.GetNumber("total_commands_processed") - 1, agent.GetValue("redis.commands.processed"));
        Assert.Equal(agent.GetValue("redis.memory.used") / (100 << 20), agent.GetValue("redis.memory.utilization", "noeviction"), 1e-4);

        // The previous INFO, MSET, SELECT, SET and MGET make 5 commands in 5 seconds.
        for (var second = 0; second < 4; second++)
        {
            Assert.Equal(1, agent.GetValue("redis.commands.processed.rate"));
            await agent.TickAsync(1);
        }
    }

    [FactRequires(Tools)]
    public async Task Writes_rejected_under_a_volatile_policy_are_counted()
    {
        using var server = StartServer("--maxmemory", "2mb", "--maxmemory-policy", "volatile-lru");
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        RunClient("setrange", "large", "3000000", "x");
        RunClient("set", "a", "1");
        await agent.TickAsync(5);
        Assert.Equal(0.2, agent.GetValue("redis.writes.rejected.rate"));
    }

    [FactRequires(Tools)]
    public async Task Writes_rejected_for_lack_of_replicas_are_counted()
    {
        using var server = StartServer("--min-replicas-to-write", "1");
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        RunClient("set", "a", "1");
        await agent.TickAsync(5);
        Assert.Equal(0.2, agent.GetValue("redis.writes.rejected.rate"));
    }

    [FactRequires(Tools)]
    public async Task Server_that_is_loading_is_down()
    {
        using (StartServer())
        {
            RunClient("eval", "for i = 1, 30000 do redis.call('set', i, 'value') end", "0");
            RunClient("save");
        }

        using var server = StartServer("--key-load-delay", "10000", "--loading-process-events-interval-bytes", "1024");
        using var agent = CreateAgent("timeout = 30s");
        await agent.TickAsync(2);
        Assert.Equal((0, "loading data"), (agent.GetValue("application.up"), agent.Reason));
    }

    [FactRequires(Tools)]
    public async Task Server_that_serves_only_existing_connections_is_down()
    {
        using var server = StartServer();
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        RunClient("config", "set", "port", $"{ServerProcess.GetFreePort()}");
        await agent.TickUntilAsync(ApplicationUnreachable, maxSeconds: 20);
        Assert.Equal("connection refused", agent.Reason);
    }

    [FactRequires(Tools)]
    public async Task Sentinel_reports_a_primary_that_is_down()
    {
        using var primary = new RedisReaderTests();
        using var primaryServer = primary.StartServer();
        File.WriteAllText(
            _folder.File("sentinel.conf"), $"bind 127.0.0.1\nport {Port}\nsentinel monitor shop 127.0.0.1 {primary.Port} 1\n");
        using var sentinel = new ServerProcess(_port, "redis-server", _folder.File("sentinel.conf"), "--sentinel");
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        Assert.Equal(1, agent.GetValue("redis.sentinel.primary.up", "shop"));

        primaryServer.Kill();
        RunClient("sentinel", "set", "shop", "down-after-milliseconds", "100");
        Assert.True(SpinWait.SpinUntil(() => RunClient("info").Contains("=odown", StringComparison.Ordinal), TimeSpan.FromSeconds(60)));
        await agent.TickAsync(5);
        Assert.Equal((1, 0), (agent.GetValue("application.up"), agent.GetValue("redis.sentinel.primary.up", "shop")));
    }

    [FactRequires(Tools)]
    public async Task Server_that_stops_is_unreachable_and_recovers_with_the_same_schema()
    {
        using var server = StartServer();
        using var agent = CreateAgent();
        await agent.TickAsync(7);
        var schema = agent.Schema;

        server.Kill();
        await agent.TickAsync(5);
        Assert.Equal((ApplicationUnreachable, "connection refused"), (agent.Info.State, agent.Info.Message));
        Assert.Equal((0, double.NaN), (agent.GetValue("application.up"), agent.GetValue("redis.memory.used")));

        using var restarted = StartServer();
        RunClient("-r", "50", "ping");
        await agent.TickAsync(5);
        Assert.Equal((1, double.NaN), (agent.GetValue("application.up"), agent.GetValue("redis.commands.processed.rate")));
        await agent.TickAsync(5);
        Assert.Equal(0.2, agent.GetValue("redis.commands.processed.rate"));
        Assert.Same(schema, agent.Schema);
    }

    [FactRequires(Tools)]
    public async Task Connection_closed_by_the_server_is_reopened_within_the_poll()
    {
        using var server = StartServer();
        using var agent = CreateAgent();
        await agent.TickAsync(2);
        Assert.Equal("1", RunClient("client", "kill", "type", "normal").Trim());
        await agent.TickAsync(5);
        Assert.Equal(ApplicationOk, agent.Info.State);
    }

    [FactRequires(Tools)]
    public async Task Refused_login_is_a_collector_error_and_is_retried_with_backoff()
    {
        using var server = StartServer("--requirepass", "correct");
        File.WriteAllText(_folder.File("password"), "wrong\n");
        using var agent = CreateAgent($"password = \"file:{_folder.File("password")}\"");
        await agent.TickAsync(170);
        Assert.Equal((ApplicationLoginRefused, 1), (agent.Info.State, agent.GetValue("application.up")));
        Assert.StartsWith("cache (login refused: invalid user name", Assert.Single(agent.Collector.Errors).Text, StringComparison.Ordinal);
        Assert.Equal([("cache", "cache")], agent.Collector.Errors.Select(error => (error.Source, error.Subject)));
        Assert.Contains("WRONGPASS:count=2\r", RunClient("-a", "correct", "info", "errorstats"), StringComparison.Ordinal);

        File.WriteAllText(_folder.File("password"), "correct\n");
        await agent.TickAsync(15);
        Assert.Equal(ApplicationOk, agent.Info.State);
        Assert.Empty(agent.Collector.Errors);
    }

    [FactRequires(Tools)]
    public async Task Server_that_dies_after_a_refused_login_is_down_at_the_next_interval()
    {
        using var agent = CreateAgent("password = wrong");
        using (StartServer("--requirepass", "correct"))
        {
            await agent.TickAsync(20);
            Assert.Equal((ApplicationLoginRefused, 1), (agent.Info.State, agent.GetValue("application.up")));
        }

        await agent.TickAsync(7);

        Assert.Equal((ApplicationUnreachable, 0), (agent.Info.State, agent.GetValue("application.up")));
    }

    [FactRequires(Tools)]
    public async Task Setup_snippet_grants_a_user_the_missing_permission()
    {
        using var server = StartServer();
        RunClient("acl", "setuser", "monitor", "on", ">secret");
        using var agent = CreateAgent("user = monitor, password = secret");
        await agent.TickAsync(2);
        Assert.Equal(ApplicationLoginRefused, agent.Info.State);

        RunClient(agent.Info.Setup.Split(' '));
        await agent.TickAsync(60);
        Assert.Equal(ApplicationOk, agent.Info.State);
    }

    [FactRequires(Tools)]
    public async Task Cluster_with_unserved_slots_has_failed()
    {
        using var server = StartServer("--cluster-enabled", "yes", "--cluster-port", $"{ServerProcess.GetFreePort()}");
        RunClient("acl", "setuser", "monitor", "on", ">secret", "+info");
        using var agent = CreateAgent("user = monitor, password = secret");
        await agent.TickAsync(2);
        Assert.Equal((ApplicationNeedsSetup, 0), (agent.Info.State, agent.GetValue("redis.keys.count")));

        RunClient(agent.Info.Setup.Split(' '));
        await agent.TickAsync(5);
        Assert.Equal((ApplicationOk, 0), (agent.Info.State, agent.GetValue("redis.cluster.failed")));

        RunClient("cluster", "addslots", "0");
        await agent.TickAsync(5);
        Assert.Equal(1, agent.GetValue("redis.cluster.failed"));

        RunClient("cluster", "addslotsrange", "1", "16383");
        Assert.True(SpinWait.SpinUntil(
            () => RunClient("cluster", "info").Contains("cluster_state:ok", StringComparison.Ordinal), TimeSpan.FromSeconds(60)));
        await agent.TickAsync(5);
        Assert.Equal(0, agent.GetValue("redis.cluster.failed"));
    }

    [FactRequires(Tools)]
    public async Task Discovered_server_that_requires_a_password_is_down_while_it_hangs()
    {
        using var server = StartServer("--requirepass", "secret");
        using var host = new DiscoveryHost();
        host.Expose(server, _folder.Path);
        using var agent = new ApplicationHarness("", host: host);
        await agent.TickAsync(600);
        await agent.VerifyHangDuringSetupAsync(server, maxSeconds: 62);
    }

    [Fact]
    public async Task Utilization_counts_what_the_server_compares_with_its_limits()
    {
        const string Info = "redis_version:7.0.15\r\nconnected_clients:3\r\nconnected_slaves:1\r\ncluster_connections:4\r\n"
            + "maxclients:10\r\nused_memory:950\r\nmem_not_counted_for_evict:450\r\nmaxmemory:1000\r\n";
        await using var server = CreateServer($"${Info.Length}\r\n{Info}\r\n");
        using var agent = new ApplicationHarness($"cache.redis = \"127.0.0.1:{server.Port}\"");
        await agent.TickAsync(2);
        Assert.Equal((0.8, 0.5), (agent.GetValue("redis.clients.utilization"), agent.GetValue("redis.memory.utilization")));
    }

    [FactRequires(Tools)]
    public async Task Tls_verifies_the_server_and_sends_the_client_certificate()
    {
        var (certificate, key) = (_folder.File("cert.pem"), _folder.File("key.pem"));
        ServerProcess.WriteCertificate(certificate, key);
        using var server = StartServer(
            "--port", "0", "--tls-port", Port, "--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file", certificate);
        var client = $"tls-certificate = \"{certificate}\", tls-key = \"{key}\"";
        using var agent = new ApplicationHarness($$"""
            trusted { redis = "127.0.0.1:{{_port}}", tls-ca = "{{certificate}}", {{client}} }
            unverified { redis = "127.0.0.1:{{_port}}", tls-skip-verify = on, {{client}} }
            untrusted { redis = "127.0.0.1:{{_port}}", {{client}} }
            wrong-name { redis = "localhost:{{_port}}", tls-ca = "{{certificate}}", {{client}} }
            wrong-file { redis = "127.0.0.1:{{_port}}", tls-ca = "{{key}}" }
            missing-file { redis = "127.0.0.1:{{_port}}", tls-ca = "{{certificate}}.missing" }
            """);
        await agent.TickAsync(2);

        var messages = agent.Lines.ToDictionary(line => line.Name, line => $"{line.State} {line.Application.Message}");
        Assert.Equal(("ok ", "ok "), (messages["trusted"], messages["unverified"]));
        Assert.Contains("is not trusted; set tls-ca", messages["untrusted"], StringComparison.Ordinal);
        Assert.Contains("is not valid for localhost", messages["wrong-name"], StringComparison.Ordinal);
        Assert.Contains("key.pem contains no PEM certificate", messages["wrong-file"], StringComparison.Ordinal);
        Assert.Contains("cert.pem.missing does not exist", messages["missing-file"], StringComparison.Ordinal);

        using var host = new DiscoveryHost();
        host.Expose(server, _folder.Path);
        using var unconfigured = new ApplicationHarness("", host: host);
        await unconfigured.TickAsync(3);
        Assert.Equal(ApplicationNeedsSetup, unconfigured.Info.State);
        Assert.Contains("tls-ca", unconfigured.Info.Setup, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n", ApplicationInvalidResponse, "is not a Redis INFO reply")]
    [InlineData("garbage without a line break", ApplicationInvalidResponse, "is not a Redis INFO reply")]
    [InlineData("$2000000000\r\n", ApplicationInvalidResponse, "is not a Redis INFO reply")]
    [InlineData("$-1\r\n", ApplicationInvalidResponse, "is not a Redis INFO reply")]
    [InlineData("$5\r\nhello\r\n", ApplicationInvalidResponse, "is not a Redis INFO reply")]
    [InlineData("-BUSY \u001b[2J script\r\n", ApplicationInvalidResponse, "returned an error: BUSY \uFFFD[2J script")]
    [InlineData("-ERR max number of clients reached\r\n", ApplicationUnreachable, "client limit")]
    [InlineData("-ERR unknown command 'INFO'\r\n", ApplicationNeedsSetup, "INFO command is disabled")]
    [InlineData("$100\r\ntruncated", ApplicationUnreachable, "closed the connection")]
    [LinuxOnly]
    public async Task Unexpected_reply_is_described_in_the_status(string reply, ApplicationState state, string message)
    {
        await using var server = CreateServer(reply);
        using var agent = new ApplicationHarness($"cache.redis = \"127.0.0.1:{server.Port}\"");
        await agent.TickAsync(2);
        Assert.Equal(state, agent.Info.State);
        Assert.Contains(message, agent.Info.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Valkey_replica_with_a_failed_save_is_reported()
    {
        const string Info = "redis_version:7.2.4\r\nvalkey_version:9.1.0\r\nrdb_last_bgsave_status:err\r\nmaster_link_status:down\r\n";
        await using var server = CreateServer($"${Info.Length}\r\n{Info}\r\n");
        using var agent = new ApplicationHarness($"cache.redis = \"127.0.0.1:{server.Port}\"");
        await agent.TickAsync(2);
        Assert.Equal("Valkey 9.1.0", agent.Info.Version);
        Assert.Equal((1, 1), (agent.GetValue("redis.persistence.failed"), agent.GetValue("redis.replication.link_down")));
    }

    private static ScriptedServer CreateServer(string reply) => new(async connection =>
    {
        await connection.ReceiveAsync("*1\r\n$4\r\nINFO\r\n".Length);
        await connection.SendAsync(reply);
    });

    private ServerProcess StartServer(params string[] arguments) =>
        new(_port, "redis-server", ["--bind", "127.0.0.1", "--port", Port, "--dir", _folder.Path, .. arguments]);

    private ApplicationHarness CreateAgent(string settings = "") => new($"cache {{ redis = \"127.0.0.1:{_port}\"\n{settings} }}");

    private string RunClient(params string[] arguments) => ServerProcess.Run("redis-cli", ["-p", Port, .. arguments]);
}
