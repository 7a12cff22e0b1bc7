namespace ClusterMonitor.Seed.Nodes.History;

/// <summary>
/// The history of all nodes from all places: live tail, blocks, archive, rollups. Joined without seam or double count.
/// Any thread may call it; it reads in the background and never delays incoming samples.
/// </summary>
internal interface INodeHistory
{
    /// <summary>
    /// The series of a query in parts that follow each other in time, each with all series and ready to be sent. The length of a query is
    /// not limited, because only one part is in memory at a time. All parts have the same step: the requested one, or the
    /// finest that is still stored for that time.
    /// </summary>
    /// <param name="query"><see cref="HistoryQuery.Node"/> is a node id here.</param>
    /// <param name="cancel">Cancels it between two blocks.</param>
    /// <exception cref="QueryRefusedException">Unknown node or metric, ambiguous, or an impossible range.</exception>
    IAsyncEnumerable<HistoryAnswer> ReadAsync(HistoryQuery query, CancellationToken cancel = default);

    /// <summary>
    /// Nodes as they were at an instant: the summary of the newest sample at or before it, at most <see cref="InstantReader.FreshMs"/> old.
    /// A node that has none is left out.
    /// </summary>
    /// <param name="nodeIds">The ids of the nodes that are wanted.</param>
    /// <param name="timeMs">The instant, Unix milliseconds.</param>
    /// <param name="cancel">Ends it between two nodes.</param>
    Task<IReadOnlyDictionary<string, NodeAtInstant>> AtAsync(
        IReadOnlyCollection<string> nodeIds, long timeMs, CancellationToken cancel = default);

    /// <summary>
    /// Has the history of many nodes read, a few side by side. A node that is not known, or of which nothing is found, is left out.
    /// </summary>
    /// <param name="nodeIds">The ids of the nodes that are wanted.</param>
    /// <param name="fromMs">Nothing before this is wanted.</param>
    /// <param name="toMs">Nothing from this on.</param>
    /// <param name="read">Reads a node's; called on several threads at once.</param>
    /// <param name="cancel">Ends it between two nodes.</param>
    Task<IReadOnlyDictionary<string, T>> EachAsync<T>(
        IReadOnlyCollection<string> nodeIds, long fromMs, long toMs, Func<NodeHistoryReader, T?> read, CancellationToken cancel = default)
        where T : class;
}

/// <summary>
/// -> nodes, which let the aggregate answer: what a reader must know of a node before it reads. Answered with <see cref="HistoryContext"/>
/// or <see cref="QueryRefused"/>.
/// </summary>
/// <param name="FromMs">Nothing before this is wanted.</param>
/// <param name="ToMs">Nothing from this on.</param>
internal sealed record GetHistoryContext(string NodeId, long FromMs, long ToMs);
