using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>An adaptive frequency model for 16 symbols in each of several contexts.</summary>
/// <remarks>
/// <para>
/// Each context has 16 cumulative frequencies out of 32768. Symbol s covers the interval from <c>cdf[s]</c> to <c>cdf[s + 1]</c>, or to
/// 32768 for the last symbol. Every symbol starts with a frequency of 2048.
/// </para>
/// <para>
/// After symbol s, each entry is updated with <c>cdf[i] += (target - cdf[i]) >> shift</c>. The target is i for i &lt;= s and 32752 + i
/// otherwise, so no frequency reaches 0. The shift is 1, 2, 3, 3, then 4 up to the tenth symbol in the context, and 5 after that.
/// </para>
/// <para>
/// The 16 entries fit in one vector. See Fenwick (1994) for adaptive cumulative frequencies, and Giesen's nibble models (2015) for the
/// shift-based update.
/// </para>
/// </remarks>
internal sealed class SymbolModel(int contextCount)
{
    public const int SymbolCount = 16;

    private const int MaxUpdateCount = 10;

    private static readonly Vector256<short> InitialCdf = Vector256.Create(
        [.. Enumerable.Range(0, SymbolCount).Select(i => (short)(i * RangeCode.TotalFrequency / SymbolCount))]);
    private static readonly short[] Targets = [.. Enumerable.Range(0, SymbolCount)
        .SelectMany(s => Enumerable.Range(0, SymbolCount).Select(i => (short)(i <= s ? i : RangeCode.TotalFrequency - SymbolCount + i)))];
    private static readonly int[] Shifts = [1, 2, 3, 3, 4, 4, 4, 4, 4, 4, 5];

    private readonly short[] _cdfs = new short[contextCount * SymbolCount];
    private readonly byte[] _updateCounts = new byte[contextCount];

    /// <summary>Resets all contexts to the uniform distribution.</summary>
    public void Reset()
    {
        MemoryMarshal.Cast<short, Vector256<short>>(_cdfs.AsSpan()).Fill(InitialCdf);
        Array.Clear(_updateCounts);
    }

    /// <summary>Returns the current cumulative frequencies of a context.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<short> GetCdf(int context) => _cdfs.AsSpan(context * SymbolCount, SymbolCount);

    /// <summary>Updates a context after the specified symbol has been coded.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Update(int context, int symbol)
    {
        ref var first = ref _cdfs[context * SymbolCount];
        ref var updateCount = ref _updateCounts[context];
        var cdf = Vector256.LoadUnsafe(ref first);
        cdf += Vector256.ShiftRightArithmetic(Vector256.LoadUnsafe(ref Targets[symbol * SymbolCount]) - cdf, Shifts[updateCount]);
        cdf.StoreUnsafe(ref first);
        updateCount += (byte)(updateCount < MaxUpdateCount ? 1 : 0);
    }

    /// <summary>Encodes or decodes a symbol and updates the model.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Code<T>(ref T coder, int context, int symbol)
        where T : struct, ISymbolCoder, allows ref struct
    {
        symbol = coder.Code(symbol, GetCdf(context));
        Update(context, symbol);
        return symbol;
    }
}

/// <summary>
/// An adaptive binary model that tracks the probability of a zero bit per context, in units of 1/65536. The probability starts at one half
/// and is updated with <c>p += (target - p) >> shift</c>, where the target is 32 or 65504.
/// </summary>
internal sealed class BitModel(int contextCount, int shift)
{
    private readonly int[] _zeroProbabilities = new int[contextCount];

    public void Reset() => Array.Fill(_zeroProbabilities, 32768);

    /// <summary>Encodes or decodes a bit and updates the model.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Code<T>(ref T coder, int context, int bit)
        where T : struct, ISymbolCoder, allows ref struct
    {
        ref var zeroProbability = ref _zeroProbabilities[context];
        bit = coder.CodeBit(bit, zeroProbability >> 1);
        zeroProbability += (65504 - (bit * (65504 - 32)) - zeroProbability) >> shift;
        return bit;
    }
}
