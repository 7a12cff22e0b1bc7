using ClusterMonitor.Seed.Alerting.Outbound;
using ClusterMonitor.Seed.Alerting.Outputs;
using ClusterMonitor.Seed.Alerting.Outputs.Exporters;

namespace ClusterMonitor.Seed.Tests.Alerting.Outputs;

public sealed class RabbitMqOutputTests : AkkaTestKit, IDisposable
{
    private static readonly ChannelDependencies ChannelDependencies = new(TimeProvider.System, _ => null);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("rabbitmq-").FullName);
    private readonly ConcurrentQueue<string> _log = [];

    public RabbitMqOutputTests() => _folder.CreateSubdirectory(_folder.SeedDirectory);

    void IDisposable.Dispose()
    {
        TemporaryFolder.Delete(_folder.Path);
        Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Consumes_requests_from_a_broker_that_rejects_transient_queues()
    {
        await using var broker = new FakeAmqpBroker();

        await RunAsync(broker, () => broker.Events.Contains("consume") && broker.Events.Contains("publish sample.web-1"));

        Assert.Empty(_log);
    }

    [Fact]
    public async Task Logs_a_denied_queue_declaration_and_keeps_publishing_samples()
    {
        await using var broker = new FakeAmqpBroker { DeniesQueues = true };

        await RunAsync(broker, () => !_log.IsEmpty && broker.Events.Contains("publish sample.web-1"));

        Assert.Contains("clustermonitor.ask: ACCESS_REFUSED", _log.First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_test_fails_when_the_queue_declaration_is_denied()
    {
        await using var broker = new FakeAmqpBroker { DeniesQueues = true };

        var error = await Assert.ThrowsAsync<OutputException>(
            () => CreateOutput(broker.Port).TestAsync(new SecretRedactor(_ => null), CancellationToken.None));

        Assert.Contains("ACCESS_REFUSED", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_test_reports_a_connection_that_is_closed_during_the_handshake()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var test = CreateOutput(((IPEndPoint)listener.LocalEndpoint).Port).TestAsync(new SecretRedactor(_ => null), CancellationToken.None);
        using (var client = await listener.AcceptTcpClientAsync())
        {
            // Read the protocol header, because closing a socket with unread data resets the connection.
            await client.GetStream().ReadExactlyAsync(new byte[8]);
        }

        var error = await Assert.ThrowsAsync<OutputException>(() => test);
        Assert.Equal("the broker closed the connection unexpectedly", error.Message);
    }

    private static IOutput CreateOutput(int port)
    {
        var config = HoconReader.Read($"server = \"127.0.0.1:{port}\", tls = off, samples = 1s, rpc = on", "seed.conf");
        return RabbitMqOutput.FromConfig(new ReceiverConfigReader("bus", config), ChannelDependencies);
    }

    private async Task RunAsync(FakeAmqpBroker broker, Func<bool> stopCondition)
    {
        var source = new OutputStateCache();
        var schema = new MetricSchema([MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, 0)]);
        source.Tell(new NodeStatusChanged("n-1", new NodeIdentity { Name = "web-1" }, null), null);
        source.Tell(new NodeSampleReceived("n-1", 1, schema, new Sample(60_000, [1], []), new NodeSummary()), null);
        var eventSource = Sys.ActorOf(Props.Create(() => new EmptyEventSource()));
        var dependencies = new OutputDependencies(
            source,
            new OutputEventSources(eventSource, eventSource, eventSource),
            ActorRefs.Nobody,
            TestProblems.Create(),
            OutputCheckpoints.CreateStore(_folder),
            ChannelDependencies)
        {
            Logger = new TestLogger<OutputRunner>(_log.Enqueue),
        };
        using var stop = new CancellationTokenSource();
        var running = new OutputRunner(new Output("bus", CreateOutput(broker.Port)), dependencies).RunAsync(stop.Token);
        await AwaitConditionAsync(() => Task.FromResult(stopCondition()), TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        await stop.CancelAsync();
        await running;
    }

    private sealed class EmptyEventSource : ReceiveActor
    {
        public EmptyEventSource()
        {
            Receive<EventsQuery>(_ => Sender.Tell(new EventsResponse()));
            Receive<AlertsQuery>(_ => Sender.Tell(new AlertsResponse()));
        }
    }
}
