using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace ClusterMonitor.Messages.Metrics;

/// <summary>Reads bits written by <see cref="BitWriter"/>. Reading past the end throws <see cref="InvalidDataException"/>.</summary>
internal ref struct BitReader
{
    private readonly ReadOnlySpan<byte> _bytes;
    private readonly long _bitLength;

    public BitReader(ReadOnlySpan<byte> bytes, long position = 0)
    {
        _bytes = bytes;
        _bitLength = (long)bytes.Length * 8;
        Position = position;
        if (position < 0 || position > _bitLength)
        {
            throw CreateTruncatedException();
        }
    }

    /// <summary>Gets the offset of the next bit to read.</summary>
    public long Position { get; private set; }

    /// <summary>Reads between 0 and 64 bits.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Read(int count)
    {
        if (count > 56)
        {
            return ReadWide(count);
        }

        if (Position + count > _bitLength)
        {
            throw CreateTruncatedException();
        }

        var value = Peek() & ((1UL << count) - 1);
        Position += count;
        return value;
    }

    /// <summary>Reads values that each have between 0 and 64 bits.</summary>
    public void Read(int count, Span<long> destination)
    {
        if (count == 0)
        {
            destination.Clear();
            return;
        }

        // Locals stay in registers. Values that are wide or near the end of the buffer need the checks of the single read.
        var bytes = _bytes;
        var position = Position;
        var mask = (1UL << count) - 1;
        var i = 0;
        for (; i < destination.Length && count <= 56 && (position >> 3) + sizeof(ulong) <= bytes.Length; i++, position += count)
        {
            destination[i] = (long)((BinaryPrimitives.ReadUInt64LittleEndian(bytes[(int)(position >> 3)..]) >> (int)(position & 7)) & mask);
        }

        for (Position = position; i < destination.Length; i++)
        {
            destination[i] = (long)Read(count);
        }
    }

    /// <summary>Reads a value written by <see cref="BitWriter.WriteNumber"/>.</summary>
    public long ReadNumber() => ZigZag.Decode(Read(BitWidth.FromCode((int)Read(6))));

    /// <summary>Returns the number of zero bits before the next set bit, and advances past the set bit.</summary>
    public int ReadUnary(int maxZeros)
    {
        var zeros = 0;
        while (true)
        {
            var window = Peek() & ((1UL << 56) - 1);
            if (window != 0)
            {
                var trailingZeros = System.Numerics.BitOperations.TrailingZeroCount(window);
                zeros += trailingZeros;
                Skip(trailingZeros + 1);
                return zeros <= maxZeros
                    ? zeros
                    : throw new InvalidDataException($"run of {zeros} zero bits exceeds the maximum of {maxZeros}");
            }

            zeros += 56;
            Skip(56);
        }
    }

    /// <summary>
    /// Reads exponential Golomb codes of the given order. Stops at the first code that exceeds 56 bits or is near the end of the buffer.
    /// </summary>
    /// <returns>The number of codes read.</returns>
    public int ReadGolomb(int order, Span<long> destination)
    {
        var bytes = _bytes;
        var position = Position;
        var lowMask = (1UL << order) - 1;
        var readCount = 0;
        for (; readCount < destination.Length; readCount++)
        {
            var index = (int)(position >> 3);
            if (index + sizeof(ulong) > bytes.Length)
            {
                break;
            }

            var window = BinaryPrimitives.ReadUInt64LittleEndian(bytes[index..]) >> (int)(position & 7);
            var prefix = System.Numerics.BitOperations.TrailingZeroCount(window);
            var length = (2 * prefix) + 1 + order;
            if (length > 56)
            {
                break;
            }

            window >>= prefix + 1;
            var quotient = (1UL << prefix) | (window & ((1UL << prefix) - 1));
            destination[readCount] = (long)(((quotient - 1) << order) | ((window >> prefix) & lowMask));
            position += length;
        }

        Position = position;
        return readCount;
    }

    /// <summary>Skips exponential Golomb codes, with the same stop conditions as <see cref="ReadGolomb"/>.</summary>
    /// <returns>The number of codes skipped.</returns>
    public int SkipGolomb(int order, int count)
    {
        var position = Position;
        var skipped = 0;
        for (; skipped < count; skipped++)
        {
            var index = (int)(position >> 3);
            if (index + sizeof(ulong) > _bytes.Length)
            {
                break;
            }

            var window = BinaryPrimitives.ReadUInt64LittleEndian(_bytes[index..]) >> (int)(position & 7);
            var length = (2 * System.Numerics.BitOperations.TrailingZeroCount(window)) + 1 + order;
            if (length > 56)
            {
                break;
            }

            position += length;
        }

        Position = position;
        return skipped;
    }

    public void Skip(long count)
    {
        if (count < 0 || Position + count > _bitLength)
        {
            throw CreateTruncatedException();
        }

        Position += count;
    }

    /// <summary>Moves to an absolute bit offset.</summary>
    public void Seek(long position) => Position = position >= 0 && position <= _bitLength ? position : throw CreateTruncatedException();

    /// <summary>Reads whole bytes, starting at the next byte boundary.</summary>
    public ReadOnlySpan<byte> ReadBytes(int count)
    {
        Position = (Position + 7) & ~7L;
        var start = (int)(Position / 8);
        Skip((long)count * 8);
        return _bytes.Slice(start, count);
    }

    private ulong ReadWide(int count)
    {
        var low = Read(32);
        return low | (Read(count - 32) << 32);
    }

    // Returns the next 57 or more bits without advancing the position. Bits past the end of the buffer are zero.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private readonly ulong Peek()
    {
        var remaining = _bytes[(int)(Position >> 3)..];
        var word = remaining.Length >= 8 ? BinaryPrimitives.ReadUInt64LittleEndian(remaining) : ReadPartialWord(remaining);
        return word >> (int)(Position & 7);
    }

    private static ulong ReadPartialWord(ReadOnlySpan<byte> bytes)
    {
        ulong word = 0;
        for (var i = 0; i < bytes.Length; i++)
        {
            word |= (ulong)bytes[i] << (8 * i);
        }

        return word;
    }

    private static InvalidDataException CreateTruncatedException() => new("unexpected end of sample block");
}
