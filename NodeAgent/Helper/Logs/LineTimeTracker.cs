namespace ClusterMonitor.NodeAgent.Helper.Logs;

/// <summary>
/// Tracks the last timestamp in a sequence of lines. Parsing is deferred until the time is needed, because it costs far more than matching.
/// </summary>
internal sealed class LineTimeTracker(FileTimestamps timestamps)
{
    private const int MaxPendingLines = 128;

    private readonly byte[] _prefixes = new byte[MaxPendingLines * LogTimestamp.MaxPrefixBytes];
    private readonly Stack<Memory<byte>> _pending = new();
    private long? _timeUs;
    private long _leadingUs;

    /// <summary>Gets whether the line before the last call to <see cref="Resolve"/> has no timestamp of its own.</summary>
    public bool IsInherited { get; private set; }

    public void Add(ReadOnlySpan<byte> line)
    {
        if (_pending.Count == MaxPendingLines)
        {
            Resolve();
        }

        var prefix = _prefixes.AsMemory(_pending.Count * LogTimestamp.MaxPrefixBytes, Math.Min(line.Length, LogTimestamp.MaxPrefixBytes));
        line[..prefix.Length].CopyTo(prefix.Span);
        _pending.Push(prefix);
    }

    /// <summary>Returns the time of the last line that has a timestamp, in Unix microseconds, or null if there is none.</summary>
    public long? Resolve()
    {
        (long TimeUs, bool IsLastLine)? found = null;
        IsInherited |= _pending.Count > 0;
        for (var isLastLine = true; _pending.TryPop(out var prefix); isLastLine = false)
        {
            if (timestamps.Find(prefix.Span, out var isLeading) is not { } timeUs)
            {
                continue;
            }

            found ??= (timeUs, isLastLine);
            if (isLeading)
            {
                _timeUs = _leadingUs = timeUs;
            }

            if (isLeading || timestamps.Layout != TimestampLayout.Leading)
            {
                _pending.Clear();
            }
        }

        // A date within a line is part of the message if it is older than the preceding leading timestamp.
        if (found is { } last && last.TimeUs >= _leadingUs - FileTimestamps.MaxDisorderUs)
        {
            _timeUs = last.TimeUs;
            IsInherited = !last.IsLastLine;
        }

        return _timeUs;
    }
}
