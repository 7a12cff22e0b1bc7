using Akka.Actor;
using ClusterMonitor.Hosting.Links;
using Google.Protobuf;

namespace ClusterMonitor.Load.Light;

/// <summary>Speaks the Akka.Remote protocol on one channel of a link.</summary>
/// <param name="self">The address and UID of the agent's imitated actor system.</param>
/// <param name="gate">The agent's lock, which is held during every callback.</param>
internal sealed class LightAssociation(Link link, WireMember self, Lock gate) : IChannelEndpoint
{
    private const int SelectionSerializerId = 6;
    private const int ChildName = 2;
    private const ulong NoSequence = ulong.MaxValue;

    private readonly string _root = FormatRoot(self.Address);
    private int _channel;
    private bool _isOutbound;

    public Action OnAssociated { get; init; } = () => { };

    /// <summary>Gets the callback that receives each message with the path of its sender.</summary>
    public required Action<LightAssociation, WirePayload, string> OnMessage { get; init; }

    public bool IsAssociated { get; private set; }

    public bool IsClosed { get; private set; }

    public static string FormatRoot(WireAddress address) => $"{LinkAddress.Protocol}://{address.System}@{address.Host}:{address.Port}";

    public static WirePayload CreatePayload(int serializerId, string manifest, IMessage? message = null) =>
        new() { Serializer = serializerId, Manifest = manifest, Message = message?.ToByteString() ?? ByteString.Empty };

    public void Open(Address system)
    {
        _isOutbound = true;
        _channel = link.OpenChannel(this, LinkAddress.From(system).ToString(), $"{self.Address.Host}:{self.Address.Port}");
    }

    public void Accept(int channel)
    {
        _channel = channel;
        link.AcceptChannel(channel, this);
        link.Send(FrameKind.Accept, channel, default);
    }

    /// <param name="senderPath">The path of the sender within the agent, such as <c>/user/agent</c>.</param>
    /// <param name="sequence">The sequence number of a system message.</param>
    public void Tell(string recipient, string senderPath, WirePayload message, ulong sequence = NoSequence)
    {
        var envelope = new WireEnvelope
        {
            Recipient = new WireActor { Path = recipient },
            Sender = new WireActor { Path = _root + senderPath },
            Message = message,
            Sequence = sequence,
        };
        Send(new WirePdu { Payload = new WireContainer { Envelope = envelope } });
    }

    /// <summary>Sends a message through an actor selection.</summary>
    public void Select(Address system, string path, string senderPath, WirePayload message)
    {
        var selection = new WireSelection { Payload = message };
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            selection.Elements.Add(new WireSelection.Types.Element { Kind = ChildName, Name = name });
        }

        Tell($"{system}/", senderPath, CreatePayload(SelectionSerializerId, "", selection));
    }

    /// <inheritdoc/>
    public void HandleFrame(FrameKind kind, ReadOnlyMemory<byte> content)
    {
        lock (gate)
        {
            switch (kind)
            {
                case FrameKind.Accept:
                    SendHandshake();
                    break;
                case FrameKind.Data:
                    HandlePdu(WirePdu.Parser.ParseFrom(content.Span));
                    break;
                default:
                    IsClosed = true;
                    break;
            }
        }
    }

    private void HandlePdu(WirePdu pdu)
    {
        if (pdu.Control is { } control)
        {
            HandleControl(control);
            return;
        }

        if (pdu.Payload?.Envelope is not { } envelope)
        {
            return;
        }

        if (envelope.Sequence != NoSequence)
        {
            Send(new WirePdu { Payload = new WireContainer { Ack = new WireAck { Cumulative = envelope.Sequence } } });
        }

        var message = envelope.Message.Serializer == SelectionSerializerId
            ? WireSelection.Parser.ParseFrom(envelope.Message.Message).Payload
            : envelope.Message;
        OnMessage(this, message, envelope.Sender?.Path ?? "");
    }

    private void HandleControl(WireControl control)
    {
        switch (control.Command)
        {
            case WireControl.Types.Command.Associate:
                if (!_isOutbound)
                {
                    SendHandshake();
                }

                IsAssociated = true;
                OnAssociated();
                break;
            case WireControl.Types.Command.Heartbeat:
                Send(new WirePdu { Control = control });
                break;
            default:
                IsClosed = true;
                break;
        }
    }

    private void SendHandshake()
    {
        var origin = new WireAddress(self.Address) { Protocol = LinkTransport.Scheme };
        var handshake = new WireHandshake { Origin = origin, Uid = self.Uid };
        Send(new WirePdu { Control = new WireControl { Command = WireControl.Types.Command.Associate, Handshake = handshake } });
    }

    private void Send(WirePdu pdu) => link.Send(FrameKind.Data, _channel, pdu.ToByteArray());
}
