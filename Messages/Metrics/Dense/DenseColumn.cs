namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>Defines the lossless encoding of a column of <see cref="long"/> values in a dense block.</summary>
/// <remarks>
/// <para>
/// The first byte is the column kind. Kind 0 means that all values are zero, kind 1 is followed by a number that holds the constant value,
/// and kind 2 means that all values are missing. Kind 4 is followed by the count of present values, a presence column (1 if present,
/// otherwise 0) and a column of the present values.
/// </para>
/// <para>
/// Kind 3 is followed by a flags byte, the first value (number), the divisor (count), the base (count), an optional companion (count) and
/// optional terms (a count, then slope × distance as one number per term). The symbols and the raw bits follow, each prefixed with its
/// length in bytes (count). Companions and terms are identified by their distance from this column.
/// </para>
/// <para>
/// The flags byte holds the model (0 level, 1 delta, 2 delta of delta, 3 recent), plus 4 if any residual is negative, 8 if there is a
/// companion and 16 if there are terms. For each row after the first, the symbols encode the residual divided by the divisor. The recent
/// model first encodes the index among the recent values, and omits the residual on a match.
/// </para>
/// <para>
/// A count is a LEB128 varint, as in protobuf, and a number is a zigzag-encoded varint. See <see cref="DenseEncoding"/>,
/// <see cref="ResidualModel"/> and <see cref="RangeCode"/>.
/// </para>
/// </remarks>
internal static class DenseColumn
{
    public const int Zeros = 0;
    public const int Constant = 1;
    public const int AllMissing = 2;
    public const int Coded = 3;
    public const int SomeMissing = 4;

    public const int IsSigned = 4;
    public const int HasCompanion = 8;
    public const int HasTerms = 16;

    /// <summary>The maximum number of base bits. The limit follows from the 64-bit maximum length of a residual's magnitude.</summary>
    public const int MaxBaseBits = 49;
}

internal sealed class DenseColumnWriter
{
    [ThreadStatic]
    private static DenseColumnWriter? _threadInstance;

    private readonly ResidualModel _model = new();
    private readonly ByteBuffer _symbols = new();
    private readonly BitWriter _rawBits = new();
    private RecentColumns<DenseReferenceColumn> _previousColumns = new(0);
    private DenseEncodingSelector _encodingSelector = new(0, 0);
    private long[] _residuals = [];

    /// <summary>
    /// Gets the writer for the current thread. Writers are reused because their tables are large. The tables are reset for each column.
    /// </summary>
    public static DenseColumnWriter ThreadInstance => _threadInstance ??= new DenseColumnWriter();

    /// <summary>Starts a group of columns that can reference each other.</summary>
    /// <param name="rowCount">The number of rows in each column.</param>
    /// <param name="searchDistance">The number of preceding columns to search for correlations.</param>
    public void Begin(int rowCount, int searchDistance)
    {
        _previousColumns = new RecentColumns<DenseReferenceColumn>(searchDistance);
        _encodingSelector = new DenseEncodingSelector(rowCount, searchDistance);
    }

    /// <summary>Ends the column group and releases the references to its columns.</summary>
    public void End() => Begin(0, 0);

    /// <summary>Writes the next column of the current group.</summary>
    public void Write(ByteBuffer output, long[] values)
    {
        var (column, encoding) = TryWriteSimple(output, values)
            ? default
            : WriteCoded(output, values, _encodingSelector.SelectEncoding(values));
        _previousColumns.Add(column);
        _encodingSelector.Add(column, encoding);
    }

    /// <summary>Writes a column that does not reference other columns.</summary>
    public void WriteStandalone(ByteBuffer output, long[] values)
    {
        if (values.Length > 0 && !TryWriteSimple(output, values))
        {
            WriteCoded(output, values, new DenseEncodingSelector(values.Length, 0).SelectEncoding(values));
        }
    }

    private bool TryWriteSimple(ByteBuffer output, long[] values)
    {
        if (!values.AsSpan().ContainsAnyExcept(values[0]))
        {
            output.Add(
                (byte)(values[0] == 0 ? DenseColumn.Zeros
                    : values[0] == MetricValue.Missing ? DenseColumn.AllMissing
                    : DenseColumn.Constant));
            if (values[0] is not (0 or MetricValue.Missing))
            {
                VarInt.WriteSigned(output, values[0]);
            }

            return true;
        }

        if (!values.Contains(MetricValue.Missing))
        {
            return false;
        }

        long[] presentValues = [.. values.Where(v => v != MetricValue.Missing)];
        output.Add(DenseColumn.SomeMissing);
        VarInt.WriteUnsigned(output, (ulong)presentValues.Length);
        WriteStandalone(output, [.. values.Select(v => v == MetricValue.Missing ? 0L : 1)]);
        WriteStandalone(output, presentValues);
        return true;
    }

    private (DenseReferenceColumn Column, DenseEncoding Form) WriteCoded(ByteBuffer output, long[] values, DenseEncoding encoding)
    {
        if (_residuals.Length < values.Length)
        {
            _residuals = new long[values.Length];
        }

        var residuals = _residuals.AsSpan(0, values.Length);
        encoding.Differentiate(values, [.. encoding.Terms.Select(t => _previousColumns[^t.Distance]!.Values)], residuals);
        var divisor = DivideByGcd(residuals);
        var baseBits = SelectBaseBits(residuals, out var isSigned);
        var trace = new byte[values.Length];
        Encode(values, residuals, encoding, baseBits, isSigned, trace);

        output.Add(DenseColumn.Coded);
        output.Add(
            (byte)(encoding.Model + (isSigned ? DenseColumn.IsSigned : 0) + (encoding.CompanionDistance > 0 ? DenseColumn.HasCompanion : 0)
                + (encoding.Terms.Length > 0 ? DenseColumn.HasTerms : 0)));
        VarInt.WriteSigned(output, values[0]);
        VarInt.WriteUnsigned(output, divisor);
        VarInt.WriteUnsigned(output, (ulong)baseBits);
        if (encoding.CompanionDistance > 0)
        {
            VarInt.WriteUnsigned(output, (ulong)encoding.CompanionDistance);
        }

        if (encoding.Terms.Length > 0)
        {
            VarInt.WriteUnsigned(output, (ulong)encoding.Terms.Length);
            foreach (var term in encoding.Terms)
            {
                VarInt.WriteSigned(output, term.Slope * term.Distance);
            }
        }

        WriteBytes(output, _symbols.WrittenSpan);
        WriteBytes(output, _rawBits.GetWrittenBytes());
        return (new DenseReferenceColumn(values, trace), encoding);
    }

    private void Encode(long[] values, ReadOnlySpan<long> residuals, DenseEncoding encoding, int baseBits, bool isSigned, byte[] trace)
    {
        _symbols.Clear();
        _rawBits.Clear();
        _model.Begin(baseBits, isSigned);
        var encoder = new RangeEncoder(_symbols, _rawBits);
        var companionTrace = encoding.CompanionDistance > 0 ? _previousColumns[^encoding.CompanionDistance]!.Trace : null;
        var recent = encoding.Model == DenseEncoding.Recent ? new RecentValues() : null;
        recent?.MoveToFront(values[0], RecentValues.Capacity);
        for (var i = 1; i < values.Length; i++)
        {
            if (recent is not null)
            {
                var recentIndex = _model.CodeRecentIndex(ref encoder, recent.IndexOf(values[i]));
                recent.MoveToFront(values[i], recentIndex);
                if (recentIndex < RecentValues.Capacity)
                {
                    continue;
                }
            }

            _model.Code(ref encoder, residuals[i], companionTrace is null ? -1 : companionTrace[i], out trace[i]);
        }

        encoder.Flush();
    }

    /// <summary>Divides the residuals by their greatest common divisor and returns the divisor.</summary>
    private static ulong DivideByGcd(Span<long> residuals)
    {
        var divisor = 0UL;
        foreach (var residual in residuals)
        {
            var remainder = ResidualModel.GetMagnitude(residual);
            while (remainder != 0)
            {
                (divisor, remainder) = (remainder, divisor % remainder);
            }

            if (divisor == 1)
            {
                return 1;
            }
        }

        divisor = Math.Max(1, divisor);
        for (var i = 0; i < residuals.Length && divisor > 1; i++)
        {
            var magnitude = (long)(ResidualModel.GetMagnitude(residuals[i]) / divisor);
            residuals[i] = residuals[i] < 0 ? -magnitude : magnitude;
        }

        return divisor;
    }

    /// <summary>Returns the number of base bits that minimizes the encoded size of the residuals.</summary>
    private static int SelectBaseBits(ReadOnlySpan<long> residuals, out bool isSigned)
    {
        Span<int> lengthCounts = stackalloc int[65];
        lengthCounts.Clear();
        isSigned = false;
        var combinedBits = 0UL;
        foreach (var residual in residuals)
        {
            var magnitude = ResidualModel.GetMagnitude(residual);
            lengthCounts[ResidualModel.GetBitLength(magnitude)]++;
            isSigned |= residual < 0;
            combinedBits |= magnitude;
        }

        // Using more base bits than the bit length of the largest residual can only increase the encoded size.
        lengthCounts = lengthCounts[..(ResidualModel.GetBitLength(combinedBits) + 1)];
        var bestBaseBits = 0;
        var minBits = long.MaxValue;
        for (var baseBits = 0; baseBits <= Math.Min(lengthCounts.Length - 1, DenseColumn.MaxBaseBits); baseBits++)
        {
            var bits = 0L;
            for (var length = 1; length < lengthCounts.Length; length++)
            {
                bits += lengthCounts[length]
                    * (length >= baseBits + ResidualModel.EscapeClass ? length + 5L
                        : length > baseBits + 1 || baseBits == 0 ? length - 1
                        : baseBits + 1);
            }

            if (bits < minBits)
            {
                bestBaseBits = baseBits;
                minBits = bits;
            }
        }

        return bestBaseBits;
    }

    private static void WriteBytes(ByteBuffer output, ReadOnlySpan<byte> bytes)
    {
        VarInt.WriteUnsigned(output, (ulong)bytes.Length);
        output.Add(bytes);
    }
}
