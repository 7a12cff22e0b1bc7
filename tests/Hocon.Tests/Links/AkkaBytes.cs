using Google.Protobuf;

namespace Hocon.Tests.Links;

/// <summary>Makes payloads as Akka.Remote does, with what a peer would like to have in them.</summary>
internal static class AkkaBytes
{
    /// <summary>A handshake that comes from there.</summary>
    public static byte[] Associate(Address origin, ulong uid = 7, string protocol = "test") =>
        Message((2, Message((1, 1), (2, Message((1, AddressOf(origin, protocol)), (2, uid))))));

    /// <summary>A message from one actor to another.</summary>
    /// <param name="recipient">Path with address.</param>
    /// <param name="sender">The same; empty: none.</param>
    /// <param name="serializer">Akka's number of who reads it.</param>
    public static byte[] Tell(string recipient, string sender, int serializer, string manifest, byte[] bytes, ulong number = ulong.MaxValue)
    {
        var content = Message((1, bytes), (2, serializer), (3, manifest));
        var envelope = sender.Length == 0
            ? Message((1, Message((1, recipient))), (2, content), (5, number))
            : Message((1, Message((1, recipient))), (2, content), (4, Message((1, sender))), (5, number));
        return Message((1, Message((2, envelope))));
    }

    /// <summary>An address and a uid, as the cluster's messages have it.</summary>
    public static byte[] Member(Address address) => Message((1, AddressOf(address, address.Protocol)), (2, 7));

    /// <summary>A protobuf message.</summary>
    /// <param name="fields">Numbers and values: text or bytes, int for variable length, ulong for eight bytes.</param>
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

    private static byte[] AddressOf(Address address, string protocol) =>
        Message((1, address.System), (2, address.Host), (3, address.Port!.Value), (4, protocol));
}
