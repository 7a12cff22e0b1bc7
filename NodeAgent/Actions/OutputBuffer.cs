namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>The numbered output lines of one action or log read. Not thread-safe.</summary>
internal sealed class OutputBuffer
{
    /// <summary>The header of a string and its slot in the queue.</summary>
    private const int LineOverheadBytes = 32;

    private readonly Queue<string> _lines = [];

    /// <summary>The number of the oldest buffered line, counted from 0.</summary>
    public long First { get; private set; }

    /// <summary>The number of the next line.</summary>
    public long Next => First + _lines.Count;

    /// <summary>The estimated memory use.</summary>
    public long Bytes { get; private set; }

    public void Add(string line)
    {
        _lines.Enqueue(line);
        Bytes += SizeOf(line);
    }

    /// <summary>The buffered lines from number <paramref name="from"/>, which must be at least <see cref="First"/>.</summary>
    public IEnumerable<string> From(long from) => _lines.Skip((int)(from - First));

    public void DropBefore(long number) => DropWhile(() => First < number);

    /// <summary>Drops the oldest lines until at most <paramref name="maxBytes"/> are used.</summary>
    public void ShrinkTo(long maxBytes) => DropWhile(() => Bytes > maxBytes);

    private static int SizeOf(string line) => (line.Length * sizeof(char)) + LineOverheadBytes;

    private void DropWhile(Func<bool> condition)
    {
        while (_lines.Count > 0 && condition())
        {
            Bytes -= SizeOf(_lines.Dequeue());
            First++;
        }

        if (_lines.Count < _lines.Capacity / 4)
        {
            _lines.TrimExcess();
        }
    }
}
