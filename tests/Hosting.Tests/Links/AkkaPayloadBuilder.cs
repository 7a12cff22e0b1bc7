using Google.Protobuf;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>Builds Akka.Remote wire payloads with arbitrary field values.</summary>
internal static class AkkaPayloadBuilder
{
    /// <summary>Builds an association handshake from the specified origin.</summary>
    public static byte[] Associate(Address origin, ulong uid = 7, string protocol = "test") =>
        Message((2, Message((1, 1), (2, Message((1, EncodeAddress(origin, protocol)), (2, uid))))));

    /// <summary>Builds a message envelope.</summary>
    /// <param name="recipient">The recipient path, including its address.</param>
    /// <param name="sender">The sender path including its address, or an empty string for no sender.</param>
    /// <param name="serializerId">The Akka.NET serializer ID.</param>
    public static byte[] Tell(
        string recipient, string sender, int serializerId, string manifest, byte[] bytes, ulong sequenceNumber = ulong.MaxValue)
    {
        var content = Message((1, bytes), (2, serializerId), (3, manifest));
        var envelope = sender.Length == 0
            ? Message((1, Message((1, recipient))), (2, content), (5, sequenceNumber))
            : Message((1, Message((1, recipient))), (2, content), (4, Message((1, sender))), (5, sequenceNumber));
        return Message((1, Message((2, envelope))));
    }

    /// <summary>Encodes an address and a UID in the format used by cluster messages.</summary>
    public static byte[] UniqueAddress(Address address) => Message((1, EncodeAddress(address, address.Protocol)), (2, 7));

    /// <summary>Encodes a protobuf message.</summary>
    /// <param name="fields">
    /// Field numbers and values. Strings and byte arrays are length-delimited, <c>int</c> is a varint, and <c>ulong</c> is a fixed64.
    /// </param>
    public static byte[] Message(params (int Number, object Value)[] fields)
    {
        using var stream = new MemoryStream();
        using var output = new CodedOutputStream(stream);
        foreach (var (number, value) in fields)
        {
            switch (value)
            {
                case int integer:
                    output.WriteTag(number, WireFormat.WireType.Varint);
                    output.WriteInt32(integer);
                    break;
                case ulong integer:
                    output.WriteTag(number, WireFormat.WireType.Fixed64);
                    output.WriteFixed64(integer);
                    break;
                case string text:
                    output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                    output.WriteString(text);
                    break;
                case byte[] bytes:
                    output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                    output.WriteBytes(ByteString.CopyFrom(bytes));
                    break;
                default:
                    throw new ArgumentException($"{value.GetType()}", nameof(fields));
            }
        }

        output.Flush();
        return stream.ToArray();
    }

    private static byte[] EncodeAddress(Address address, string protocol) =>
        Message((1, address.System), (2, address.Host), (3, address.Port!.Value), (4, protocol));
}
