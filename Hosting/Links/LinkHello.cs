namespace ClusterMonitor.Hosting.Links;

/// <summary>The first frame in each direction, which identifies the sender.</summary>
/// <param name="SenderAddress">The host and port of the sender's actor system.</param>
/// <param name="TargetAddress">The address that was dialed, for logging. In the response, this is the dialer's address.</param>
internal sealed record LinkHello(string SenderAddress, string TargetAddress)
{
    /// <summary>The frame size limit in bytes that applies until the peer's hello has been received.</summary>
    public const int MaxFrameSize = 4096;

    private const byte ProtocolVersion = 1;

    public byte[] ToFrame() => LinkFrame.CreateWithStrings(FrameKind.Hello, [ProtocolVersion], SenderAddress, TargetAddress);

    /// <summary>Parses the body of a hello frame. Trailing fields added by later versions are ignored.</summary>
    public static LinkHello Read(ReadOnlyMemory<byte> body)
    {
        if (body.IsEmpty || body.Span[0] != ProtocolVersion)
        {
            throw new InvalidDataException(
                $"unsupported protocol version {(body.IsEmpty ? 0 : body.Span[0])} (expected {ProtocolVersion}); install the same "
                    + "version on both hosts");
        }

        var fields = LinkFrame.ReadStrings(body[1..], 2);
        return new LinkHello(fields[0], fields[1]);
    }
}
