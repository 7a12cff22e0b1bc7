using ClusterMonitor.NodeAgent.Helper.Logs.Counting;

namespace ClusterMonitor.NodeAgent.Collectors.Logs;

/// <summary>The matches in the sliding window of a log rule, and the corresponding log position. Times are Unix seconds.</summary>
internal sealed class LogMatchWindow(int windowSeconds)
{
    // Long enough for the log-rule-failing alert to fire.
    private const int MinDropReportSeconds = 60;

    private readonly SortedList<long, long> _buckets = [];
    private long _total;
    private string _dropReason = "";
    private long _dropSecond;

    public string Position { get; private set; } = "";

    public void Add(LogCountReport report, long now)
    {
        Position = report.Position;
        foreach (var (second, count) in report.Matches)
        {
            AddToBucket(second, count);
        }

        if (report.DropReason.Length > 0)
        {
            _dropReason = report.DropReason;
            _dropSecond = now;
        }
    }

    /// <summary>Returns the number of matches. If lines were dropped, the number is a lower bound, and 0 is reported as missing.</summary>
    public (long Count, string? Error) Read(long now)
    {
        // After the clock is set back, matches must not stay in the window for longer than the window duration.
        _dropSecond = Math.Min(_dropSecond, now);
        while (_buckets.Count > 0 && _buckets.GetKeyAtIndex(_buckets.Count - 1) > now)
        {
            AddToBucket(now, RemoveBucket(_buckets.Count - 1));
        }

        while (_buckets.Count > 0 && _buckets.GetKeyAtIndex(0) < now - windowSeconds)
        {
            RemoveBucket(0);
        }

        if (now - _dropSecond > Math.Max(windowSeconds, MinDropReportSeconds))
        {
            _dropReason = "";
        }

        return _dropReason.Length == 0 ? (_total, null) : (_total > 0 ? _total : MetricValue.Missing, _dropReason);
    }

    /// <summary>Adjusts all times after a step of the system clock, so that matches keep their age.</summary>
    public void Shift(long seconds)
    {
        var buckets = _buckets.ToArray();
        _buckets.Clear();
        foreach (var (second, count) in buckets)
        {
            _buckets.Add(second + seconds, count);
        }

        _dropSecond += seconds;
    }

    /// <summary>Serializes the state as a report, followed by a line with the time of the last drop.</summary>
    public string ToCheckpoint() => $"{new LogCountReport(Position, _buckets, _dropReason, "").Format()}\n{_dropSecond}";

    /// <summary>Loads a checkpoint into an empty window.</summary>
    /// <exception cref="FormatException">The checkpoint is malformed.</exception>
    public void Restore(string checkpoint, long now)
    {
        var lines = checkpoint.Split('\n');
        Add(LogCountReport.Parse(lines[0]), long.TryParse(lines[^1], CultureInfo.InvariantCulture, out var dropSecond) ? dropSecond : now);
    }

    private void AddToBucket(long second, long count)
    {
        _buckets[second] = _buckets.GetValueOrDefault(second) + count;
        _total += count;
    }

    private long RemoveBucket(int index)
    {
        var count = _buckets.GetValueAtIndex(index);
        _buckets.RemoveAt(index);
        _total -= count;
        return count;
    }
}
