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
}
