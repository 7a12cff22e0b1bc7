namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// A zero-copy view of an Akka.Remote actor message. Field numbers are taken from Akka.NET's WireFormats.proto and ContainerFormats.proto.
/// </summary>
internal readonly ref struct AkkaMessage
{
    /// <summary>
    /// The maximum length of a recipient path, excluding the address. This is more than twice the length of any path that peers are allowed
    /// to send to.
    /// </summary>
    public const int MaxPathLength = 256;

    /// <summary>The ID of the serializer that wraps messages sent through an <see cref="ActorSelection"/>.</summary>
    private const int SelectionSerializerId = 6;

    /// <summary>
    /// Marks a message without a sequence number. Akka sequences only system messages, and buffers each one until all earlier ones have
    /// arrived.
    /// </summary>
    private const ulong NoSequenceNumber = ulong.MaxValue;

    private AkkaMessage(ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> localPath, ReadOnlySpan<byte> sender, Payload payload)
    {
        Recipient = recipient;
        LocalPath = localPath;
        Sender = sender;
        SerializerId = payload.SerializerId;
        Manifest = payload.Manifest;
        Bytes = payload.Bytes;
    }

    /// <summary>Gets the full recipient path, including the address. For a selection, this is the path of the anchor actor.</summary>
    public ReadOnlySpan<byte> Recipient { get; }

    /// <summary>
    /// Gets the recipient path without the address and UID, such as <c>/user/a</c>. Empty if the recipient is not local or the path is not
    /// canonical.
    /// </summary>
    public ReadOnlySpan<byte> LocalPath { get; }

    /// <summary>Gets the full sender path, or an empty span if there is no sender.</summary>
    public ReadOnlySpan<byte> Sender { get; }

    /// <summary>Gets the ID of the Akka serializer for <see cref="Bytes"/>.</summary>
    public int SerializerId { get; }

    /// <summary>Gets the serializer-specific manifest that identifies the message type.</summary>
    public ReadOnlySpan<byte> Manifest { get; }

    public ReadOnlySpan<byte> Bytes { get; }

    public bool HasManifest(ReadOnlySpan<byte> manifest) => Manifest.SequenceEqual(manifest);

    /// <summary>Parses a <c>RemoteEnvelope</c>.</summary>
    /// <param name="path">A buffer of at least <see cref="MaxPathLength"/> bytes.</param>
    /// <exception cref="InvalidDataException">The envelope is malformed, or the sender does not match the peer.</exception>
    public static AkkaMessage Read(ReadOnlySpan<byte> envelope, Address remoteAddress, Address localAddress, Span<byte> path)
    {
        ReadOnlySpan<byte> recipient = default, sender = default, message = default;
        var sequenceNumber = 0UL;
        for (var fields = new StrictProtobufReader(envelope); fields.MoveNext();)
        {
            switch (fields.FieldNumber)
            {
                case 1:
                    recipient = StrictProtobufReader.ReadFirstField(fields.Bytes);
                    break;
                case 2:
                    message = fields.Bytes;
                    break;
                case 4:
                    sender = StrictProtobufReader.ReadFirstField(fields.Bytes);
                    break;
                case 5:
                    sequenceNumber = fields.Fixed64Value;
                    break;
            }
        }

        if (recipient.IsEmpty || message.IsEmpty)
        {
            throw new InvalidDataException("message has no recipient or no payload");
        }

        if (!sender.IsEmpty && !WireAddressMatcher.StartsWithAddress(sender, remoteAddress, out _))
        {
            throw new InvalidDataException("message sender does not match the peer address");
        }

        var payload = new Payload(message);
        if (sequenceNumber != NoSequenceNumber && payload.SerializerId != AkkaMessageAllowlist.SystemSerializerId)
        {
            throw new InvalidDataException("unexpected sequence number on a non-system message");
        }

        var localPath = WireAddressMatcher.StartsWithAddress(recipient, localAddress, out var rest) ? TrimUid(rest) : default;
        if (payload.SerializerId == SelectionSerializerId)
        {
            localPath = ResolveSelection(payload.Bytes, localPath, path);
            payload = new Payload(StrictProtobufReader.ReadFirstField(payload.Bytes));
        }

        return new AkkaMessage(recipient, IsCanonical(localPath) ? localPath : default, sender, payload);
    }

    /// <summary>
    /// Resolves a <c>SelectionEnvelope</c> relative to its anchor. Returns an empty span if the selection does not identify a single actor
    /// by name.
    /// </summary>
    private static ReadOnlySpan<byte> ResolveSelection(ReadOnlySpan<byte> selection, ReadOnlySpan<byte> anchor, Span<byte> path)
    {
        const int ElementField = 2;
        var length = 0;
        var isCanonical = !anchor.IsEmpty && TryAppend(anchor.SequenceEqual("/"u8) ? default : anchor, path, ref length);
        for (var fields = new StrictProtobufReader(selection, ElementField); isCanonical && fields.MoveNext();)
        {
            isCanonical = fields.FieldNumber != ElementField
                || (TryAppend("/"u8, path, ref length) && TryAppend(GetChildName(fields.Bytes), path, ref length));
        }

        return isCanonical ? path[..length] : default;
    }

    /// <summary>Returns the child name in a <c>Selection</c>, or the invalid name "/" for a pattern or parent selection.</summary>
    private static ReadOnlySpan<byte> GetChildName(ReadOnlySpan<byte> element)
    {
        const int ChildNameType = 2;
        var type = 0;
        ReadOnlySpan<byte> name = default;
        for (var fields = new StrictProtobufReader(element); fields.MoveNext();)
        {
            switch (fields.FieldNumber)
            {
                case 1:
                    type = fields.Int32Value;
                    break;
                case 2:
                    name = fields.Bytes;
                    break;
            }
        }

        return type == ChildNameType && !name.ContainsAny("/#"u8) ? name : "/"u8;
    }

    private static bool TryAppend(ReadOnlySpan<byte> text, Span<byte> path, ref int length)
    {
        if (!text.TryCopyTo(path[length..]))
        {
            return false;
        }

        length += text.Length;
        return true;
    }

    /// <summary>Removes the <c>#uid</c> suffix, which is valid only on the last path segment.</summary>
    private static ReadOnlySpan<byte> TrimUid(ReadOnlySpan<byte> path) =>
        path.LastIndexOfAny("/#"u8) is >= 0 and var index && path[index] == '#' ? path[..index] : path;

    /// <summary>
    /// Rejects paths that cannot be safely compared as strings. When Akka resolves a path, it skips empty segments and treats ".." as the
    /// parent.
    /// </summary>
    private static bool IsCanonical(ReadOnlySpan<byte> path) =>
        path.Length is > 1 and <= MaxPathLength && path[^1] != '/' && path.IndexOf("//"u8) < 0 && path.IndexOf("/."u8) < 0
            && !path.Contains((byte)'#');

    private readonly ref struct Payload
    {
        public Payload(ReadOnlySpan<byte> payload)
        {
            for (var fields = new StrictProtobufReader(payload); fields.MoveNext();)
            {
                switch (fields.FieldNumber)
                {
                    case 1:
                        Bytes = fields.Bytes;
                        break;
                    case 2:
                        SerializerId = fields.Int32Value;
                        break;
                    case 3:
                        Manifest = fields.Bytes;
                        break;
                }
            }
        }

        public ReadOnlySpan<byte> Bytes { get; }

        public int SerializerId { get; }

        public ReadOnlySpan<byte> Manifest { get; }
    }
}
