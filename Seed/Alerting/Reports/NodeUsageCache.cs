using System.Collections.Concurrent;
using ClusterMonitor.Seed.History.Archive;
using ClusterMonitor.Seed.History.Query;

namespace ClusterMonitor.Seed.Alerting.Reports;

/// <summary>
/// Keeps the usage of each node for the most recently requested ranges. An entry is used only while the node's journal shows that no
/// sample of the range has arrived since. Only one read may run at a time.
/// </summary>
internal sealed class NodeUsageCache(INodeHistory history)
{
    public const int MaxRanges = 4;

    /// <summary>Retention deletes rollups without a change in the journal.</summary>
    public const long MaxAgeMs = ArchiveIntervals.HourMs;

    /// <summary>The least recently used range is first.</summary>
    private readonly OrderedDictionary<(long FromMs, long ToMs), ConcurrentDictionary<string, Entry>> _ranges = [];

    /// <summary>Returns the usage by node ID, without the nodes whose history is unavailable.</summary>
    /// <param name="isOngoing">Whether the range ends now, so that it will not be requested again.</param>
    public Task<IReadOnlyDictionary<string, NodeUsage>> ReadAsync(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, bool isOngoing)
    {
        var entries = isOngoing ? new(StringComparer.Ordinal) : GetEntries(fromMs, toMs);
        var endMs = NodeUsage.GetReadEndMs(toMs);
        return history.ReadManyAsync(nodeIds, long.MinValue, long.MaxValue, ReadNode);

        NodeUsage ReadNode(NodeHistoryReader node)
        {
            // The journal does not track live samples, or the history of a retired node.
            var context = node.Context;
            var isTracked = context.JournalRuns.Count > 0 && context.FirstLiveMs >= endMs;
            if (isTracked && entries.TryGetValue(node.NodeId, out var entry) && entry.IsValid(context, endMs))
            {
                return entry.Usage;
            }

            var usage = NodeUsage.FromHistory(node, fromMs, toMs, CancellationToken.None);
            if (isTracked)
            {
                entries[node.NodeId] = new Entry(usage, context.JournalRuns[^1], context.NowMs);
            }

            return usage;
        }
    }

    private ConcurrentDictionary<string, Entry> GetEntries(long fromMs, long toMs)
    {
        if (!_ranges.Remove((fromMs, toMs), out var entries))
        {
            entries = new(StringComparer.Ordinal);
        }

        _ranges.Add((fromMs, toMs), entries);
        if (_ranges.Count > MaxRanges)
        {
            _ranges.RemoveAt(0);
        }

        return entries;
    }

    /// <param name="LastRun">The end of the journal at the time of the read. It is gone if the node was removed and added again.</param>
    private sealed record Entry(NodeUsage Usage, JournalRun LastRun, long ReadMs)
    {
        public bool IsValid(HistoryContext context, long endMs) =>
            Math.Abs(context.NowMs - ReadMs) < MaxAgeMs
            && context.JournalRuns.Any(run => run.Range.From == LastRun.Range.From && run.FirstTimestampMs == LastRun.FirstTimestampMs)
            && context.GetFirstChangeMs(LastRun.Range.To) >= endMs;
    }
}
