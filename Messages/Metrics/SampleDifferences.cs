using ClusterMonitor.Messages.Metrics.Dense;
using Google.Protobuf;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>
/// The values of a sample as differences to the one before. The bytes are those of protobuf's packed <c>sint64</c>, whose library calls a
/// delegate for each number. One thread at a time.
/// </summary>
public sealed class SampleDifferences
{
    private readonly ByteBuffer _buffer = new();

    /// <summary>The differences as bytes.</summary>
    /// <param name="before">Empty: the differences are to 0.</param>
    public ByteString Write(ReadOnlySpan<long> values, ReadOnlySpan<long> before)
    {
        _buffer.Clear();
        for (var i = 0; i < values.Length; i++)
        {
            VarInt.WriteNumber(_buffer, unchecked(values[i] - (before.IsEmpty ? 0 : before[i])));
        }

        return ByteString.CopyFrom(_buffer.Written);
    }

    /// <summary>The values again.</summary>
    /// <param name="before">As it was given to <see cref="Write"/>.</param>
    /// <exception cref="InvalidDataException">There are fewer than <paramref name="count"/>.</exception>
    public static long[] Read(ReadOnlySpan<byte> differences, ReadOnlySpan<long> before, int count)
    {
        var values = new long[count];
        for (int i = 0, at = 0; i < count; i++)
        {
            values[i] = unchecked(VarInt.ReadNumber(differences, ref at) + (before.IsEmpty ? 0 : before[i]));
        }

        return values;
    }
}
