namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// Parses the <c>AkkaProtocolMessage</c> that Akka.Remote passes to a transport. The payload is either a control message or an actor
/// message. See WireFormats.proto in Akka.NET.
/// </summary>
internal static class AkkaPayloadParser
{
    private const int AssociateCommand = 1;

    /// <summary>The highest valid command type. Values 2 to 5 are the heartbeat command and the three disassociate commands.</summary>
    private const int MaxCommandType = 5;

    /// <summary>
    /// Returns the enclosed <c>RemoteEnvelope</c>, or an empty span if the payload is a control message or only an acknowledgment.
    /// </summary>
    /// <param name="remoteAddress">The address that a handshake must originate from.</param>
    /// <exception cref="InvalidDataException">The payload is malformed, or the handshake origin does not match the peer.</exception>
    public static ReadOnlySpan<byte> ExtractEnvelope(ReadOnlySpan<byte> payload, Address remoteAddress)
    {
        ReadOnlySpan<byte> container = default, controlMessage = default;
        for (var fields = new StrictProtobufReader(payload); fields.MoveNext();)
        {
            switch (fields.FieldNumber)
            {
                case 1:
                    container = fields.Bytes;
                    break;
                case 2:
                    controlMessage = fields.Bytes;
                    break;
            }
        }

        if (container.IsEmpty == controlMessage.IsEmpty)
        {
            throw new InvalidDataException("payload must contain either an actor message or a control message");
        }

        if (container.IsEmpty)
        {
            ValidateControlMessage(controlMessage, remoteAddress);
            return default;
        }

        ReadOnlySpan<byte> envelope = default;
        for (var fields = new StrictProtobufReader(container); fields.MoveNext();)
        {
            if (fields.FieldNumber == 2)
            {
                envelope = fields.Bytes;
            }
        }

        return envelope;
    }

    private static void ValidateControlMessage(ReadOnlySpan<byte> controlMessage, Address remoteAddress)
    {
        var command = 0;
        ReadOnlySpan<byte> handshake = default;
        for (var fields = new StrictProtobufReader(controlMessage); fields.MoveNext();)
        {
            switch (fields.FieldNumber)
            {
                case 1:
                    command = fields.Int32Value;
                    break;
                case 2:
                    handshake = fields.Bytes;
                    break;
            }
        }

        if (command is < AssociateCommand or > MaxCommandType)
        {
            throw new InvalidDataException("unknown Akka control message");
        }

        if (command == AssociateCommand
            && !WireAddressMatcher.MatchesHandshakeOrigin(StrictProtobufReader.ReadFirstField(handshake), remoteAddress))
        {
            throw new InvalidDataException("handshake origin does not match the peer address");
        }
    }
}
