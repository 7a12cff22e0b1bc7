using System.Threading.Channels;
using ClusterMonitor.Hosting.AkkaInternals;
using ClusterMonitor.Messages;
using Google.Protobuf;
using static ClusterMonitor.Hosting.Tests.Links.AkkaPayloadBuilder;

namespace ClusterMonitor.Hosting.Tests.Links;

public sealed class DirectDispatcherTests : IDisposable
{
    private static readonly Address Agent = AkkaTrafficFixture.GetAddress(AkkaTrafficFixture.Agent);

    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)ActorSystem.Create(
        "direct",
        ActorSystemFactory.CreateSetup("""
            akka { loglevel = OFF, stdout-loglevel = OFF, log-serializer-override-on-start = off, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            """));
    private readonly Channel<string> _received = Channel.CreateUnbounded<string>();
    private readonly InboundMessageFilter _filter;
    private AccessDenied? _denial;

    public DirectDispatcherTests() => _filter = new InboundMessageFilter(
        new PeerIdentity("agent", PeerRoles.Agent, "id-1", "01", null), Agent, Local, _system.Serialization, (_, _, _) => _denial)
    {
        Dispatcher = new DirectDispatcher(_system.Provider),
    };

    private Address Local => _system.Provider.DefaultAddress;

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public async Task Delivers_only_allowed_messages_and_follows_a_change_of_recipient()
    {
        var (first, second) = (StartRecipient("a"), StartRecipient("b"));

        Assert.True(Send(first, 1).IsDelivered);
        Assert.Equal("a 1", await ReceiveAsync());
        Assert.True(Send(second, 2).IsDelivered);
        Assert.Equal("b 2", await ReceiveAsync());
        _denial = new AccessDenied("denied", null);
        Assert.False(Send(second, 3).IsAllowed);
        _denial = null;
        var withoutUid = second[..second.IndexOf('#', StringComparison.Ordinal)];
        Assert.Equal(default, Send(withoutUid, 4));
        Assert.True(Send(withoutUid + "#1", 5).IsDelivered);
        Assert.True(Send(second, 6).IsDelivered);
        Assert.Equal("b 6", await ReceiveAsync());
    }

    [Fact]
    public void Extracts_the_acknowledgment_that_accompanies_a_message()
    {
        var acknowledgment = Message((1, 42UL));
        var envelope = Message((1, Message((1, "recipient"))));

        Assert.Null(AkkaPayloadParser.ExtractAcknowledgment(Message((1, Message((2, envelope))))));
        var extracted = AkkaPayloadParser.ExtractAcknowledgment(Message((1, Message((1, acknowledgment), (2, envelope)))))!.ToByteArray();

        Assert.Equal(Message((1, Message((1, acknowledgment)))), extracted);
        Assert.Equal("ack", DecodedAkkaPayload.Decode(extracted).Kind);
    }

    private string StartRecipient(string name)
    {
        var writer = _received.Writer;
        return _system.ActorOf(Props.Create(() => new Recipient(writer)), name).Path.ToSerializationFormatWithAddress(Local);
    }

    private FilterResult Send(string recipient, long timeMs) => _filter.Inspect(Tell(
        recipient,
        "",
        MonitorSerializer.SerializerIdentifier,
        MonitorSerializer.ManifestOf(typeof(LiveSample)),
        new LiveSample { TimeMs = timeMs }.ToByteArray()));

    private Task<string> ReceiveAsync() => _received.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));

    private sealed class Recipient : ReceiveActor
    {
        public Recipient(ChannelWriter<string> writer) =>
            Receive<LiveSample>(sample => writer.TryWrite($"{Self.Path.Name} {sample.TimeMs}"));
    }
}
