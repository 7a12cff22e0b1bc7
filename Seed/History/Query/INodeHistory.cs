namespace ClusterMonitor.Seed.History.Query;

/// <summary>
/// Provides a unified view of node history across the live tail, journal, archive and rollups, without gaps or duplicates. Implementations
/// are thread-safe and read in the background so that ingestion is never delayed.
/// </summary>
internal interface INodeHistory
{
    /// <summary>
    /// Streams the result of a query in chronological chunks, each of which contains all series. Only one chunk is held in memory at a
    /// time, so the range is not limited. All chunks use the requested step, or the finest step that is still retained for the range.
    /// </summary>
    /// <param name="query">The query, in which <see cref="HistoryQuery.Node"/> must be a node ID.</param>
    /// <exception cref="QueryRefusedException">The node or metric is unknown, a selector is ambiguous, or the range is invalid.</exception>
    IAsyncEnumerable<HistoryResponse> ReadAsync(HistoryQuery query, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the summary of each node's latest sample at or before the specified time. Nodes without a sample within
    /// <see cref="PointInTimeReader.MaxSampleAgeMs"/> are omitted.
    /// </summary>
    /// <param name="timeMs">The Unix time in milliseconds.</param>
    Task<IReadOnlyDictionary<string, HistoricalNodeSummary>> ReadAtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancellationToken = default);

    /// <summary>Reads the history of multiple nodes in parallel. Unknown nodes and nodes without a result are omitted.</summary>
    /// <param name="fromMs">The inclusive start of the time range.</param>
    /// <param name="toMs">The exclusive end of the time range.</param>
    /// <param name="read">Reads the result for one node. Called concurrently from multiple threads.</param>
    Task<IReadOnlyDictionary<string, T>> ReadManyAsync<T>(
        IReadOnlyCollection<string> nodeIds,
        long fromMs,
        long toMs,
        Func<NodeHistoryReader, T?> read,
        CancellationToken cancellationToken = default)
        where T : class;
}

/// <summary>
/// Requests the aggregate state that is required to read a node's history. The reply is <see cref="HistoryContext"/> or
/// <see cref="QueryRefused"/>.
/// </summary>
/// <param name="FromMs">The inclusive start of the time range.</param>
/// <param name="ToMs">The exclusive end of the time range.</param>
internal sealed record GetHistoryContext(string NodeId, long FromMs, long ToMs);
