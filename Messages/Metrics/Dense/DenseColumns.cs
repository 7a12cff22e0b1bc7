namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>Decodes the columns of a dense block and caches those that other columns reference.</summary>
internal sealed class DenseColumns(ReadOnlyMemory<byte> body)
{
    /// <summary>The maximum length of a chain of column references. Writers never exceed this limit.</summary>
    private const int MaxReferenceDepth = 16;

    private readonly List<int> _columnOffsets = [];
    private readonly Dictionary<int, DenseReferenceColumn> _decoded = [];

    /// <summary>Records the offset of the next column and advances to its end.</summary>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public void ScanNext(ref int offset)
    {
        _columnOffsets.Add(offset);
        DenseColumnHeader.Skip(body.Span, ref offset);
    }

    /// <summary>Decodes a column that has already been scanned.</summary>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public void Read(int column, Span<long> destination)
    {
        if (_decoded.TryGetValue(column, out var cached))
        {
            cached.Values.CopyTo(destination);
            return;
        }

        Read(column, CreateReader(column), destination, [], depth: 0);
    }

    /// <summary>Decodes a column that does not reference other columns.</summary>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public void ReadStandalone(Span<long> destination, ref int offset)
    {
        var column = new DenseColumnReader(body, ref offset);
        if (column.Encoding is not { CompanionDistance: 0, Terms: [] })
        {
            throw new InvalidDataException("standalone dense block column must not reference other columns");
        }

        column.Read(destination, null, [], []);
    }

    private DenseColumnReader CreateReader(int column)
    {
        var offset = _columnOffsets[column];
        return new DenseColumnReader(body, ref offset);
    }

    private void Read(int column, DenseColumnReader reader, Span<long> destination, Span<byte> trace, int depth)
    {
        var encoding = reader.Encoding;
        var rowCount = destination.Length;
        var companionTrace = encoding.CompanionDistance > 0
            ? GetReferencedColumn(column - encoding.CompanionDistance, rowCount, depth + 1).Trace
            : null;
        reader.Read(
            destination,
            companionTrace,
            [.. encoding.Terms.Select(t => GetReferencedColumn(column - t.Distance, rowCount, depth + 1).Values)],
            trace);
    }

    private DenseReferenceColumn GetReferencedColumn(int column, int rowCount, int depth)
    {
        if (column >= 0 && _decoded.TryGetValue(column, out var referenced))
        {
            return referenced;
        }

        if (column < 0 || depth > MaxReferenceDepth || CreateReader(column) is not { IsCoded: true } reader)
        {
            throw new InvalidDataException(
                "invalid column reference in dense block: the target is missing, not range-coded, or nested too deeply");
        }

        referenced = new DenseReferenceColumn(new long[rowCount], new byte[rowCount]);
        Read(column, reader, referenced.Values, referenced.Trace, depth);
        _decoded.Add(column, referenced);
        return referenced;
    }
}
