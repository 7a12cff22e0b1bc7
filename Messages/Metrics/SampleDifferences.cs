using ClusterMonitor.Messages.Metrics.Dense;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// Delta-encodes the values of a sample against the previous sample. The output matches protobuf's packed <c>sint64</c> encoding, but
/// avoids the protobuf library's delegate call per value. This type is not thread-safe.
/// </summary>
public sealed class SampleDifferences
{
    private readonly ByteBuffer _buffer = new();

    /// <summary>Encodes the differences between two samples.</summary>
    /// <param name="before">The previous values, or an empty span to encode relative to zero.</param>
    public ByteString Write(ReadOnlySpan<long> values, ReadOnlySpan<long> before)
    {
        _buffer.Clear();
        for (var i = 0; i < values.Length; i++)
        {
            VarInt.WriteSigned(_buffer, unchecked(values[i] - (before.IsEmpty ? 0 : before[i])));
        }

        return ByteString.CopyFrom(_buffer.WrittenSpan);
    }

    /// <summary>Decodes the differences and returns the original values.</summary>
    /// <param name="before">The previous values that were passed to <see cref="Write"/>.</param>
    /// <exception cref="InvalidDataException">The input contains fewer than <paramref name="count"/> values.</exception>
    public static long[] Read(ReadOnlySpan<byte> differences, ReadOnlySpan<long> before, int count)
    {
        var values = new long[count];
        for (int i = 0, offset = 0; i < count; i++)
        {
            values[i] = unchecked(VarInt.ReadSigned(differences, ref offset) + (before.IsEmpty ? 0 : before[i]));
        }

        return values;
    }

    /// <summary>
    /// Encodes only the values that differ. Each is written as the number of unchanged values before it (varint), followed by its
    /// difference (zigzag varint).
    /// </summary>
    /// <exception cref="ArgumentException">The samples have different lengths.</exception>
    public ByteString WriteSparse(ReadOnlySpan<long> values, ReadOnlySpan<long> before)
    {
        if (values.Length != before.Length)
        {
            throw new ArgumentException($"expected {values.Length} previous values, got {before.Length}", nameof(before));
        }

        _buffer.Clear();
        while (values.CommonPrefixLength(before) is var unchanged && unchanged < values.Length)
        {
            VarInt.WriteUnsigned(_buffer, (ulong)unchanged);
            VarInt.WriteSigned(_buffer, unchecked(values[unchanged] - before[unchanged]));
            values = values[(unchanged + 1)..];
            before = before[(unchanged + 1)..];
        }

        return ByteString.CopyFrom(_buffer.WrittenSpan);
    }

    /// <summary>Decodes the output of <see cref="WriteSparse"/> and returns the original values.</summary>
    /// <param name="before">The previous values that were passed to <see cref="WriteSparse"/>.</param>
    /// <exception cref="InvalidDataException">The input is truncated or refers to a column that does not exist.</exception>
    public static long[] ReadSparse(ReadOnlySpan<byte> differences, ReadOnlySpan<long> before)
    {
        var values = before.ToArray();
        for (int column = 0, offset = 0; offset < differences.Length; column++)
        {
            var unchanged = VarInt.ReadUnsigned(differences, ref offset);
            if (unchanged >= (ulong)(values.Length - column))
            {
                throw new InvalidDataException($"sample delta exceeds the sample's {values.Length} columns");
            }

            column += (int)unchanged;
            values[column] = unchecked(values[column] + VarInt.ReadSigned(differences, ref offset));
        }

        return values;
    }
}
