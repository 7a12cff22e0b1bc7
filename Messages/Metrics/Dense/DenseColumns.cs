namespace ClusterMonitor.Messages.Metrics.Dense;

/// <summary>The columns of an opened dense block; it remembers those that others refer to.</summary>
internal sealed class DenseColumns(ReadOnlyMemory<byte> body)
{
    /// <summary>Longest chain of columns that refer to each other; writers keep to it.</summary>
    private const int MostDepth = 16;

    private readonly List<int> _starts = [];
    private readonly Dictionary<int, DenseNeighbour> _decoded = [];

    /// <summary>Reads the head of the next column, and moves to the column's end.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public void Pass(ref int at)
    {
        _starts.Add(at);
        DenseHead.Pass(body.Span, ref at);
    }

    /// <summary>Decodes a column that was passed.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public void Read(int column, Span<long> into)
    {
        if (_decoded.TryGetValue(column, out var known))
        {
            known.Values.CopyTo(into);
            return;
        }

        Read(column, Head(column), into, [], depth: 0);
    }

    /// <summary>Reads a column that refers to no other.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public void ReadAlone(Span<long> into, ref int at)
    {
        var column = new DenseColumnReader(body, ref at);
        if (column.Form is not { Companion: 0, Terms: [] })
        {
            throw new InvalidDataException("a column of a dense block refers to others where there are none");
        }

        column.Read(into, null, [], []);
    }

    private DenseColumnReader Head(int column)
    {
        var at = _starts[column];
        return new DenseColumnReader(body, ref at);
    }

    private void Read(int column, DenseColumnReader reader, Span<long> into, Span<byte> trace, int depth)
    {
        var form = reader.Form;
        var rows = into.Length;
        var beside = form.Companion > 0 ? Neighbour(column - form.Companion, rows, depth + 1).Trace : null;
        reader.Read(into, beside, [.. form.Terms.Select(t => Neighbour(column - t.Back, rows, depth + 1).Values)], trace);
    }

    private DenseNeighbour Neighbour(int column, int rows, int depth)
    {
        if (column >= 0 && _decoded.TryGetValue(column, out var neighbour))
        {
            return neighbour;
        }

        if (column < 0 || depth > MostDepth || Head(column) is not { IsCoded: true } reader)
        {
            throw new InvalidDataException("a column of a dense block refers to one that is missing or not coded");
        }

        neighbour = new DenseNeighbour(new long[rows], new byte[rows]);
        Read(column, reader, neighbour.Values, neighbour.Trace, depth);
        _decoded.Add(column, neighbour);
        return neighbour;
    }
}
