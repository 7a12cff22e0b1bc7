namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>
/// Reads a column written by <see cref="DenseColumnWriter"/>. The header is parsed immediately, and the values are decoded on demand.
/// </summary>
internal sealed class DenseColumnReader
{
    [ThreadStatic]
    private static ResidualModel? _threadModel;

    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly DenseColumnHeader _header;

    /// <summary>Parses the column header and advances the offset to the end of the column.</summary>
    /// <param name="bytes">The encoded block.</param>
    /// <exception cref="InvalidDataException">The header is malformed.</exception>
    public DenseColumnReader(ReadOnlyMemory<byte> bytes, ref int offset)
    {
        _bytes = bytes;
        _header = new DenseColumnHeader(bytes.Span, ref offset);
        var terms = _header.Terms;
        Encoding = new DenseEncoding(_header.Model, _header.CompanionDistance, terms[.._header.TermCount].ToArray());
    }

    /// <summary>
    /// Gets a value indicating whether the column is range-coded. Only range-coded columns can be referenced by other columns.
    /// </summary>
    public bool IsCoded => _header.Kind == DenseColumn.Coded;

    /// <summary>Gets the prediction model and the references to other columns.</summary>
    public DenseEncoding Encoding { get; }

    /// <summary>Decodes the values of the column.</summary>
    /// <param name="destination">The buffer that receives the values.</param>
    /// <param name="companionTrace">The trace of the companion column, or null if there is none.</param>
    /// <param name="terms">The values of the term columns.</param>
    /// <param name="trace">The buffer that receives this column's trace, or an empty span if the trace is not needed.</param>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public void Read(Span<long> destination, byte[]? companionTrace, long[][] terms, Span<byte> trace)
    {
        switch (_header.Kind)
        {
            case DenseColumn.SomeMissing:
                ReadSparse(destination);
                break;
            case DenseColumn.Coded:
                ReadCoded(destination, companionTrace, terms, trace);
                break;
            default:
                destination.Fill(_header.FirstValue);
                break;
        }
    }

    private void ReadCoded(Span<long> destination, byte[]? companionTrace, long[][] terms, Span<byte> trace)
    {
        var model = _threadModel ??= new ResidualModel();
        model.Begin(_header.BaseBits, (_header.Flags & DenseColumn.IsSigned) != 0);
        destination[0] = _header.FirstValue;
        var isRecent = _header.Model == DenseEncoding.Recent;
        var isValid = isRecent
            ? TryReadRecent(model, destination, companionTrace, trace)
            : TryReadResiduals(model, destination, companionTrace, trace);
        if (!isValid)
        {
            throw new InvalidDataException("unexpected end of dense block column");
        }

        if (!isRecent)
        {
            Encoding.Integrate(_header.FirstValue, terms, destination);
        }
    }

    private bool TryReadResiduals(ResidualModel model, Span<long> destination, byte[]? companionTrace, Span<byte> trace)
    {
        var decoder = new RangeDecoder(_bytes.Span[_header.SymbolRange], _bytes.Span[_header.RawBitsRange]);
        var divisor = (long)_header.Divisor;
        for (var i = 1; i < destination.Length; i++)
        {
            var companion = companionTrace is null ? -1 : companionTrace[i];
            destination[i] = unchecked(model.Code(ref decoder, 0, companion, out var rowTrace) * divisor);
            if (!trace.IsEmpty)
            {
                trace[i] = rowTrace;
            }
        }

        return !decoder.IsExhausted;
    }

    private bool TryReadRecent(ResidualModel model, Span<long> destination, byte[]? companionTrace, Span<byte> trace)
    {
        var decoder = new RangeDecoder(_bytes.Span[_header.SymbolRange], _bytes.Span[_header.RawBitsRange]);
        var recent = new RecentValues();
        recent.MoveToFront(_header.FirstValue, RecentValues.Capacity);
        for (var i = 1; i < destination.Length; i++)
        {
            byte rowTrace = 0;
            var companion = companionTrace is null ? -1 : companionTrace[i];
            var index = model.CodeRecentIndex(ref decoder, 0);
            destination[i] = index < RecentValues.Capacity
                ? recent.GetValue(index)
                : unchecked(destination[i - 1] + (model.Code(ref decoder, 0, companion, out rowTrace) * (long)_header.Divisor));
            recent.MoveToFront(destination[i], index);
            if (!trace.IsEmpty)
            {
                trace[i] = rowTrace;
            }
        }

        return !decoder.IsExhausted;
    }

    private void ReadSparse(Span<long> destination)
    {
        ReadNestedColumn(_header.PresenceMaskOffset, destination);
        if (destination.ContainsAnyExceptInRange(0, 1) || destination.Count(1L) != _header.PresentCount || _header.PresentCount == 0)
        {
            throw new InvalidDataException("dense block column has an invalid presence mask");
        }

        var presentValues = new long[_header.PresentCount];
        ReadNestedColumn(_header.PresentValuesOffset, presentValues);
        var next = 0;
        foreach (ref var value in destination)
        {
            value = value == 0 ? MetricValue.Missing : presentValues[next++];
        }
    }

    private void ReadNestedColumn(int offset, Span<long> destination) =>
        new DenseColumnReader(_bytes, ref offset).Read(destination, null, [], []);
}
