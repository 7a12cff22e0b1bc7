namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// Reads and writes protobuf-style varints. Each byte holds seven bits, least significant group first, and a continuation bit.
/// </summary>
public static class VarInt
{
    public const int MaxBytes = 10;

    /// <summary>Returns the number of bytes written.</summary>
    public static int WriteSigned(Span<byte> destination, long value) => WriteUnsigned(destination, ZigZag.Encode(value));

    public static ulong ReadUnsigned(ReadOnlySpan<byte> source, ref int offset)
    {
        var value = 0UL;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (offset >= source.Length)
            {
                throw new InvalidDataException("unexpected end of data while reading a varint");
            }

            var current = source[offset++];
            value |= (ulong)(current & 0x7F) << shift;
            if (current < 0x80)
            {
                return value;
            }
        }

        throw new InvalidDataException("varint exceeds 64 bits");
    }

    public static long ReadSigned(ReadOnlySpan<byte> source, ref int offset) => ZigZag.Decode(ReadUnsigned(source, ref offset));

    /// <summary>Reads an unsigned varint and validates that it does not exceed <paramref name="max"/>.</summary>
    public static int ReadUnsigned(ReadOnlySpan<byte> source, ref int offset, int max, string fieldName)
    {
        var count = ReadUnsigned(source, ref offset);
        return count <= (ulong)max
            ? (int)count
            : throw new InvalidDataException($"invalid {fieldName} in dense block: {count} exceeds the maximum of {max}");
    }

    internal static void WriteUnsigned(ByteBuffer output, ulong value)
    {
        Span<byte> bytes = stackalloc byte[MaxBytes];
        output.Add(bytes[..WriteUnsigned(bytes, value)]);
    }

    internal static void WriteSigned(ByteBuffer output, long value) => WriteUnsigned(output, ZigZag.Encode(value));

    private static int WriteUnsigned(Span<byte> destination, ulong value)
    {
        var length = 0;
        for (; value >= 0x80; value >>= 7)
        {
            destination[length++] = (byte)(value | 0x80);
        }

        destination[length++] = (byte)value;
        return length;
    }
}
