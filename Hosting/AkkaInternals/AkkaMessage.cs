namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// A message for an actor, as Akka.Remote sends it, read where it lies. Field numbers are those of Akka.NET's WireFormats.proto and
/// ContainerFormats.proto.
/// </summary>
internal readonly ref struct AkkaMessage
{
    /// <summary>Longest path of a recipient without its address; no actor that a peer may write to has one half as long.</summary>
    public const int LongestPath = 256;

    /// <summary>Wraps a message whose recipient is named by an <see cref="ActorSelection"/>: from an actor on, child by child.</summary>
    private const int SelectionSerializer = 6;

    /// <summary>
    /// Stands where a number would. Akka numbers orders to actors only, and keeps what has a number until all before it has come.
    /// </summary>
    private const ulong NoNumber = ulong.MaxValue;

    private AkkaMessage(ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> to, ReadOnlySpan<byte> sender, Payload payload)
    {
        Recipient = recipient;
        To = to;
        Sender = sender;
        Serializer = payload.Serializer;
        Manifest = payload.Manifest;
        Bytes = payload.Bytes;
    }

    /// <summary>The recipient's path as written, with address; for a selection the path of the actor where it starts.</summary>
    public ReadOnlySpan<byte> Recipient { get; }

    /// <summary>
    /// The recipient's path without address and uid: <c>/user/a</c>. Empty when it is at another address, or not named plainly.
    /// </summary>
    public ReadOnlySpan<byte> To { get; }

    /// <summary>The sender's path, with address; empty when it has none.</summary>
    public ReadOnlySpan<byte> Sender { get; }

    /// <summary>Akka's number of the serializer that reads <see cref="Bytes"/>.</summary>
    public int Serializer { get; }

    /// <summary>The type of the bytes, in the form of that serializer.</summary>
    public ReadOnlySpan<byte> Manifest { get; }

    public ReadOnlySpan<byte> Bytes { get; }

    public bool Is(ReadOnlySpan<byte> manifest) => Manifest.SequenceEqual(manifest);

    /// <summary>Reads a <c>RemoteEnvelope</c>.</summary>
    /// <param name="path">Room for <see cref="LongestPath"/> bytes.</param>
    /// <exception cref="InvalidDataException">It is malformed, or in another's name.</exception>
    public static AkkaMessage Read(ReadOnlySpan<byte> envelope, Address from, Address own, Span<byte> path)
    {
        ReadOnlySpan<byte> recipient = default, sender = default, message = default;
        var number = 0UL;
        for (var fields = new FieldReader(envelope); fields.Next();)
        {
            switch (fields.Number)
            {
                case 1:
                    recipient = FieldReader.First(fields.Bytes);
                    break;
                case 2:
                    message = fields.Bytes;
                    break;
                case 4:
                    sender = FieldReader.First(fields.Bytes);
                    break;
                case 5:
                    number = fields.Fixed64;
                    break;
            }
        }

        if (recipient.IsEmpty || message.IsEmpty)
        {
            throw new InvalidDataException("a message is for nobody, or empty");
        }

        if (!sender.IsEmpty && !WireAddress.IsAt(sender, from, out _))
        {
            throw new InvalidDataException("a message in another's name");
        }

        var payload = new Payload(message);
        if (number != NoNumber && payload.Serializer != AkkaSystemMessages.SystemSerializer)
        {
            throw new InvalidDataException("a number on a message that Akka does not number");
        }

        var to = WireAddress.IsAt(recipient, own, out var rest) ? WithoutUid(rest) : default;
        if (payload.Serializer == SelectionSerializer)
        {
            to = Selected(payload.Bytes, to, path);
            payload = new Payload(FieldReader.First(payload.Bytes));
        }

        return new AkkaMessage(recipient, IsPlain(to) ? to : default, sender, payload);
    }

    /// <summary>Where a <c>SelectionEnvelope</c> leads to from an actor on; empty if not to one that it names.</summary>
    private static ReadOnlySpan<byte> Selected(ReadOnlySpan<byte> selection, ReadOnlySpan<byte> from, Span<byte> path)
    {
        const int Element = 2;
        var length = 0;
        var isPlain = !from.IsEmpty && Append(from.SequenceEqual("/"u8) ? default : from, path, ref length);
        for (var fields = new FieldReader(selection, Element); isPlain && fields.Next();)
        {
            isPlain = fields.Number != Element || (Append("/"u8, path, ref length) && Append(ChildName(fields.Bytes), path, ref length));
        }

        return isPlain ? path[..length] : default;
    }

    /// <summary>The name in a <c>Selection</c>; "/", which is none, if it is a pattern or the parent.</summary>
    private static ReadOnlySpan<byte> ChildName(ReadOnlySpan<byte> element)
    {
        const int IsName = 2;
        var type = 0;
        ReadOnlySpan<byte> name = default;
        for (var fields = new FieldReader(element); fields.Next();)
        {
            switch (fields.Number)
            {
                case 1:
                    type = fields.Integer;
                    break;
                case 2:
                    name = fields.Bytes;
                    break;
            }
        }

        return type == IsName && !name.ContainsAny("/#"u8) ? name : "/"u8;
    }

    private static bool Append(ReadOnlySpan<byte> text, Span<byte> path, ref int length)
    {
        if (!text.TryCopyTo(path[length..]))
        {
            return false;
        }

        length += text.Length;
        return true;
    }

    /// <summary>Only the last name has one.</summary>
    private static ReadOnlySpan<byte> WithoutUid(ReadOnlySpan<byte> path) =>
        path.LastIndexOfAny("/#"u8) is >= 0 and var at && path[at] == '#' ? path[..at] : path;

    /// <summary>
    /// Not if Akka would read another path than who compares texts: empty names are left out there, and ".." is the parent.
    /// </summary>
    private static bool IsPlain(ReadOnlySpan<byte> path) =>
        path.Length is > 1 and <= LongestPath && path[^1] != '/' && path.IndexOf("//"u8) < 0 && path.IndexOf("/."u8) < 0
            && !path.Contains((byte)'#');

    private readonly ref struct Payload
    {
        public Payload(ReadOnlySpan<byte> payload)
        {
            for (var fields = new FieldReader(payload); fields.Next();)
            {
                switch (fields.Number)
                {
                    case 1:
                        Bytes = fields.Bytes;
                        break;
                    case 2:
                        Serializer = fields.Integer;
                        break;
                    case 3:
                        Manifest = fields.Bytes;
                        break;
                }
            }
        }

        public ReadOnlySpan<byte> Bytes { get; }

        public int Serializer { get; }

        public ReadOnlySpan<byte> Manifest { get; }
    }
}
