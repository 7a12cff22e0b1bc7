using System.Collections.Concurrent;
using ClusterMonitor.Seed.History.Archive;

namespace ClusterMonitor.Seed.History.Query;

/// <summary>
/// Keeps what the most recent requests have computed from the past of each node. A result is used only while the node's journal shows that
/// no sample of its range has arrived since. Instances are thread-safe.
/// </summary>
internal sealed class NodeResultCache<TRequest, TResult>
    where TRequest : notnull
{
    public const int MaxRequests = 4;

    /// <summary>Retention deletes rollups without a change in the journal.</summary>
    public const long MaxAgeMs = ArchiveIntervals.HourMs;

    private readonly Lock _lock = new();

    /// <summary>The least recently used request is first.</summary>
    private readonly OrderedDictionary<TRequest, Results> _requests = [];

    /// <param name="endMs">The time from which samples do not affect the results of the request.</param>
    public Results GetResults(TRequest request, long endMs)
    {
        lock (_lock)
        {
            if (!_requests.Remove(request, out var results))
            {
                results = new Results(endMs);
            }

            _requests.Add(request, results);
            if (_requests.Count > MaxRequests)
            {
                _requests.RemoveAt(0);
            }

            return results;
        }
    }

    internal sealed class Results(long endMs)
    {
        private readonly ConcurrentDictionary<(string NodeId, string Part), Entry> _entries = new();

        public long EndMs => endMs;

        /// <param name="context">A context with all journal runs.</param>
        /// <param name="part">Distinguishes several results of one node.</param>
        public TResult GetOrRead(HistoryContext context, Func<TResult> read, string part = "")
        {
            // The journal does not track live samples, or the history of a retired node.
            if (context.JournalRuns.Count == 0 || context.FirstLiveMs < endMs)
            {
                return read();
            }

            if (!_entries.TryGetValue((context.NodeId, part), out var entry) || !entry.IsValid(context, endMs))
            {
                entry = _entries[(context.NodeId, part)] = new Entry(read(), context.JournalRuns[^1], context.NowMs);
            }

            return entry.Result;
        }
    }

    /// <param name="LastRun">The end of the journal at the time of the read. It is gone if the node was removed and added again.</param>
    private sealed record Entry(TResult Result, JournalRun LastRun, long ReadMs)
    {
        public bool IsValid(HistoryContext context, long endMs) =>
            Math.Abs(context.NowMs - ReadMs) < MaxAgeMs
            && context.JournalRuns.Any(run => run.Range.From == LastRun.Range.From && run.FirstTimestampMs == LastRun.FirstTimestampMs)
            && context.GetFirstChangeMs(LastRun.Range.To) >= endMs;
    }
}
