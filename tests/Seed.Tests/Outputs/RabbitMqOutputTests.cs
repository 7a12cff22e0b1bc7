using ClusterMonitor.Seed.Outputs;
using ClusterMonitor.Seed.Outputs.Kinds;

namespace ClusterMonitor.Seed.Tests.Outputs;

public sealed class RabbitMqOutputTests : TestKit, IDisposable
{
    private static readonly ChannelDependencies s_channels = new(TimeProvider.System, _ => null);

    private readonly DataFolder _folder = new(Directory.CreateTempSubdirectory("rabbitmq-").FullName);
    private readonly ConcurrentQueue<string> _log = [];

    public RabbitMqOutputTests() => _folder.Create(_folder.Seed);

    void IDisposable.Dispose()
    {
        Directory.Delete(_folder.Path, recursive: true);
        Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Questions_are_consumed_from_a_broker_that_refuses_transient_queues()
    {
        await using var broker = new AmqpDouble();

        await RunAsync(broker, () => broker.Events.Contains("consume") && broker.Events.Contains("publish sample.web-1"));

        Assert.Empty(_log);
    }

    [Fact]
    public async Task A_refused_queue_is_reported_and_does_not_stop_samples()
    {
        await using var broker = new AmqpDouble { DeniesQueues = true };

        await RunAsync(broker, () => !_log.IsEmpty && broker.Events.Contains("publish sample.web-1"));

        Assert.Contains("clustermonitor.ask: ACCESS_REFUSED", _log.First(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Testing_the_output_fails_when_the_queue_is_refused()
    {
        await using var broker = new AmqpDouble { DeniesQueues = true };

        var error = await Assert.ThrowsAsync<OutputException>(() => Read(broker).TryAsync(new SecretRedactor(_ => null), CancellationToken.None));

        Assert.Contains("ACCESS_REFUSED", error.Message, StringComparison.Ordinal);
    }

    private static IOutput Read(AmqpDouble broker)
    {
        var block = HoconReader.Read($"server = \"127.0.0.1:{broker.Port}\", tls = off, samples = 1s, questions = on", "seed.conf");
        return RabbitMqOutput.Read(new ReceiverFields("bus", block), s_channels);
    }

    private async Task RunAsync(AmqpDouble broker, Func<bool> until)
    {
        var source = new OutputSource();
        var schema = new MetricSchema([MetricDescriptor.Of("system.uptime", "s", MetricKind.Gauge, 0)]);
        source.Tell(new NodeStatusChanged("n-1", new NodeIdentity { Name = "web-1" }, null), null);
        source.Tell(new NodeSampled("n-1", 1, schema, new Sample(60_000, [1], []), new NodeVitals()), null);
        var ledger = Sys.ActorOf(Props.Create(() => new EmptyLedger()));
        var needs = new OutputDependencies(
            source, new OutputEventSources(ledger, ledger, ledger), ActorRefs.Nobody, ActorRefs.Nobody, OutputCheckpoints.In(_folder), s_channels)
        {
            Log = (_, text) => _log.Enqueue(text),
        };
        using var stop = new CancellationTokenSource();
        var running = new OutputRunner(new Output("bus", Read(broker)), needs).RunAsync(stop.Token);
        await AwaitConditionAsync(() => Task.FromResult(until()), TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(20));
        await stop.CancelAsync();
        await running;
    }

    private sealed class EmptyLedger : ReceiveActor
    {
        public EmptyLedger()
        {
            Receive<EventsQuery>(_ => Sender.Tell(new EventsAnswer()));
            Receive<AlertsQuery>(_ => Sender.Tell(new AlertsAnswer()));
        }
    }
}
