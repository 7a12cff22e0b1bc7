using ClusterMonitor.Messages;

namespace ClusterMonitor.Hosting;

/// <summary>Merges log lines by time, keeps the newest within a count and size limit, and groups warnings. Thread-safe.</summary>
public sealed class LogResultBuilder(int maxLines, int maxBytes, string overflowMessage)
{
    /// <summary>The default line limit of a search.</summary>
    public const int DefaultLimit = 200;

    /// <summary>The maximum number of lines in a response.</summary>
    public const int MaxLimit = 2_000;

    /// <summary>The maximum size of the lines in the response of one node.</summary>
    public const int MaxNodeBytes = 256 * 1024;

    private const int MaxDistinctWarnings = 50;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<LogLine, (long TimeUs, long Order)> _lines = new();
    private readonly Dictionary<(string Kind, string Message), SortedSet<string>> _warnings = [];
    private (long TimeUs, long Order) _newestDropped = (long.MinValue, 0);
    private long _addedCount;
    private int _bytes;

    /// <summary>Creates a builder for the existing lines that a search finds.</summary>
    public static LogResultBuilder ForSearch(int maxLines, int maxBytes = MaxNodeBytes) =>
        new(maxLines, maxBytes, "older matches were omitted");

    /// <summary>Creates a builder for the lines that arrive between two polls.</summary>
    public static LogResultBuilder ForFollow(int maxBytes = MaxNodeBytes) =>
        new(MaxLimit, maxBytes, "lines were dropped because they arrived too quickly; narrow the search");

    /// <summary>Adds a line. Returns false if it was dropped, in which case all older lines would also be dropped.</summary>
    /// <param name="isReversed">Whether the caller adds the newest lines first. Determines the order of lines with equal times.</param>
    public bool Add(LogLine line, bool isReversed = false)
    {
        lock (_lock)
        {
            var key = (line.TimeUs, ++_addedCount * (isReversed ? -1 : 1));

            // Keeping a short line that is older than a dropped one would leave a gap in the results.
            if (key.CompareTo(_newestDropped) < 0)
            {
                Warn(LogWarningKinds.Truncated, overflowMessage, line.Node);
                return false;
            }

            _lines.Enqueue(line, key);
            _bytes += line.CalculateSize();
            while ((_lines.Count > maxLines || _bytes > maxBytes) && _lines.TryDequeue(out var oldest, out _newestDropped))
            {
                _bytes -= oldest.CalculateSize();
                Warn(LogWarningKinds.Truncated, overflowMessage, oldest.Node);
            }

            return key.CompareTo(_newestDropped) > 0;
        }
    }

    /// <summary>Adds the results of one node. Escapes their text and overwrites their node names, because agents are not trusted.</summary>
    public void Add(LogResults results, string node = "")
    {
        foreach (var line in results.Lines)
        {
            Add(new LogLine(line)
            {
                TimeUs = Math.Clamp(line.TimeUs, 0, DateTimeOffset.MaxValue.AddDays(-1).ToUnixTimeMilliseconds() * 1000),
                Node = node,
                Source = ControlCharEscaper.Escape(line.Source),
                Text = ControlCharEscaper.Escape(line.Text),
            });
        }

        foreach (var warning in results.Warnings)
        {
            var isKnown = warning.Kind is LogWarningKinds.Refused or LogWarningKinds.Offline or LogWarningKinds.Unsupported
                or LogWarningKinds.Incomplete or LogWarningKinds.Truncated;
            Warn(isKnown ? warning.Kind : LogWarningKinds.Failed, warning.Message, node);
        }
    }

    /// <summary>Drops all lines before a time, including lines that are added later.</summary>
    public void DropBefore(long timeUs)
    {
        lock (_lock)
        {
            if (timeUs > _newestDropped.TimeUs)
            {
                _newestDropped = (timeUs, long.MinValue);
            }

            while (_lines.TryPeek(out var oldest, out _) && oldest.TimeUs < timeUs)
            {
                _bytes -= _lines.Dequeue().CalculateSize();
                Warn(LogWarningKinds.Truncated, overflowMessage, oldest.Node);
            }
        }
    }

    /// <summary>Adds a warning. Nodes with the same warning are listed together.</summary>
    public void Warn(string kind, string message, string node = "")
    {
        lock (_lock)
        {
            var key = (kind, FreeTextTruncator.Truncate(ControlCharEscaper.Escape(message)));
            if (_warnings.Count >= MaxDistinctWarnings && !_warnings.ContainsKey(key))
            {
                key = (kind, "further warnings were omitted; search fewer nodes or sources to see them");
            }

            if (!_warnings.TryGetValue(key, out var nodes))
            {
                _warnings[key] = nodes = new SortedSet<string>(StringComparer.Ordinal);
            }

            nodes.Add(node);
        }
    }

    /// <summary>Returns the lines and warnings that were added since the last call.</summary>
    public LogResults Drain()
    {
        lock (_lock)
        {
            var results = new LogResults();
            while (_lines.TryDequeue(out var line, out _))
            {
                results.Lines.Add(line);
            }

            results.Warnings.Add(_warnings.OrderBy(w => w.Key.Kind, StringComparer.Ordinal)
                .Select(w => new LogWarning { Kind = w.Key.Kind, Message = w.Key.Message, Nodes = { w.Value } }));
            _warnings.Clear();
            _bytes = 0;
            _newestDropped = (long.MinValue, 0);
            return results;
        }
    }
}
