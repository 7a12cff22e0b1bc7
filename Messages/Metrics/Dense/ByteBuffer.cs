using System.Buffers.Binary;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>A growable, append-only byte buffer.</summary>
internal sealed class ByteBuffer
{
    private byte[] _bytes = new byte[1024];

    public int Length { get; private set; }

    /// <summary>Gets the written bytes. The span is valid until the next write.</summary>
    public ReadOnlySpan<byte> WrittenSpan => _bytes.AsSpan(0, Length);

    /// <summary>Resets the length without releasing the buffer.</summary>
    public void Clear() => Length = 0;

    public void Add(byte value)
    {
        if (Length == _bytes.Length)
        {
            Array.Resize(ref _bytes, 2 * Length);
        }

        _bytes[Length++] = value;
    }

    /// <summary>Appends a 32-bit value in big-endian byte order.</summary>
    public void Add(uint value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, value);
        Add(bytes);
    }

    public void Add(ReadOnlySpan<byte> values)
    {
        if (Length + values.Length > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, Length + values.Length));
        }

        values.CopyTo(_bytes.AsSpan(Length));
        Length += values.Length;
    }

    /// <summary>Increments the contents of the buffer as a single big-endian integer.</summary>
    public void PropagateCarry()
    {
        var index = Length - 1;
        while (++_bytes[index] == 0)
        {
            index--;
        }
    }
}
