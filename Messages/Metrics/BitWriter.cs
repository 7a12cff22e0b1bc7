namespace ClusterMonitor.Messages.Metrics;

/// <summary>Appends bits to a growable buffer, least significant bit first.</summary>
internal sealed class BitWriter
{
    private byte[] _bytes = new byte[4096];
    private ulong _pending;
    private int _pendingBits;
    private int _length;

    public long BitCount => ((long)_length * 8) + _pendingBits;

    /// <summary>Resets the writer without releasing the buffer.</summary>
    public void Clear()
    {
        _pending = 0;
        _pendingBits = 0;
        _length = 0;
    }

    /// <summary>Writes the low <paramref name="count"/> bits of a value. The count must be between 0 and 64.</summary>
    public void Write(ulong value, int count)
    {
        if (count > 32)
        {
            WriteUpTo32Bits((uint)value, 32);
            WriteUpTo32Bits((uint)(value >> 32), count - 32);
        }
        else
        {
            WriteUpTo32Bits((uint)value, count);
        }
    }

    /// <summary>Writes a zigzag-encoded value with a 6-bit length prefix, where 63 means 64. The encoding takes at most 70 bits.</summary>
    public void WriteNumber(long value)
    {
        var zigzag = ZigZag.Encode(value);
        var width = BitWidth.GetBitLength(zigzag);
        Write((ulong)BitWidth.ToCode(width), 6);
        Write(zigzag, BitWidth.FromCode(BitWidth.ToCode(width)));
    }

    /// <summary>Pads with zeros to the next byte boundary.</summary>
    public void Align() => Write(0, (8 - (_pendingBits & 7)) & 7);

    /// <summary>Writes bytes, starting at the next byte boundary.</summary>
    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        Align();
        Flush();
        EnsureCapacity(bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    public void Append(BitWriter other)
    {
        for (var i = 0; i < other._length; i++)
        {
            WriteUpTo32Bits(other._bytes[i], 8);
        }

        Write(other._pending, other._pendingBits);
    }

    /// <summary>Returns the written data, padded to a whole byte. The span is valid until the next write.</summary>
    public ReadOnlySpan<byte> GetWrittenBytes()
    {
        Align();
        Flush();
        return _bytes.AsSpan(0, _length);
    }

    private void WriteUpTo32Bits(uint value, int count)
    {
        if (count == 0)
        {
            return;
        }

        // At most 31 bits are pending here, so another 32 always fit.
        _pending |= (value & (uint.MaxValue >> (32 - count))) * (1UL << _pendingBits);
        _pendingBits += count;
        if (_pendingBits >= 32)
        {
            EnsureCapacity(4);
            System.Buffers.Binary.BinaryPrimitives.WriteUInt32LittleEndian(_bytes.AsSpan(_length), (uint)_pending);
            _length += 4;
            _pending >>= 32;
            _pendingBits -= 32;
        }
    }

    private void Flush()
    {
        while (_pendingBits >= 8)
        {
            EnsureCapacity(1);
            _bytes[_length++] = (byte)_pending;
            _pending >>= 8;
            _pendingBits -= 8;
        }
    }

    private void EnsureCapacity(int additionalBytes)
    {
        if (_length + additionalBytes > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _length + additionalBytes));
        }
    }
}

/// <summary>Maps signed integers to unsigned integers in order of magnitude: 0, -1, 1, -2, 2, and so on.</summary>
internal static class ZigZag
{
    public static ulong Encode(long value) => (ulong)((value << 1) ^ (value >> 63));

    public static long Decode(ulong value) => (long)(value >> 1) ^ -(long)(value & 1);
}

/// <summary>Encodes a bit width from 0 to 64 in 6 bits. A width of 63 is rounded up to 64.</summary>
internal static class BitWidth
{
    public static int GetBitLength(ulong value) => 64 - System.Numerics.BitOperations.LeadingZeroCount(value);

    public static int ToCode(int width) => Math.Min(width, 63);

    public static int FromCode(int code) => code == 63 ? 64 : code;
}
