using ClusterMonitor.Messages.Metrics.Dense;

namespace ClusterMonitor.Messages;

/// <summary>
/// A field of a protobuf message, found where it lies, for messages of which only a part is wanted. (protobuf.dev, "Encoding": a tag of
/// number and kind, then the value.)
/// </summary>
/// <param name="Number">The field's number in its <c>.proto</c>.</param>
/// <param name="Kind">0: a variable-length integer, 1: eight bytes, 2: bytes with a length, 5: four bytes.</param>
/// <param name="Integer">Its value, if it is a variable-length integer.</param>
/// <param name="Value">Where its bytes are, if it has a length or a fixed size.</param>
internal readonly record struct ProtoField(int Number, int Kind, ulong Integer, Range Value)
{
    /// <summary>Reads the next field, and moves to its end.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    public static ProtoField Next(ReadOnlySpan<byte> from, ref int at)
    {
        var tag = VarInt.ReadCount(from, ref at);
        var number = (int)(tag >> 3);
        var kind = (int)(tag & 7);
        if (tag > uint.MaxValue || number == 0)
        {
            throw new InvalidDataException("a message has a field without a valid number");
        }

        var length = 0UL;
        switch (kind)
        {
            case 0:
                return new ProtoField(number, kind, VarInt.ReadCount(from, ref at), default);
            case 1:
                length = sizeof(ulong);
                break;
            case 2:
                length = VarInt.ReadCount(from, ref at);
                break;
            case 5:
                length = sizeof(uint);
                break;
            default:
                throw new InvalidDataException($"a message has a field of kind {kind}");
        }

        if (length > (ulong)(from.Length - at))
        {
            throw new InvalidDataException("a message ends within a field");
        }

        var start = at;
        at += (int)length;
        return new ProtoField(number, kind, 0, start..at);
    }
}
