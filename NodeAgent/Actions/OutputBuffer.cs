namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>Buffers the numbered output lines of one action or log request. This type is not thread-safe.</summary>
internal sealed class OutputBuffer
{
    /// <summary>The size of a string header plus its slot in the queue.</summary>
    private const int LineOverheadBytes = 32;

    private readonly Queue<string> _lines = [];

    /// <summary>Gets the zero-based number of the oldest buffered line.</summary>
    public long FirstLineNumber { get; private set; }

    public long NextLineNumber => FirstLineNumber + _lines.Count;

    /// <summary>Gets the estimated memory usage of the buffered lines.</summary>
    public long SizeInBytes { get; private set; }

    public void Add(string line)
    {
        _lines.Enqueue(line);
        SizeInBytes += EstimateSize(line);
    }

    /// <summary>
    /// Returns the buffered lines starting at <paramref name="lineNumber"/>, which must be at least <see cref="FirstLineNumber"/>.
    /// </summary>
    public IEnumerable<string> GetLinesFrom(long lineNumber) => _lines.Skip((int)(lineNumber - FirstLineNumber));

    public void DropBefore(long lineNumber) => DropWhile(() => FirstLineNumber < lineNumber);

    /// <summary>Drops the oldest lines until the buffer uses at most <paramref name="maxBytes"/> bytes.</summary>
    public void ShrinkTo(long maxBytes) => DropWhile(() => SizeInBytes > maxBytes);

    private static int EstimateSize(string line) => (line.Length * sizeof(char)) + LineOverheadBytes;

    private void DropWhile(Func<bool> condition)
    {
        while (_lines.Count > 0 && condition())
        {
            SizeInBytes -= EstimateSize(_lines.Dequeue());
            FirstLineNumber++;
        }

        if (_lines.Count < _lines.Capacity / 4)
        {
            _lines.TrimExcess();
        }
    }
}
