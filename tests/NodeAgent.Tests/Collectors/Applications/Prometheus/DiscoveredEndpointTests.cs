using ClusterMonitor.NodeAgent.Collectors.Applications;
using ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;
using ClusterMonitor.NodeAgent.Tests.Checks;

namespace ClusterMonitor.NodeAgent.Tests.Collectors.Applications.Prometheus;

public sealed class DiscoveredEndpointTests
{
    private const string RabbitMqMetrics = """
        rabbitmq_build_info{rabbitmq_version="4.1.0"} 1
        rabbitmq_queue_messages_ready{queue="a"} 2
        rabbitmq_queue_messages_ready{queue="b"} 3
        """;

    [Theory]
    [InlineData("redis_exporter", true)]
    [InlineData("prometheus-postgres-exporter", true)]
    [InlineData("node_exporter", false)]
    [InlineData("prometheus-node-exporter", false)]
    [InlineData("prometheus", false)]
    public void Exporters_are_recognized_by_name(string program, bool expected) =>
        Assert.Equal(expected, PrometheusReader.Type.MatchesProgram(program));

    [Theory]
    [InlineData("statsd_exporter", "", "http://127.0.0.1:9102/metrics")]
    [InlineData("statsd_exporter --web.listen-address=[::]:9125", "", "http://127.0.0.1:9125/metrics")]
    [InlineData("x_exporter -web.listen-address :9125 -web.telemetry-path /stats", "", "http://127.0.0.1:9125/stats")]
    [InlineData("java", "port=9125 path=/actuator/prometheus?x=1 scheme=https", "https://127.0.0.1:9125/actuator/prometheus?x=1")]
    [InlineData("java", "port=9102 path=@example.invalid", "http://127.0.0.1:9102/@example.invalid")]
    public void Url_comes_from_labels_and_flags(string commandLine, string labels, string url) =>
        Assert.Equal(url, EndpointLocator.GetUrl(CreateTarget(PrometheusReader.Type, commandLine, labels, 9102, 9125)).ToString());

    [Theory]
    [InlineData("scrape=true", "the container listens on multiple ports; set the prometheus.io/port label")]
    [InlineData("port=http", "the label prometheus.io/port must be a port number")]
    [InlineData("port=80", "the container has no reachable listener on port 80 (label prometheus.io/port)")]
    [InlineData("scheme=ftp", "the label prometheus.io/scheme must be http or https")]
    [InlineData("scrape=false", "scraping is disabled by the label prometheus.io/scrape")]
    public void Unusable_labels_are_reported(string labels, string message)
    {
        var target = CreateTarget(PrometheusReader.Type, "java", labels, 9102, 9125);

        Assert.Equal(message, Assert.Throws<ApplicationStatusException>(() => EndpointLocator.GetUrl(target)).Message);
    }

    [Theory]
    [InlineData("", false, ApplicationState.ApplicationNeedsSetup)]
    [InlineData("", true, ApplicationState.ApplicationInvalidResponse)]
    [InlineData("scrape=true", false, ApplicationState.ApplicationInvalidResponse)]
    public async Task Process_matched_by_name_is_down_only_after_it_has_served_metrics(string labels, bool isUp, ApplicationState state)
    {
        await using var server = LoopbackServer.RespondWith(_ => isUp ? "HTTP/1.1 200 OK\r\n\r\na 1" : "HTTP/1.1 404 Not Found\r\n\r\n");
        using var poller = CreatePoller(CreateTarget(PrometheusReader.Type, "pdf-exporter", labels, server.Port));
        await poller.PollAsync(CancellationToken.None);
        isUp = false;

        Assert.Equal(state, (await poller.PollAsync(CancellationToken.None)).Status.State);
    }

    [Theory]
    [InlineData("beam.smp -noshell -s rabbit boot -boot start_sasl", true)]
    [InlineData("beam.smp -s elixir start_cli -extra rabbitmqctl status", false)]
    public void RabbitMq_is_told_apart_from_other_Erlang_programs(string commandLine, bool expected) =>
        Assert.Equal(expected, RabbitMqReader.Type.MatchesCommandLine([.. commandLine.Split(' ')]));

    [Fact]
    public async Task RabbitMq_plugin_is_found_on_any_port_and_series_are_summed()
    {
        await using var other = LoopbackServer.RespondWith(_ => "AMQP\0\0\t\u0001");
        await using var plugin = LoopbackServer.RespondWith(_ => "HTTP/1.1 200 OK\r\n\r\n" + RabbitMqMetrics);
        using var poller = CreatePoller(CreateTarget(RabbitMqReader.Type, "beam.smp", "", other.Port, plugin.Port));

        var result = await poller.PollAsync(CancellationToken.None);

        Assert.Equal(("4.1.0", plugin.Url + "metrics"), (result.Version, result.Address));
        Assert.Equal(5, result.Values.Single(v => v.Metric.Name == "rabbitmq.messages.ready").Value);
    }

    [Fact]
    [LinuxOnly]
    public async Task RabbitMq_without_the_plugin_needs_setup_and_only_its_AMQP_port_is_probed_repeatedly()
    {
        await using var amqp = LoopbackServer.RespondWith(_ => "");
        await using var unknown = LoopbackServer.RespondWith(_ => "HTTP/1.1 404 Not Found\r\n\r\n");
        var target = CreateTarget(RabbitMqReader.Type, "beam.smp", "", amqp.Port, unknown.Port);
        using var poller = CreatePoller(target with { Addresses = [target.Addresses[0] with { ListenPort = 5672 }, target.Addresses[1]] });
        await poller.PollAsync(CancellationToken.None);

        var status = (await poller.PollAsync(CancellationToken.None)).Status;

        Assert.Equal((ApplicationState.ApplicationNeedsSetup, "rabbitmq-plugins enable rabbitmq_prometheus"), (status.State, status.Setup));
        Assert.Equal((2, 1), (amqp.ConnectionCount, unknown.ConnectionCount));
        Assert.True(status.HasResponded);
    }

    [Fact]
    public async Task RabbitMq_without_the_plugin_times_out_if_it_hangs()
    {
        await using var amqp = new LoopbackServer((_, token) => new TaskCompletionSource().Task.WaitAsync(token));
        var target = CreateTarget(RabbitMqReader.Type, "beam.smp", "", amqp.Port);
        using var poller = CreatePoller(
            target with { Addresses = [target.Addresses[0] with { ListenPort = 5672 }], Timeout = TimeSpan.FromMilliseconds(100) });

        Assert.Equal(ApplicationState.ApplicationTimedOut, (await poller.PollAsync(CancellationToken.None)).Status.State);
    }

    [Fact]
    public async Task RabbitMq_type_rejects_the_metrics_of_another_application()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "queue 3\n");
        using var harness = new ApplicationHarness($"broker {{ rabbitmq = \"{server.Url}\" }}");

        await harness.TickAsync(2);

        Assert.Equal("the response contains no RabbitMQ metrics; the plugin's default port is 15692", harness.Info.Message);
    }

    private static ApplicationPoller CreatePoller(ApplicationTarget target) => new(
        target,
        new ApplicationContext("/nonexistent", new ManualTimeProvider(DateTimeOffset.UnixEpoch), new TrustedRootStore(), _ => null));

    private static ApplicationTarget CreateTarget(ApplicationType type, string commandLine, string labels, params int[] ports) =>
        new("app", type, [.. ports.Select(port => new ApplicationAddress("127.0.0.1", port))])
        {
            Process = new DiscoveredProcess(1, commandLine.Split(' ')[0], 0, [.. commandLine.Split(' ')])
            {
                Labels = labels.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Select(label => label.Split('=', 2))
                    .ToDictionary(parts => "prometheus.io/" + parts[0], parts => parts[1]),
            },
        };
}
