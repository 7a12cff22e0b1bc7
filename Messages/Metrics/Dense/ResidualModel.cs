using System.Numerics;
using System.Runtime.CompilerServices;

namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// Codes the residuals of a column, one per row. The magnitude class, the sign and the second-highest bit use adaptive models. The
/// remaining bits are unpredictable and are stored raw.
/// </summary>
/// <remarks>
/// <para>
/// Class 0 means zero. In classes 1 to 14, the magnitude has base + class bits. Class 15 covers all other lengths, and is followed by the
/// length minus 1 in 6 raw bits and by all bits below the highest, also raw. If the base is greater than 0, class 1 covers all magnitudes
/// of up to base + 1 bits, which are stored raw at that width. The sign (1 if negative) is coded only for nonzero residuals in signed
/// columns.
/// </para>
/// <para>
/// In the following contexts, <c>last</c> is the class of the previous residual and <c>minus</c> is 1 if that residual was negative.
/// <c>level</c> starts at 0 and increases by <c>(16 * class - level) >> 2</c> after each residual.
/// </para>
/// <para>
/// The class context is <c>min(31, level >> 3) + 32 * minus</c>. If there is a companion, a second context is mixed in. It is the
/// companion's class in the same row, plus 16 if that residual is negative, plus 32 if <c>last</c> is not 0.
/// </para>
/// <para>
/// The mixed cumulative frequency is <c>secondary + ((primary - secondary) * (weight >> 8) >> 8)</c>. The weight starts at 32768. It
/// increases by <c>(65536 - weight) >> 5</c> when the primary context gave the symbol a higher frequency, and decreases by <c>weight >>
/// 5</c> when it gave a lower one.
/// </para>
/// <para>
/// The sign context is <c>minus + (last != 0 ? 2 : 0) + 4 * min(7, class) + 32 * state</c>, where the state is 0 without a companion, and
/// 1, 2 or 3 for a positive, negative or zero companion residual. The context of the second-highest bit is the class. The context of a
/// recent-value index is the previous index (see <see cref="DenseEncoding.Recent"/>).
/// </para>
/// </remarks>
internal sealed class ResidualModel
{
    /// <summary>The trace bit that marks a negative residual. The lower bits hold the class.</summary>
    public const byte NegativeFlag = 16;

    /// <summary>The class for magnitudes that are stored with an explicit length.</summary>
    public const int EscapeClass = 15;

    private readonly SymbolModel _classModel = new(64);
    private readonly SymbolModel _companionModel = new(64);
    private readonly SymbolModel _recentIndexModel = new(16);
    private readonly BitModel _signModel = new(128, shift: 5);
    private readonly BitModel _mantissaModel = new(16, shift: 6);
    private int _baseBits;
    private bool _isSigned;
    private int _weight;
    private int _level;
    private int _lastRecentIndex;
    private byte _lastTrace;

    /// <summary>Resets the model for a new column.</summary>
    /// <param name="baseBits">The base. Nonzero magnitudes of up to base + 1 bits are in class 1.</param>
    /// <param name="isSigned">True if any residual is negative.</param>
    public void Begin(int baseBits, bool isSigned)
    {
        _classModel.Reset();
        _companionModel.Reset();
        _recentIndexModel.Reset();
        _signModel.Reset();
        _mantissaModel.Reset();
        _baseBits = baseBits;
        _isSigned = isSigned;
        _weight = 32768;
        _level = 0;
        _lastRecentIndex = 0;
        _lastTrace = 0;
    }

    public static int GetBitLength(ulong magnitude) => 64 - BitOperations.LeadingZeroCount(magnitude);

    public static ulong GetMagnitude(long value) => unchecked(value < 0 ? (ulong)-value : (ulong)value);

    /// <summary>Encodes or decodes an index into the list of recent values.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int CodeRecentIndex<T>(ref T coder, int index)
        where T : struct, ISymbolCoder, allows ref struct => _lastRecentIndex = _recentIndexModel.Code(ref coder, _lastRecentIndex, index);

    /// <summary>Encodes or decodes one residual.</summary>
    /// <param name="coder">The encoder or decoder.</param>
    /// <param name="companionTrace">The companion's trace for this row, or -1 if there is no companion.</param>
    /// <param name="trace">Receives the trace for this row, for use by columns that reference this one.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Code<T>(ref T coder, long residual, int companionTrace, out byte trace)
        where T : struct, ISymbolCoder, allows ref struct
    {
        // Signs and classes are hard to predict, so contexts and results are computed with arithmetic instead of branches.
        var magnitude = GetMagnitude(residual);
        var lastNegative = _lastTrace >= NegativeFlag ? 1 : 0;
        var lastNonzero = (_lastTrace & EscapeClass) != 0 ? 1 : 0;
        var context = Math.Min(31, _level >> 3) + (32 * lastNegative);
        var magnitudeClass = companionTrace < 0
            ? _classModel.Code(ref coder, context, GetClass(magnitude))
            : CodeMixed(ref coder, context, companionTrace + (32 * lastNonzero), GetClass(magnitude));
        _level += ((16 * magnitudeClass) - _level) >> 2;
        if (magnitudeClass == 0)
        {
            trace = _lastTrace = 0;
            return 0;
        }

        var negative = 0;
        if (_isSigned)
        {
            var companionState = companionTrace < 0 ? 0 : 1 + (companionTrace / NegativeFlag) + (2 * (companionTrace == 0 ? 1 : 0));
            var signContext = lastNegative + (2 * lastNonzero) + (4 * Math.Min(7, magnitudeClass)) + (32 * companionState);
            negative = _signModel.Code(ref coder, signContext, residual < 0 ? 1 : 0);
        }

        magnitude = CodeMagnitude(ref coder, magnitudeClass, magnitude);
        trace = _lastTrace = (byte)(magnitudeClass + (negative * NegativeFlag));
        return unchecked((long)magnitude * (1 - (2 * negative)));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int GetClass(ulong magnitude)
    {
        var length = GetBitLength(magnitude);
        return length == 0 ? 0 : Math.Clamp(length - _baseBits, 1, EscapeClass);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int CodeMixed<T>(ref T coder, int primaryContext, int companionContext, int symbol)
        where T : struct, ISymbolCoder, allows ref struct
    {
        var primaryCdf = _classModel.GetCdf(primaryContext);
        var companionCdf = _companionModel.GetCdf(companionContext);
        symbol = coder.Code(symbol, primaryCdf, companionCdf, _weight >> 8);
        var frequencyDifference = GetFrequency(primaryCdf, symbol) - GetFrequency(companionCdf, symbol);
        _weight += (((65536 - _weight) >> 5) * (frequencyDifference > 0 ? 1 : 0)) - ((_weight >> 5) * (frequencyDifference < 0 ? 1 : 0));
        _classModel.Update(primaryContext, symbol);
        _companionModel.Update(companionContext, symbol);
        return symbol;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int GetFrequency(ReadOnlySpan<short> cdf, int symbol) =>
        (symbol + 1 < cdf.Length ? cdf[symbol + 1] : RangeCode.TotalFrequency) - cdf[symbol];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong CodeMagnitude<T>(ref T coder, int magnitudeClass, ulong magnitude)
        where T : struct, ISymbolCoder, allows ref struct
    {
        if (magnitudeClass == 1 && _baseBits > 0)
        {
            return coder.CodeRawBits(magnitude, _baseBits + 1);
        }

        var rawBitCount = magnitudeClass == EscapeClass
            ? (int)coder.CodeRawBits((ulong)GetBitLength(magnitude) - 1, 6)
            : _baseBits + magnitudeClass - 1;
        var highBits = 1UL;
        if (magnitudeClass != EscapeClass && rawBitCount > 0)
        {
            rawBitCount--;
            highBits = 2 + (ulong)_mantissaModel.Code(ref coder, magnitudeClass, (int)(magnitude >> rawBitCount) & 1);
        }

        return (highBits << rawBitCount) | coder.CodeRawBits(magnitude, rawBitCount);
    }
}
