using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>A common interface for the encoder and the decoder, so that each model is implemented only once.</summary>
internal interface ISymbolCoder
{
    /// <summary>Encodes or decodes one of 16 symbols.</summary>
    /// <param name="symbol">The symbol to encode. Ignored when decoding.</param>
    /// <param name="cdf">
    /// The cumulative frequency at which each symbol starts, ascending from 0 and out of <see cref="RangeCode.TotalFrequency"/>.
    /// </param>
    /// <returns>The encoded or decoded symbol.</returns>
    int Code(int symbol, ReadOnlySpan<short> cdf);

    /// <summary>Encodes or decodes a symbol using a weighted mix of two distributions. See <see cref="RangeCode.Interpolate"/>.</summary>
    int Code(int symbol, ReadOnlySpan<short> primary, ReadOnlySpan<short> secondary, int weight);

    /// <summary>Encodes or decodes one bit.</summary>
    /// <param name="boundary">The frequency of a zero bit.</param>
    int CodeBit(int bit, int boundary);

    /// <summary>Writes or reads bits without entropy coding.</summary>
    /// <param name="count">The number of bits, from 0 to 64.</param>
    ulong CodeRawBits(ulong bits, int count);
}

/// <summary>Shared definitions for range coding (Martin, "Range encoding", 1979) with 64-bit state and 32-bit renormalization.</summary>
internal static class RangeCode
{
    /// <summary>The sum of all symbol frequencies.</summary>
    public const int TotalFrequency = 1 << PrecisionBits;

    /// <summary>The base-2 logarithm of <see cref="TotalFrequency"/>.</summary>
    public const int PrecisionBits = 15;

    /// <summary>When the range falls below this value, the coder shifts by four bytes.</summary>
    public const ulong RenormalizationThreshold = 1ul << 32;

    /// <summary>Interpolates between two cumulative frequencies.</summary>
    /// <param name="primary">The cumulative frequency in the primary context.</param>
    /// <param name="secondary">The cumulative frequency in the secondary context.</param>
    /// <param name="weight">The weight of <paramref name="primary"/>, in units of 1/256.</param>
    public static int Interpolate(int primary, int secondary, int weight) => secondary + (((primary - secondary) * weight) >> 8);
}

/// <summary>Writes range-coded symbols to one stream and raw bits to another.</summary>
internal struct RangeEncoder(ByteBuffer output, BitWriter rawBits) : ISymbolCoder
{
    private ulong _low = 0;
    private ulong _range = ulong.MaxValue;

    /// <inheritdoc/>
    public int Code(int symbol, ReadOnlySpan<short> cdf)
    {
        NarrowRange(cdf[symbol], symbol + 1 < cdf.Length ? cdf[symbol + 1] : RangeCode.TotalFrequency);
        return symbol;
    }

    /// <inheritdoc/>
    public int Code(int symbol, ReadOnlySpan<short> primary, ReadOnlySpan<short> secondary, int weight)
    {
        var next = symbol + 1;
        NarrowRange(
            RangeCode.Interpolate(primary[symbol], secondary[symbol], weight),
            next < primary.Length ? RangeCode.Interpolate(primary[next], secondary[next], weight) : RangeCode.TotalFrequency);
        return symbol;
    }

    /// <inheritdoc/>
    public int CodeBit(int bit, int boundary)
    {
        NarrowRange(bit == 0 ? 0 : boundary, bit == 0 ? boundary : RangeCode.TotalFrequency);
        return bit;
    }

    /// <inheritdoc/>
    public readonly ulong CodeRawBits(ulong bits, int count)
    {
        rawBits.Write(bits, count);
        return bits;
    }

    /// <summary>
    /// Writes the fewest bytes that identify a point in the current range. The decoder reads zeros past the end of the stream.
    /// </summary>
    public void Flush()
    {
        var freeBitsMask = (1ul << BitOperations.Log2(_range)) - 1;
        AddToLow(freeBitsMask);
        for (_low &= ~freeBitsMask; _low != 0; _low <<= 8)
        {
            output.Add((byte)(_low >> 56));
        }
    }

    private void NarrowRange(int lower, int upper)
    {
        var unit = _range >> RangeCode.PrecisionBits;
        AddToLow(unit * (uint)lower);
        _range = unit * (uint)(upper - lower);
        if (_range < RangeCode.RenormalizationThreshold)
        {
            output.Add((uint)(_low >> 32));
            _low <<= 32;
            _range <<= 32;
        }
    }

    private void AddToLow(ulong amount)
    {
        var low = unchecked(_low + amount);
        if (low < _low)
        {
            output.PropagateCarry();
        }

        _low = low;
    }
}

/// <summary>Decodes the output of <see cref="RangeEncoder"/>.</summary>
/// <remarks>All instance methods are inlined and the slow paths are static, so that the JIT keeps the state in registers.</remarks>
internal ref struct RangeDecoder : ISymbolCoder
{
    private const int MaxOverreadBytes = 16;

    private readonly ReadOnlySpan<byte> _source;
    private readonly ReadOnlySpan<byte> _rawBits;
    private long _rawPosition;
    private ulong _range = ulong.MaxValue;
    private ulong _code;
    private int _offset;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public RangeDecoder(ReadOnlySpan<byte> source, ReadOnlySpan<byte> rawBits)
    {
        _source = source;
        _rawBits = rawBits;
        _code = ((ulong)ReadUInt32() << 32) | ReadUInt32();
    }

    /// <summary>
    /// Gets a value indicating whether the decoder has read too far past the end of the input. If so, the data is corrupt.
    /// </summary>
    public readonly bool IsExhausted => _offset > _source.Length + MaxOverreadBytes;

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Code(int symbol, ReadOnlySpan<short> cdf) => Code(Vector256.Create(cdf));

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Code(int symbol, ReadOnlySpan<short> primary, ReadOnlySpan<short> secondary, int weight)
    {
        // Equivalent to RangeCode.Interpolate. The high and low bytes of each difference are multiplied separately to fit in 16 bits.
        var start = Vector256.Create(secondary);
        var difference = Vector256.Create(primary) - start;
        var weights = Vector256.Create((short)weight);
        return Code(start + ((difference >> 8) * weights) + (((difference & Vector256.Create((short)byte.MaxValue)) * weights) >>> 8));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int Code(Vector256<short> cdf)
    {
        var unit = _range >> RangeCode.PrecisionBits;

        // Most residuals are zero. Testing for the first symbol avoids the division.
        var firstFrequency = cdf.GetElement(1);
        if (_code < unit * (uint)firstFrequency)
        {
            NarrowRange(unit, 0, firstFrequency);
            return 0;
        }

        var target = (short)Math.Min(_code / unit, RangeCode.TotalFrequency - 1);
        var decoded = BitOperations.PopCount(Vector256.LessThanOrEqual(cdf, Vector256.Create(target)).ExtractMostSignificantBits()) - 1;
        NarrowRange(
            unit, cdf.GetElement(decoded), decoded + 1 < Vector256<short>.Count ? cdf.GetElement(decoded + 1) : RangeCode.TotalFrequency);
        return decoded;
    }

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int CodeBit(int bit, int boundary)
    {
        var unit = _range >> RangeCode.PrecisionBits;
        var decoded = _code >= unit * (uint)boundary ? 1 : 0;

        // The bit is nearly random, so arithmetic is faster than a branch.
        NarrowRange(unit, decoded * boundary, boundary + (decoded * (RangeCode.TotalFrequency - boundary)));
        return decoded;
    }

    /// <inheritdoc/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong CodeRawBits(ulong bits, int count)
    {
        var position = _rawPosition;
        _rawPosition += count;
        return count <= 56 && (position >> 3) + sizeof(ulong) <= _rawBits.Length
            ? (BinaryPrimitives.ReadUInt64LittleEndian(_rawBits[(int)(position >> 3)..]) >> (int)(position & 7)) & ((1UL << count) - 1)
            : ReadRawBitsSlowly(_rawBits, position, count);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ulong ReadRawBitsSlowly(ReadOnlySpan<byte> bytes, long position, int count) =>
        new BitReader(bytes, position).Read(count);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void NarrowRange(ulong unit, int lower, int upper)
    {
        _code -= unit * (uint)lower;
        _range = unit * (uint)(upper - lower);
        if (_range < RangeCode.RenormalizationThreshold)
        {
            _code = (_code << 32) | ReadUInt32();
            _range <<= 32;
        }
    }

    /// <summary>Reads the next four bytes in big-endian order, padding with zeros past the end of the input.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private uint ReadUInt32()
    {
        var offset = _offset;
        _offset += 4;
        return offset + 4 <= _source.Length ? BinaryPrimitives.ReadUInt32BigEndian(_source[offset..]) : ReadPadded(_source, offset);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static uint ReadPadded(ReadOnlySpan<byte> source, int offset)
    {
        var result = 0u;
        for (var i = 0; i < 4; i++)
        {
            result = (result << 8) | (offset + i < source.Length ? source[offset + i] : 0u);
        }

        return result;
    }
}
