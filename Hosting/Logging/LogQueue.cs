namespace ClusterMonitor.Hosting.Logging;

/// <summary>
/// Writes log lines on a separate thread, so that a reader that has stopped or a hung disk never blocks the caller. Lines that do not fit
/// in the queue are dropped and counted. This type is thread-safe.
/// </summary>
internal sealed class LogQueue
{
    /// <summary>The limit for queued characters, which is about 10,000 lines.</summary>
    internal const int MaxLength = 1 << 20;

    private readonly TextWriter _writer;
    private readonly Func<long, string> _formatDropNotice;

    /// <summary>The lines that have not been written completely. Also used as the lock.</summary>
    private readonly Queue<string> _lines = new();
    private int _length;
    private long _unreportedDrops;
    private bool _isCompleted;

    /// <param name="formatDropNotice">Returns the line that is written in place of a number of dropped lines.</param>
    public LogQueue(TextWriter writer, Func<long, string> formatDropNotice)
    {
        _writer = writer;
        _formatDropNotice = formatDropNotice;
        new Thread(Run) { IsBackground = true, Name = "log" }.UnsafeStart();
    }

    public long DroppedCount { get; private set; }

    public void Add(string line)
    {
        lock (_lines)
        {
            if (_unreportedDrops > 0 || (_lines.Count > 0 && _length + line.Length > MaxLength))
            {
                _unreportedDrops++;
                DroppedCount++;
                return;
            }

            Enqueue(line);
        }
    }

    /// <summary>Waits until all lines have been written. Returns false if one of them takes longer than the timeout.</summary>
    public bool Flush(TimeSpan timeout)
    {
        lock (_lines)
        {
            while (_lines.Count > 0)
            {
                var current = _lines.Peek();
                if (!Monitor.Wait(_lines, timeout) && _lines.TryPeek(out var next) && ReferenceEquals(current, next))
                {
                    return false;
                }
            }

            return true;
        }
    }

    /// <summary>Lets the thread exit when the queue is empty.</summary>
    public void Complete()
    {
        lock (_lines)
        {
            _isCompleted = true;
            Monitor.PulseAll(_lines);
        }
    }

    private void Enqueue(string line)
    {
        _lines.Enqueue(line);
        _length += line.Length;
        if (_lines.Count == 1)
        {
            Monitor.PulseAll(_lines);
        }
    }

    private void Run()
    {
        while (WaitForLine() is { } line)
        {
            var isWritten = TryWrite(line);
            lock (_lines)
            {
                DroppedCount += isWritten ? 0 : 1;
                _length -= _lines.Dequeue().Length;
                if (_lines.Count == 0 && _unreportedDrops > 0)
                {
                    Enqueue(_formatDropNotice(_unreportedDrops));
                    _unreportedDrops = 0;
                }

                Monitor.PulseAll(_lines);
            }
        }
    }

    private bool TryWrite(string line)
    {
        try
        {
            _writer.WriteLine(line);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // For example, stderr is a file on a full disk, or a terminal that has been closed.
            return false;
        }
    }

    private string? WaitForLine()
    {
        lock (_lines)
        {
            while (_lines.Count == 0 && !_isCompleted)
            {
                Monitor.Wait(_lines);
            }

            return _lines.TryPeek(out var line) ? line : null;
        }
    }
}
