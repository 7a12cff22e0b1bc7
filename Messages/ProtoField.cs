using ClusterMonitor.Messages.Metrics.Dense;

namespace ClusterMonitor.Messages;

/// <summary>
/// A protobuf field that is located in place, so that part of a message can be read without parsing all of it. See "Encoding" at
/// protobuf.dev.
/// </summary>
/// <param name="Number">The field number in the <c>.proto</c> file.</param>
/// <param name="WireType">The wire type: 0 for varint, 1 for 64-bit, 2 for length-delimited or 5 for 32-bit.</param>
/// <param name="Integer">The value of a varint field.</param>
/// <param name="Value">The byte range of a length-delimited or fixed-size field.</param>
internal readonly record struct ProtoField(int Number, int WireType, ulong Integer, Range Value)
{
    /// <summary>Reads the next field and advances the offset past it.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    public static ProtoField ReadNext(ReadOnlySpan<byte> buffer, ref int offset)
    {
        var tag = VarInt.ReadUnsigned(buffer, ref offset);
        var number = (int)(tag >> 3);
        var wireType = (int)(tag & 7);
        if (tag > uint.MaxValue || number == 0)
        {
            throw new InvalidDataException("invalid field number in message");
        }

        var length = 0UL;
        switch (wireType)
        {
            case 0:
                return new ProtoField(number, wireType, VarInt.ReadUnsigned(buffer, ref offset), default);
            case 1:
                length = sizeof(ulong);
                break;
            case 2:
                length = VarInt.ReadUnsigned(buffer, ref offset);
                break;
            case 5:
                length = sizeof(uint);
                break;
            default:
                throw new InvalidDataException($"unsupported wire type {wireType} in message");
        }

        if (length > (ulong)(buffer.Length - offset))
        {
            throw new InvalidDataException("truncated field in message");
        }

        var start = offset;
        offset += (int)length;
        return new ProtoField(number, wireType, 0, start..offset);
    }
}
