using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Prometheus;

public sealed class RealEndpointTests : IDisposable
{
    // The bcrypt hash of "secret" with the minimum cost.
    private const string PasswordHash = "$2b$04$E8JxuU2S8lo9mWVU0jmcXew7tQjtXugdf8NfOgs6LDMn835FnsNnK";

    // Leaves 2 messages ready and 1 unacknowledged in one queue, and drops 1 unroutable message.
    private const string PublishScript = """
        {ok, Connection} = amqp_connection:start({amqp_params_direct, none, none, <<"/">>, node(), none, []}),
        {ok, Channel} = amqp_connection:open_channel(Connection),
        amqp_channel:call(Channel, {'queue.declare', 0, <<"jobs">>, false, true, false, false, false, []}),
        Message = {amqp_msg, erlang:make_tuple(15, undefined, [{1, 'P_basic'}]), <<"body">>},
        [amqp_channel:call(Channel, {'basic.publish', 0, <<>>, Key, false, false}, Message)
            || Key <- [<<"jobs">>, <<"jobs">>, <<"jobs">>, <<"missing">>]],
        amqp_channel:call(Channel, {'basic.get', 0, <<"jobs">>, false}).
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [FactRequires("prometheus-node-exporter")]
    public async Task Exporter_is_scraped_with_a_custom_CA_a_client_certificate_and_a_password()
    {
        var port = ServerProcess.GetFreePort();
        var certificate = WriteCertificate("server");
        var clientCertificate = WriteCertificate("client");
        File.WriteAllText(_folder.File("web.yml"), $"""
            tls_server_config:
              cert_file: {certificate}
              key_file: {certificate}
              client_auth_type: RequireAndVerifyClientCert
              client_ca_file: {clientCertificate}
            basic_auth_users:
              monitor: {PasswordHash}
            """);
        using var exporter = new ServerProcess(
            port, "prometheus-node-exporter", $"--web.listen-address=127.0.0.1:{port}", $"--web.config.file={_folder.File("web.yml")}",
            "--collector.disable-defaults", "--collector.meminfo", "--collector.cpu");
        var common = $"prometheus = \"https://127.0.0.1:{port}\", user = monitor";
        var ca = $"tls-ca = \"{certificate}\"";
        var client = $"tls-certificate = \"{clientCertificate}\"";
        using var harness = new ApplicationHarness($$"""
            valid { {{common}}, {{ca}}, {{client}}, password = secret }
            wrong-password { {{common}}, {{ca}}, {{client}}, password = wrong }
            without-ca { {{common}}, {{client}}, password = secret }
            without-client-certificate { {{common}}, {{ca}}, password = secret }
            """);

        await harness.TickAsync(2);

        Assert.Equal(
            [
                ("valid", "ok"), ("without-ca", "unreachable"), ("without-client-certificate", "unreachable"),
                ("wrong-password", "login refused"),
            ],
            harness.Lines.Select(line => (line.Name, line.State)).OrderBy(line => line.Name, StringComparer.Ordinal));
        Assert.Equal("", harness.Lines.Single(line => line.Name == "valid").Application.Message);
        var totalKibibytes = File.ReadLines("/proc/meminfo").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
        Assert.Equal(1024 * long.Parse(totalKibibytes, CultureInfo.InvariantCulture), harness.GetValue("node_memory_MemTotal_bytes"));
        Assert.DoesNotContain(harness.Schema.Descriptors, d => d.Name.StartsWith("go_", StringComparison.Ordinal));
    }

    // RabbitMQ and each rabbitmqctl call take seconds to start, so .ci/run enables this test by setting the variable to their directory.
    [FactRequires("epmd MONITOR_TEST_RABBITMQ")]
    public async Task RabbitMq_metrics_match_rabbitmqctl()
    {
        var programs = FactRequiresAttribute.GetServerSettings("MONITOR_TEST_RABBITMQ")[0];
        var (port, nodePort, epmdPort) = (ServerProcess.GetFreePort(), ServerProcess.GetFreePort(), ServerProcess.GetFreePort());
        File.WriteAllText(_folder.File("plugins"), "[rabbitmq_prometheus].");
        File.WriteAllText(_folder.File("rabbitmq.conf"), $"""
            listeners.tcp = none
            distribution.listener.interface = 127.0.0.1
            prometheus.tcp.ip = 127.0.0.1
            prometheus.tcp.port = {port}
            collect_statistics_interval = 200

            """);
        string[] environment =
        [
            $"HOME={_folder.Path}", $"ERL_EPMD_PORT={epmdPort}", "RABBITMQ_NODENAME=test@localhost",
            $"RABBITMQ_DIST_PORT={nodePort}", $"RABBITMQ_MNESIA_BASE={_folder.Path}",
            $"RABBITMQ_LOG_BASE={_folder.Path}",
            $"RABBITMQ_CONFIG_FILE={_folder.File("rabbitmq.conf")}", $"RABBITMQ_ENABLED_PLUGINS_FILE={_folder.File("plugins")}",
        ];
        string Control(params string[] arguments) => ServerProcess.Run("env", [.. environment, $"{programs}/rabbitmqctl", .. arguments]);
        using var epmd = new ServerProcess(epmdPort, "epmd", "-address", "127.0.0.1", "-port", $"{epmdPort}");
        using var server = new ServerProcess(nodePort, "env", [.. environment, $"{programs}/rabbitmq-server"]);
        Control("await_startup");
        Control("eval", PublishScript);
        var queue = Control("list_queues", "--silent", "messages_ready", "messages_unacknowledged").Trim();
        using var harness = new ApplicationHarness($"broker {{ rabbitmq = \"http://127.0.0.1:{port}\", interval = 1s }}");
        double Get(string name, params string[] attributes) => harness.GetValue("rabbitmq." + name, attributes);

        await TickUntilAsync(harness, () => Get("messages.unacknowledged") > 0);

        Assert.Equal(("2\t1", "2\t1"), (queue, $"{Get("messages.ready")}\t{Get("messages.unacknowledged")}"));
        Assert.Equal(
            [4, 1, 0, 1], [Get("messages.published"), Get("messages.delivered"), Get("messages.redelivered"), Get("messages.dropped")]);
        Assert.Equal([1, 1, 0, 1], [Get("connections.count"), Get("channels.count"), Get("consumers.count"), Get("queues.count")]);
        Assert.InRange(Get("memory.utilization"), 0.0001, 1);
        Assert.Equal((0, 0), (Get("alarm", "memory"), Get("alarm", "disk")));
        Assert.Matches(@"^\d+\.\d+", harness.Info.Version);

        Control("set_vm_memory_high_watermark", "absolute", "1MB");
        await TickUntilAsync(harness, () => Get("alarm", "memory") > 0);

        Assert.Equal(0, Get("alarm", "disk"));
    }

    private static async Task TickUntilAsync(ApplicationHarness harness, Func<bool> condition)
    {
        var start = TimeProvider.System.GetTimestamp();
        do
        {
            await harness.TickAsync(2);
            Assert.True(TimeProvider.System.GetElapsedTime(start) < TimeSpan.FromSeconds(60), $"Timed out with status {harness.Info}");
        }
        while (harness.Info.State != ApplicationState.ApplicationOk || !condition());
    }

    /// <summary>Writes a self-signed certificate and its key to one PEM file and returns the path.</summary>
    private string WriteCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        var path = _folder.File(name + ".pem");
        File.WriteAllText(path, $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        return path;
    }
}
