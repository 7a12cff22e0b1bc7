namespace ClusterMonitor.Seed.Common;

/// <summary>Tells the node registry that the history of a node could not be read or archived.</summary>
internal sealed record NodeHistoryFailed(string NodeId, string Reason);

/// <param name="Count">The number of affected nodes.</param>
/// <param name="Text">The name and error of one node, and the number of others.</param>
internal sealed record NodeFailureSummary(int Count, string Text)
{
    public static NodeFailureSummary None { get; } = new(0, "");

    public static NodeFailureSummary Create(int count, string name, string reason) =>
        new(count, count == 1 ? $"{name}: {reason}" : $"{name} and {Quantity.FormatCount(count - 1, "other node")}: {reason}");
}

/// <summary>Passes the storage failures of individual nodes from the node registry to the alert rules. This class is thread-safe.</summary>
internal sealed class NodeStorageHealth
{
    /// <summary>A successful read does not show that the failure is over, because it may have covered another range.</summary>
    private const long ReadFailureLifetimeMs = 15 * TimeSpan.MillisecondsPerMinute;

    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, (string Reason, long TimeMs)> _readFailures = new(StringComparer.Ordinal);

    /// <summary>The nodes whose samples are not being stored.</summary>
    public NodeFailureSummary WriteFailures { get; set; } = NodeFailureSummary.None;

    public void AddReadFailure(string nodeName, string reason, ClockReading now)
    {
        lock (_lock)
        {
            _readFailures[nodeName] = (reason, now.MonotonicMs);
        }
    }

    public void ClearReadFailures()
    {
        lock (_lock)
        {
            _readFailures.Clear();
        }
    }

    public NodeFailureSummary GetReadFailures(ClockReading now)
    {
        lock (_lock)
        {
            foreach (var expired in _readFailures.Where(f => now.MonotonicMs - f.Value.TimeMs >= ReadFailureLifetimeMs).ToList())
            {
                _readFailures.Remove(expired.Key);
            }

            if (_readFailures.Count == 0)
            {
                return NodeFailureSummary.None;
            }

            var first = _readFailures.First();
            return NodeFailureSummary.Create(_readFailures.Count, first.Key, first.Value.Reason);
        }
    }
}
